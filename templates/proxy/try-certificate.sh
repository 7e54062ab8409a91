# shellcheck shell=sh
# Prints why HAProxy does not load the certificate and the key on standard input; nothing if it does.
cd "$dir" || exit
cat >certificate.pem
printf '%s\n' 'frontend trial' '  bind 127.0.0.1:443 ssl crt certificate.pem' >haproxy.cfg
/usr/sbin/haproxy -c -f haproxy.cfg >said 2>&1 || grep -m 1 '^\[ALERT\]' said | sed "s/.*'bind [^']*'[^:]*: //"

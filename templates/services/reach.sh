# shellcheck shell=sh
# Prints why this node cannot connect to the TCP port $port of $ip; nothing if it can.
code=0
said=$(LC_ALL=C timeout 3 bash -c ': >"/dev/tcp/$0/$1"' "$ip" "$port" 2>&1) || code=$?
case $code in
  0) ;;
  124) echo 'no response within 3 s' ;;
  *) printf '%s\n' "${said##*: }" ;;
esac

# shellcheck shell=sh
# Prints what is not as the cluster needs it on its master, a line each.
#   sums     CHECKSUM  PATH of each file
#   owners   MODE OWNER GROUP PATH of each
#   module   the folder of the module, which has no other files
#   code     the folder of the user's Puppet code, which is that of the archive $code_sha256
#   pending  the file that says that the server must be restarted
#   shared   not empty for a server of the user's, which may listen on any address
printf '%s\n' "$sums" | sha256sum --check --quiet 2>/dev/null | sed 's/: FAILED.*//' || :
present=$(printf '%s\n' "$owners" | cut -d' ' -f4- | xargs -d '\n' stat -c '%a %U %G %n' 2>/dev/null || :)
printf '%s\n' "$owners" | grep -Fxv -e "$present" | cut -d' ' -f4-
find "$module" -type f | while read -r path; do case $sums in *"  $path"*) ;; *) printf '%s\n' "$path" ;; esac; done
[ ! -e "$pending" ] || echo 'a restart of the server is due'
[ ! -x "$prolong" ] || "$prolong" --check
if [ -n "$shared" ]; then
  systemctl is-active --quiet puppetserver || echo 'the server, which does not run'
else
  bash -c 'exec 3<>/dev/tcp/127.0.0.1/8140' 2>/dev/null || echo 'the server, which does not respond'
fi
[ "$(cat "$code/.sha256" 2>/dev/null)" = "$code_sha256" ] || printf '%s\n' "$code"

# shellcheck shell=sh
# Prints the state of the cluster's ACME client on the Puppet master, as lines of key=value: core/proxy/acme.py.
find_home || exit 0
[ -d "$home/acme" ] || exit 0
echo installed=yes
if systemctl is-active --quiet "sirikata-acme-$id.timer" && command -v dehydrated >/dev/null; then
  echo "checksum=$(cat "$home/acme/checksum" 2>/dev/null)"
fi
for file in "$home"/acme/*.problem; do
  [ ! -e "$file" ] || echo "problem=$(basename "$file" .problem) $(head -n 1 "$file")"
done

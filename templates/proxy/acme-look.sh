# shellcheck shell=sh
# Prints the state of this node's ACME client, as lines of key=value: core/proxy/acme.py.
document=/etc/sirikata-cluster/depot/acme.json
folder=/etc/sirikata-cluster/acme
grep -qs settings "$document" || exit 0
echo installed=yes
if command -v dehydrated >/dev/null; then echo "checksum=$(sha256sum <"$document" | cut -d' ' -f1)"; fi
for file in "$folder"/*.problem; do
  [ ! -e "$file" ] || echo "problem=$(basename "$file" .problem) $(head -n 1 "$file")"
done

# shellcheck shell=sh
# Puts files of root's in place; those that are there already stay as they are.
# Standard input: for each a line PATH MODE BASE64.
umask 022 # for folders; mktemp(1) makes files that only their owner reads
while read -r path mode content; do
  mkdir -p "${path%/*}"
  new=$(mktemp "$path.XXXXXX")
  printf '%s' "$content" | base64 -d >"$new"
  chmod "$mode" "$new"
  if cmp -s "$new" "$path" && [ "$(stat -c '%a %u' "$path")" = "${mode#0} 0" ]; then
    rm -f "$new"
    continue
  fi
  sync "$new"
  mv -f "$new" "$path"
  sync "${path%/*}"
  case $path in /etc/systemd/*) units=changed ;; esac
done
[ -z "${units-}" ] || systemctl daemon-reload

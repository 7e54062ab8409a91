# shellcheck shell=sh
# Standard input: what the master serves to the cluster's nodes from now on as $file, such as corosync.conf.
find_home || fail 'this Puppet master does not serve the cluster yet (fab puppet.master.config)'
path=$home/files/$file
new=$(mktemp "$path.XXXXXX")
trap 'rm -f "$new"' EXIT
cat >"$new"
[ "$(stat -c %s "$new")" = "$size" ] || fail "$file arrived incomplete"
if ! cmp -s "$new" "$path"; then
  chmod 640 "$new"
  chgrp puppet "$new"
  sync "$new"
  mv -f "$new" "$path"
  sync "${path%/*}"
fi

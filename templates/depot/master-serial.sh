# shellcheck shell=sh
# After puppet/master-publish.sh: gives that file its $serial.
echo "$serial" | install -m 640 -g puppet /dev/stdin "$new"
sync "$new"
mv -f "$new" "$path.serial"
sync "${path%/*}"

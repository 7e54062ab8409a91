# shellcheck shell=sh
# Standard input: a tar of files for this node's depot, as sirikata_node/depot/store.py keeps them.
#   document   the name of the one that has a serial; empty if none has
#   serial     the least serial that it is to get.  Prints the one that it has got
folder=/etc/sirikata-cluster/depot
tar -xf - -C "$dir"
install -d -m 700 "$folder"
umask 077
exec 9>>"$folder/.lock"
flock 9
for path in "$dir$folder"/*; do replace "${path#"$dir"/}"; done
[ "$document" ] || exit 0

# The clock of this operator may be behind that of the last one.
present=$(cat "$folder/$document.serial" 2>/dev/null || :)
[ "$serial" -gt "${present:-0}" ] || serial=$((present + 1))
echo "$serial" >"$dir$folder/$document.serial"
replace "${folder#/}/$document.serial"
echo "$serial"

# shellcheck shell=sh
# Prints the file at $path in the cluster's folder on a master; nothing if there is none.
find_home || exit 0
[ ! -e "$home/$path" ] || cat "$home/$path"

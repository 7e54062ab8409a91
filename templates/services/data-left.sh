# shellcheck shell=sh
# Prints something if the folder $path has an entry.
[ ! -d "$path" ] || find "$path/" -mindepth 1 -printf 'found\n' -quit

# shellcheck shell=sh
# Prints `SIZE CHECKSUM` of each archive in the $folder of this node's depot.
[ ! -d "$folder" ] || find "$folder" -maxdepth 1 -type f ! -name '.*' -printf '%s %f\n'

# shellcheck shell=sh
# Prints the checksum of a file that the master serves to the cluster's nodes; nothing if it lacks that file.
#   file   its name
find_home || exit 0
[ ! -e "$home/files/$file" ] || sha256sum <"$home/files/$file" | cut -d' ' -f1

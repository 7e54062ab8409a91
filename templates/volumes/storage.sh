# shellcheck shell=sh
# Prints the type and the options of the file system that has the folder $volumes, or would have it.
[ -d "$volumes" ] || volumes=${volumes%/*}
findmnt --noheadings --output=FSTYPE,OPTIONS --target="$volumes"

# shellcheck shell=sh
# Prints the archive at that $path in this node's depot.
cat "$path"

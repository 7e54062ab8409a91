# shellcheck shell=sh
# Unpacks the compressed tar on standard input into $folder.
tar_there -xzf -

# shellcheck shell=sh
# Unpacks the compressed tar on standard input into $folder.
tar -C "$folder" --numeric-owner -xzf -

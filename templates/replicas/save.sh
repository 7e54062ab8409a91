# shellcheck shell=sh
# Prints the folder `files` of $folder as a compressed tar.
tar -C "$folder" --numeric-owner -I 'gzip -1' -cf - files

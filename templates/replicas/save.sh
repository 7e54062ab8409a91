# shellcheck shell=sh
# Prints the folder `files` of $folder as a compressed tar.
tar_there -I 'gzip -1' -cf - files

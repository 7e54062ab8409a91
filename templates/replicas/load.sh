# shellcheck shell=sh
# Unpacks the compressed tar on standard input into $folder.
tar_there -xzf -
# The archive is deleted afterwards.
sync --file-system "$folder"

# shellcheck shell=sh
# Notes in $folder that this machine has the contents of the archive of the removal $id.
mkdir -p "$folder"
touch "$folder/$id"
sync "$folder/$id" "$folder"

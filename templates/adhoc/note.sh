# shellcheck shell=sh
# Replaces the note of the cluster $cluster in $folder by $text; an empty one deletes it.  It outlives the release of this host.
if [ -z "$text" ]; then
  rm -f "$folder/$cluster"
  rmdir "$folder" 2>/dev/null || :
  flush
  exit 0
fi
umask 077
mkdir -p "$folder"
printf '%s\n' "$text" >"$folder/.$cluster"
sync "$folder/.$cluster"
mv -f "$folder/.$cluster" "$folder/$cluster"
sync "$folder"

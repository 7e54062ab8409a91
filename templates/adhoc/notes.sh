# shellcheck shell=sh
# Prints `SECONDS CLUSTER NOTE` for each cluster with the name $name that has a note in $folder, with the time of that note.
for file in "$folder/$name"-????; do
  if [ -f "$file" ]; then printf '%s %s %s\n' "$(stat -c %Y "$file")" "${file##*/}" "$(cat "$file")"; fi
done

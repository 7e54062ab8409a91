# shellcheck shell=sh
# Prints why the ACME client in $folder has no certificate for a name.
for file in "$folder"/*.problem; do
  [ ! -e "$file" ] || echo "problem=$(basename "$file" .problem) $(head -n 1 "$file")"
done

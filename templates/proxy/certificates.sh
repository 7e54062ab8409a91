# shellcheck shell=sh
# Prints the certificates that an ACME client has ordered, with their keys: on a line each, the file's name and its Base64.
#   folders   where they are
for folder in $folders; do
  for file in "$folder"/acme-*.pem; do
    [ ! -e "$file" ] || printf '%s %s\n' "${file##*/}" "$(base64 -w 0 "$file")"
  done
done

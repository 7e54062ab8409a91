# shellcheck shell=sh
# Prints the certificates that an ACME client has ordered, with their keys: on a line each, the file's name and its Base64.
#   folder   where they are; empty: this is the Puppet master
if [ -z "$folder" ]; then
  find_home || exit 0
  folder=$home/files
fi
for file in "$folder"/acme-*.pem; do
  [ ! -e "$file" ] || printf '%s %s\n' "${file##*/}" "$(base64 -w 0 "$file")"
done

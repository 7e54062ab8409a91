# shellcheck shell=sh
# Makes the user's Puppet code in the cluster's environment that of an archive.  Prints `changed PATH` if it differed.
#   sha256   the archive's checksum; empty: no code
find_home || fail 'this Puppet master does not serve the cluster yet (fab puppet.master.config)'
read -r environment <"$home/folder"
code=$environment/code
[ "$(cat "$code/.sha256" 2>/dev/null)" != "$sha256" ] || exit 0
rm -rf "$code.new" "$code.old"
if [ "$sha256" ]; then
  mkdir "$code.new"
  tar --extract --no-same-owner --file "$home/files/sirikata/$sha256" --directory "$code.new"
  echo "$sha256" >"$code.new/.sha256"
  # Hiera's data may hold passwords.
  chgrp puppet "$code.new"
  chmod 750 "$code.new"
  sync --file-system "$code.new"
fi
[ ! -e "$code" ] || mv "$code" "$code.old"
[ ! -e "$code.new" ] || mv "$code.new" "$code"
sync "$environment"
rm -rf "$code.old"
printf 'changed %s\n' "$code"

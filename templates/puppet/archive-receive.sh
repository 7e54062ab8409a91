# shellcheck shell=sh
# Standard input: archives, one after the other, that this machine serves from its $folder, as that $group.
#   archives   CHECKSUM:BYTES of each; one with another checksum is not served
#   total      the bytes of all of them
# Left by transfers that were killed.  Others may be under way.
find "$folder" -maxdepth 1 -name '.new.*' -mmin +10 -delete
free=$(df --output=avail --block-size=1M "$folder" | tail -n 1)
needed=$((total / 1048576 + 100))
[ "$free" -ge "$needed" ] || fail "the archives need $needed MiB in $folder, but $((free)) MiB are free"
new=$(mktemp "$folder/.new.XXXXXX")
trap 'rm -f "$new"' EXIT
trap 'exit 129' HUP INT TERM PIPE
for archive in $archives; do
  dd bs=1M iflag=count_bytes,fullblock count="${archive#*:}" status=none >"$new"
  sum=$(sha256sum <"$new")
  [ "${sum%% *}" = "${archive%:*}" ] || fail 'an archive arrived incomplete or damaged'
  chmod 640 "$new"
  chgrp "$group" "$new"
  sync "$new"
  mv -f "$new" "$folder/${archive%:*}"
done
sync "$folder"

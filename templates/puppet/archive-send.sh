# shellcheck shell=sh
# Prints a part of the archive with the checksum $archive, in Base64: $bytes from $offset on.
find_home || fail 'this Puppet master does not serve the cluster'
dd if="$home/files/sirikata/$archive" bs=1M iflag=skip_bytes,count_bytes skip="$offset" count="$bytes" status=none | base64 -w 0

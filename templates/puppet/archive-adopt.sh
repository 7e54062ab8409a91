# shellcheck shell=sh
# Serves those $blobs of an image, which this host has as a node.  A link takes no space.
find_home || fail 'this Puppet master does not serve the cluster yet (fab puppet.master.config)'
folder=$home/files/sirikata
install -d -m 750 -o root -g puppet "$folder"
for checksum in $blobs; do
  blob=/opt/sirikata-cluster/images/blobs/$checksum
  chmod 640 "$blob"
  chgrp puppet "$blob"
  # Across file systems, it is uploaded like any other archive.
  ln "$blob" "$folder/" 2>/dev/null || :
done
sync "$folder"

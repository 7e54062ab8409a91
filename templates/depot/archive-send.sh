# shellcheck shell=sh
# Prints the archive in this node's depot that has the $checksum.
cat "/opt/sirikata-cluster/images/blobs/$checksum"

# shellcheck shell=sh
# Prints `SIZE CHECKSUM` of each archive in this node's depot.
folder=/opt/sirikata-cluster/images/blobs
[ ! -d "$folder" ] || find "$folder" -maxdepth 1 -type f ! -name '.*' -printf '%s %f\n'

# shellcheck shell=sh
# Prints the blob of an image that has the $checksum.
cat "/opt/sirikata-cluster/images/blobs/$checksum"

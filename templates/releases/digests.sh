# shellcheck shell=sh
# Prints the digests for a $request; nothing on a node that has never pulled an image.
[ -x /usr/bin/skopeo ] && [ -d /opt/sirikata-cluster/images ] || exit 0
printf '%s' "$request" | /usr/lib/sirikata-cluster/launch images.digests

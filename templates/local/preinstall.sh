# shellcheck shell=sh
# Installs the proxy if it is $proxied, the user's $packages and those for $storage and $images, as a node would.
[ -z "$proxied" ] || /usr/lib/sirikata-cluster/install-daemon haproxy.service haproxy
[ -z "$packages" ] || /usr/lib/sirikata-cluster/launch software.packages apply "$packages" ''
# shellcheck disable=SC2086  # a list
[ -z "$storage" ] || /usr/lib/sirikata-cluster/install-daemon redis-server.service $storage
[ -z "$images" ] || /usr/lib/sirikata-cluster/launch images.packages

# shellcheck shell=sh
# Installs the proxy if it is $proxied, and the user's $packages, by the programs that do so on a node.
[ -z "$proxied" ] || /usr/lib/sirikata-cluster/install-daemon haproxy.service haproxy
[ -z "$packages" ] || /usr/lib/sirikata-cluster/launch software.packages apply "$packages" ''

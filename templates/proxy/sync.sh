# shellcheck shell=sh
# Gives this node the proxy that the Puppet master describes.
by_others=$(installations)
/usr/lib/sirikata-cluster/launch proxy.sync
[ -n "$by_others" ] || accept_installations

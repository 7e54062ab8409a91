# shellcheck shell=sh
# Prints the state of this node's proxy as JSON: State in core/proxy/state.py.
if [ -d /etc/sirikata-cluster/proxy ]; then /usr/lib/sirikata-cluster/launch proxy.look; else echo '{}'; fi

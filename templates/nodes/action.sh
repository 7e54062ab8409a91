# shellcheck shell=sh
# Calls an $action of a $program of the nodes' package, with JSON on standard input: sirikata_node/actions.py.
/usr/lib/sirikata-cluster/launch "$program" "$action"
# It may have enabled units.
flush

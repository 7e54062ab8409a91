# shellcheck shell=sh
# Hands the events on standard input to this node's monitor: sirikata_node/events/spool.py.  Python would take longer to start.
spool=/run/sirikata-events
[ -d "$spool" ] || exit 0
new=$(mktemp "$spool/.XXXXXXXX")
{ echo events; cat; } >"$new"
mv "$new" "$spool/command${new##*/}"

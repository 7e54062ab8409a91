# shellcheck shell=sh
# Writes an empty line to standard error every five seconds, so that silence means a lost node, not a long command.
(while sleep 5 2>/dev/null; do echo >&2; done) </dev/null >/dev/null &
heartbeat=$!
trap 'kill "$heartbeat" 2>/dev/null || :' EXIT

# shellcheck shell=sh
# Prints the last error that the resource agent has logged for the service $id on this node.
journalctl --sync
journalctl --identifier="service($id)" --lines=1 --output=cat --quiet --no-pager

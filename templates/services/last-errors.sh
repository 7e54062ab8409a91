# shellcheck shell=sh
# Prints the last errors that the resource agent has logged for the services $ids on this node, each after its id.
timeout 3 journalctl --sync || :
for id in $ids; do
  journalctl --identifier="service($id)" --lines=5 --output=cat --quiet --no-pager | sed -n "s/^ERROR: /$id /p"
done

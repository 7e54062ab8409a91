# shellcheck shell=sh
# Prints the state of this node's volumes as JSON: State in core/volumes/state.py.  Sizes may be $max_age seconds old.
if [ -d /etc/sirikata-cluster/volumes ] || [ -d /var/lib/sirikata-volumes/brick ]; then
  /usr/lib/sirikata-cluster/launch volumes.look "$max_age"
else
  echo '{}'
fi

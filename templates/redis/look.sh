# shellcheck shell=sh
# Prints the state of this node's part of the Redis $id as JSON: State in core/redis/state.py.
if [ -d "/etc/sirikata-cluster/redis/$id" ]; then /usr/lib/sirikata-cluster/launch redis.look "$id"; else echo '{}'; fi

# shellcheck shell=sh
# Prints the address at which this node reaches that $port of the $host, or else of the service's $unit; nothing if it is closed.
# The address of a container is the $containers_prefix and its slot.
slot=/run/sirikata-units/$unit/slot
# Any one of several copies on this node.
for copy in /run/sirikata-units/"${unit%.service}"+*.service/slot; do [ ! -e "$copy" ] || slot=$copy; done
if [ -z "$host" ] && [ -e "$slot" ]; then host=$containers_prefix$(cat "$slot"); fi
# shellcheck disable=SC2016  # for the inner shell
if timeout 5 bash -c 'exec 3<>"/dev/tcp/$0/$1"' "${host:=127.0.0.1}" "$port" 2>/dev/null; then echo "$host"; fi

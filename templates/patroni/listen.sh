# shellcheck shell=sh
# Listens on $ports for a minute, so that other nodes can test them; without any, stops listening.
systemctl stop sirikata-port-test.service 2>/dev/null || :
# shellcheck disable=SC2086  # a list
[ -z "$ports" ] || systemd-run --quiet --collect --unit=sirikata-port-test --property=Type=forking --property=RuntimeMaxSec=60 \
  /usr/lib/sirikata-cluster/launch patroni.ports listen $ports

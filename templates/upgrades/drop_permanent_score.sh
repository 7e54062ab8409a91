# shellcheck shell=sh
# Replaces this node's permanent promotion score for the database $id by a transient one.  The address stays where it is.
monitor=sirikata-patroni-monitor@$id.service
score() { crm_attribute --quiet --promotion="$id" --node="$node" "$@"; }
systemctl try-restart "$monitor"
deadline=$(($(uptime) + 60))
while systemctl is-active --quiet "$monitor" && ! score --lifetime=reboot --query >/dev/null 2>&1; do
  [ "$(uptime)" -lt "$deadline" ] || fail "the monitor of $id sets no promotion score: see journalctl -u $monitor"
  sleep 0.2
done
score --lifetime=forever --delete

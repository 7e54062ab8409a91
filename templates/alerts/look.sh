# shellcheck shell=sh
# Prints the state of this node's monitor and of its settings, as lines of key=value.  core/alerts/monitor.py describes them.
settings=/etc/sirikata-cluster/alerts
[ ! -x /usr/lib/sirikata-cluster/events ] || echo installed=yes
echo "unit=$(unit_state sirikata-events.service)"
if [ -e "$settings" ]; then
  echo "serial=$(head -n 1 "$settings")"
  echo "digest=$(tail -n +2 "$settings" | sha256sum | cut -d ' ' -f 1)"
fi
echo "state=$(cat /var/lib/sirikata-cluster/events/state.json 2>/dev/null)"

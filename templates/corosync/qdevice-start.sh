# shellcheck shell=sh
# Has corosync-qdevice run whenever corosync does, and waits until the quorum device votes, for $seconds at most.  One that
# votes keeps running: without it a node that is alone loses its quorum.
unit=corosync-qdevice.service
votes() { status | grep -qx 'device_votes=1'; }
complain() {
  said=$(journalctl -u "$unit" -n 20 -o cat --no-pager 2>/dev/null | grep -v -e '^Start' -e '^Stop' -e "^$unit" | tail -n 1)
  fail "$1${said:+: $said}"
}
systemctl --quiet add-wants corosync.service "$unit"
flush
votes || systemctl restart "$unit" || complain 'corosync-qdevice does not start'
end=$(($(uptime) + seconds))
until votes; do
  [ "$(uptime)" -lt "$end" ] || complain 'the quorum device does not vote'
  sleep 0.2
done

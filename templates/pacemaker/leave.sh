# shellcheck shell=sh
# Ends this node's membership as a shutdown does: its services start on other nodes before it leaves, within $seconds.
# Irreversibly, since a Puppet run that comes meanwhile would cancel the stop by its start.
systemctl is-active -q pacemaker || exit 0
timeout "$seconds" systemctl stop --job-mode=replace-irreversibly pacemaker || fail "its services have not moved in $seconds s"
systemctl stop --job-mode=replace-irreversibly corosync

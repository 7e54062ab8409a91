# shellcheck shell=sh
# Ends corosync-qdevice on this member, and removes its certificates.
unit=corosync-qdevice.service
rm -f "/etc/systemd/system/corosync.service.wants/$unit"
systemctl daemon-reload
systemctl stop "$unit" 2>/dev/null || [ "$(unit_state "$unit")" = inactive ] || fail 'corosync-qdevice does not stop'
rm -rf /etc/corosync/qdevice/net
flush

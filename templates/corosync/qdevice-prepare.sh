# shellcheck shell=sh
# Installs corosync-qdevice, with the certificates that qnetd-serve.sh printed, from standard input.  Fails where the TCP port
# $port of $host does not respond; $remedy says what to do then.  corosync-qdevice-net-certutil(8)
net=/etc/corosync/qdevice/net
given=$(cat)
command -v corosync-qdevice >/dev/null || install_packages corosync-qdevice </dev/null >&2 || exit 1
# Only bash opens connections by itself.
# shellcheck disable=SC2016  # for bash
timeout 5 bash -c ': <"/dev/tcp/$0/$1"' "$host" "$port" 2>/dev/null </dev/null ||
  fail "it cannot connect to the quorum device at $host, TCP port $port: $remedy"

# It starts with corosync where corosync.conf names a quorum device, and exits with 1 when one of both is no longer true.  It
# does not start by itself then: that would start corosync, too, which may have ended for good.
unit=/etc/systemd/system/corosync-qdevice.service.d
mkdir -p "$unit"
cat >"$unit/new" <<'UNIT'
# Managed by sirikata-cluster.  systemd.service(5)
[Service]
ExecCondition=/usr/sbin/corosync-cmapctl -g quorum.device.model
SuccessExitStatus=1
Restart=on-abnormal
UNIT
sync "$unit/new"
mv -f "$unit/new" "$unit/sirikata-cluster.conf"

sum=$(printf '%s\n' "$given" | sha256sum)
[ "$(cat "$net/certified" 2>/dev/null)" != "$sum" ] || exit 0
umask 077
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
try() { "$@" </dev/null >"$work/said" 2>&1 || fail "$1 failed: $(tail -n 1 "$work/said")"; }
printf '%s\n' "$given" | { read -r line && printf '%s' "$line" | base64 -d >"$work/authority"
  read -r line && printf '%s' "$line" | base64 -d >"$work/cluster"; }
# A corosync-qdevice that runs keeps those that it has opened.
rm -rf "$net"
try corosync-qdevice-net-certutil -i -c "$work/authority"
try corosync-qdevice-net-certutil -m -c "$work/cluster"
flush
printf '%s\n' "$sum" >"$net/certified"
sync "$net/certified" "$net"

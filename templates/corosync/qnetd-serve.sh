# shellcheck shell=sh
# Has corosync-qnetd on this host serve a cluster, and prints what each member needs, in base64: the certificate of its
# authority, and that of the cluster with its key, as PKCS #12.  corosync-qnetd-certutil(8)
#   cluster id   the cluster's name and its id
db=/etc/corosync/qnetd/nssdb
own=$db/cluster-$cluster
create_lock /run/sirikata-cluster-qnetd.lock
exec 9>/run/sirikata-cluster-qnetd.lock
flock 9
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 129' HUP INT TERM PIPE
try() { "$@" </dev/null >"$work/said" 2>&1 || fail "$1 failed: $(tail -n 1 "$work/said")"; }

command -v corosync-qnetd >/dev/null || install_packages corosync-qnetd >&2 || exit 1
if [ -e "$own.crt" ] || [ -e "$own.id" ]; then
  [ "$(cat "$own.id" 2>/dev/null)" = "$id" ] ||
    fail "corosync-qnetd here serves another cluster named $cluster: choose another host; or, if that cluster is gone: rm $own.*"
fi
# The certificate of the server is made last.
if ! certutil -L -d "$db" -n 'QNetd Cert' >/dev/null 2>&1; then
  # As the package does.  Stopped until then, so that it never runs with other certificates than these.
  systemctl stop corosync-qnetd
  rm -rf "$db"
  mkdir -p "${db%/*}"
  try corosync-qnetd-certutil -i -G
  chgrp coroqnetd "$db" "$db/cert9.db" "$db/key4.db"
fi
enable_units corosync-qnetd.service
systemctl start corosync-qnetd || fail "corosync-qnetd does not start: $(journalctl -u corosync-qnetd -n 1 -o cat --no-pager)"

if [ ! -s "$own.p12" ]; then
  umask 077
  printf '%s\n' "$id" >"$own.id.new"
  flush
  mv "$own.id.new" "$own.id"
  : >"$work/password"
  head -c 64 /dev/urandom >"$work/noise"
  try certutil -N -d "$work" -f "$work/password"
  # The daemon admits a cluster by the name in its certificate.
  try certutil -R -s "CN=$cluster" -o "$work/request" -d "$work" -f "$work/password" -z "$work/noise"
  try corosync-qnetd-certutil -s -c "$work/request" -n "$cluster"
  try certutil -A -n 'Cluster Cert' -t u,u,u -i "$own.crt" -d "$work" -f "$work/password"
  try pk12util -o "$work/p12" -n 'Cluster Cert' -d "$work" -k "$work/password" -W ''
  cp "$work/p12" "$own.p12.new"
  flush
  mv "$own.p12.new" "$own.p12"
  sync "$db"
fi
for file in "$db/qnetd-cacert.crt" "$own.p12"; do
  base64 -w0 <"$file"
  echo
done

# shellcheck shell=sh
# Prints the state of etcd on this node, as lines of key=value.  core/postgresql/etcd.py describes them.
# shellcheck disable=SC2086  # a list
sha256sum $paths 2>/dev/null | sed 's/^/file=/'
[ -e /var/lib/sirikata-etcd/member/wal ] || exit 0
echo data=yes
echo "state=$(printf '{"endpoint": "%s"}' "$endpoint" | /usr/lib/sirikata-cluster/launch patroni.admin look)"

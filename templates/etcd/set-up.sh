# shellcheck shell=sh
# Writes the files of etcd, a tar on standard input, and starts it if this node is a member.
tar -xf - -C "$dir"
chown etcd "$dir/etc/sirikata-cluster/etcd/node.pem"
# shellcheck disable=SC2046  # a list
replace $(find "$dir" -type f -printf '%P\n')
systemctl daemon-reload
[ -e /var/lib/sirikata-etcd/member/wal ] || exit 0
systemctl enable --quiet --now sirikata-etcd.service
# It reads its own certificate for each connection, and that of the authority only once.
case $changed in *ca.crt*) systemctl restart sirikata-etcd.service ;; esac

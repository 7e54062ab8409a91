# shellcheck shell=sh
# Stops etcd on this node, and deletes its data.
[ ! -e /etc/systemd/system/sirikata-etcd.service ] || systemctl disable --quiet --now sirikata-etcd.service
rm -f /run/sirikata-etcd.join
erase /var/lib/sirikata-etcd
flush

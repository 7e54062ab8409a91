# shellcheck shell=sh
# Stops etcd on this node, and deletes its data.
[ ! -e /etc/systemd/system/sirikata-etcd.service ] || systemctl disable --quiet --now sirikata-etcd.service
rm -rf /run/sirikata-etcd.join /var/lib/sirikata-etcd

# shellcheck shell=sh
# Deletes the files of etcd, which has stopped.  The package stays.
rm -rf /etc/sirikata-cluster/etcd /etc/systemd/system/sirikata-etcd.service
systemctl daemon-reload
flush

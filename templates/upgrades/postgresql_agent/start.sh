# shellcheck shell=sh
# Starts Patroni as Pacemaker would, which leaves the database $id alone at present.
systemctl start --no-block "sirikata-patroni@$id.service"
OCF_RESOURCE_INSTANCE=$id /usr/lib/ocf/resource.d/sirikata/patroni start

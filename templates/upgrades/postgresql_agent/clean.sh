# shellcheck shell=sh
# Deletes what a conversion has left and, after the last one, the programs of unconverted databases.
rm -rf "$data.old" "$data.new"
for marker in /etc/postgresql/*/*/conf.d/zz-sirikata-cluster.conf; do [ ! -e "$marker" ] || exit 0; done
rm -f /usr/lib/ocf/resource.d/sirikata/postgresql /usr/local/lib/sirikata-cluster/postgresql-rejoin \
  /etc/systemd/system/sirikata-postgresql@.service

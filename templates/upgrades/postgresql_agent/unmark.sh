# shellcheck shell=sh
# Removes the configuration of an unconverted server that has stopped.
echo "include 'defaults.conf'" | own tee "$etc/postgresql.conf" >/dev/null
sync "$etc/postgresql.conf" "${data%/*}"
rm -f "$etc/conf.d/zz-sirikata-cluster.conf"
sync "$etc/conf.d"

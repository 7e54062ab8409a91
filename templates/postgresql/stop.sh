# shellcheck shell=sh
# Ends what still runs of the database $id here, after Pacemaker has stopped it.
[ -e "/etc/sirikata-cluster/postgresql/$id" ] || exit 0
systemctl stop "sirikata-patroni@$id.service" "sirikata-patroni-monitor@$id.service" 2>/dev/null || :
# A database that is not converted to Patroni has this unit and this attribute.
systemctl disable --quiet --now "sirikata-postgresql@$id.service" 2>/dev/null || :
attrd_updater --name "postgresql-$id" --delete >/dev/null 2>&1 || :
if control status >/dev/null 2>&1; then control -s -w -t 600 -m fast stop; fi

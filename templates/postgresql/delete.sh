# shellcheck shell=sh
# Deletes the copy of the database $id here, and its files.  The packages and the backups stay.
systemctl disable --quiet --now "sirikata-postgresql-backup@$id.timer" 2>/dev/null || :
for folder in "$data"/pg_tblspc/*/"PG_${version}_"*; do [ ! -e "$folder" ] || own rm -rf "$folder"; done
erase "$data/pg_wal" "$data" "$data.restored" "$data.dump" "$etc"
rm -f "$data.unfinished" "$data.restored.complete" "/run/postgresql/$id.pgpass"
rm -f "/etc/sirikata-cluster/postgresql/$id"
flush

# shellcheck shell=sh
# Writes the files of the database $id, a tar on standard input, and lets its server read them.
#   tablespaces   the folders of its tablespaces on other nodes, one on each line
tar -xf - -C "$dir"
chown -R postgres:postgres "$dir/etc/postgresql"
# This comes first, and says that the folders are ours.
replace "etc/sirikata-cluster/postgresql/$id"
rm -f "$dir/etc/sirikata-cluster/postgresql/$id"
install -d -o postgres -g postgres "${data%/*}" "${etc%/*}" "$etc"
own mkdir -p -m 755 "$etc/conf.d" "$etc/patroni"
# Exists until the end, so that an interrupted run is repeated.
own touch "$etc/pending" "$etc/pg_ident.conf"
[ -s "$etc/postgresql.conf" ] || echo "include 'defaults.conf'" | own tee "$etc/postgresql.conf" >/dev/null
printf '%s\n' "$tablespaces" | while IFS= read -r folder; do
  [ -z "$folder" ] || [ -e "$folder" ] || install -d -m 700 -o postgres -g postgres "$folder"
done

for old in "$etc"/conf.d/cluster-*.conf; do [ -e "$dir$old" ] || rm -f "$old"; done
# shellcheck disable=SC2046  # a list
replace $(find "$dir" -type f -printf '%P\n')

systemctl daemon-reload
[ -z "$backup" ] || systemctl enable --quiet --now "sirikata-postgresql-backup@$id.timer"
if systemctl is-active --quiet "sirikata-patroni@$id.service"; then
  systemctl reload "sirikata-patroni@$id.service"
  control reload >/dev/null 2>&1 || :
  systemctl try-restart "sirikata-patroni-monitor@$id.service"
else
  # Pacemaker may have found it "not installed" here.
  crm_resource --refresh --resource "$id" --node "$(crm_node --name)" >/dev/null 2>&1 || :
fi
flush
rm "$etc/pending"
sync "$etc"

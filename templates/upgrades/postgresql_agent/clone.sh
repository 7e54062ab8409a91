# shellcheck shell=sh
# Takes a base backup of the $primary into $data.new, while the standby here keeps confirming commits.
source="host=$primary port=$port user=replicator passfile=$etc/replication.pgpass options='-c wal_sender_timeout=60s'"
said=$(own "/usr/lib/postgresql/$version/bin/pg_basebackup" --dbname="$source" --pgdata="$data.new" \
  --checkpoint=fast --no-password 2>&1) || fail "$said"
own touch "$data.new/standby.signal"
sync "$data.new"

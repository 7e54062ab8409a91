# shellcheck shell=sh
# Functions about the server of the database $id, of PostgreSQL's $version, which listens on $port.
etc=/etc/postgresql/$version/$id data=/var/lib/postgresql/$version/$id
own() { (cd / && runuser -u postgres -- "$@"); }
control() { own "/usr/lib/postgresql/$version/bin/pg_ctl" -D "$data" "$@"; }
sql() { own psql -X -v ON_ERROR_STOP=1 -q "$@" "port=$port dbname=postgres"; }
backrest() { own pgbackrest --config="$etc/pgbackrest.conf" --stanza="$id" "$@"; }

# shellcheck shell=sh
# Functions about the server of the database $id, of PostgreSQL's $version, which listens on $port.
etc=/etc/postgresql/$version/$id data=/var/lib/postgresql/$version/$id
# The user's limits for applications must not end our sessions: postgresql/sessions.py in the nodes' package.
unlimited='-c statement_timeout=0 -c lock_timeout=0 -c idle_session_timeout=0 -c idle_in_transaction_session_timeout=0'
[ "$version" -lt 17 ] || unlimited="$unlimited -c transaction_timeout=0"
own() { (cd / && PGOPTIONS="$unlimited -c default_transaction_read_only=off" runuser -u postgres -- "$@"); }
control() { own "/usr/lib/postgresql/$version/bin/pg_ctl" -D "$data" "$@"; }
sql() { own psql -X -v ON_ERROR_STOP=1 -q "$@" "port=$port dbname=postgres"; }
backrest() { own pgbackrest --config="$etc/pgbackrest.conf" --stanza="$id" "$@"; }

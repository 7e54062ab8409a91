# shellcheck shell=sh
# Ends the sessions of all clients of the database $id, and admits no new ones.  `up` writes the former rules again.
own sed -i -e '/^host[a-z]* all all /d' -e '/ password$/d' -e 's/^local all all /local all postgres /' "$etc/pg_hba.conf"
flush
control status >/dev/null || exit 0
control -s reload
sql -c "select pg_terminate_backend(pid, 10000) from pg_stat_activity
  where backend_type = 'client backend' and usename not in ('postgres', 'replicator')" >/dev/null

# shellcheck shell=sh
# Runs the SQL on standard input in the first data directory of the database $id, which no client can reach yet.
rm -f "$data/standby.signal" "$data/patroni.dynamic.json"
chmod 711 "$dir"
install -m 600 -o postgres /dev/null "$dir/log"
options="-c config_file=$etc/postgresql.conf -c port=$port -c listen_addresses= -c synchronous_standby_names= -c wal_log_hints=on"
control -s -w -t 86400 -l "$dir/log" -o "$options" start >/dev/null 2>&1 </dev/null ||
  fail "PostgreSQL does not start: $(tail -n 3 "$dir/log")"
said=$(sql 2>&1) || fail "$said"
control -s -w -t 86400 -m fast stop
rm -f "$data.unfinished"
sync "${data%/*}"

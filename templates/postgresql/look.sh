# shellcheck shell=sh
# Prints the state of the database $id on this node, which has the $address, as lines of key=value: Sight in
# core/postgresql/status.py.
if [ -e "$data.unfinished" ]; then echo copy=unfinished
elif [ -e "$data/global/pg_control" ]; then echo copy=complete
elif [ -e "$data/backup_label" ]; then echo copy=unfinished
else echo copy=no
fi
# The WAL and tablespaces may have disks of their own; the one with the least room counts.
echo "disk=$(df -B1 --output=avail,size "$data" "$data"/*/ "$data"/pg_tblspc/*/ 2>/dev/null | sed 1d | sort -n | head -n 1)"
echo "etcd=$(systemctl is-active sirikata-etcd.service)"

ask() { own timeout 8 "/usr/lib/postgresql/$version/bin/psql" -XAtwqc "$1" "port=$port dbname=postgres $2"; }
server=$(ask "$query" '' 2>/dev/null) || server=''
echo "server=$server"
if [ "$server" ]; then
  # Open connections outlive a wrong password, so only a new one shows it.
  login="host=$address user=replicator replication=true passfile=$etc/replication.pgpass"
  echo "login=$(ask IDENTIFY_SYSTEM "$login" 2>&1 >/dev/null | head -n 1)"
elif control status >/dev/null 2>&1; then
  if [ -e "$data/standby.signal" ]; then echo unresponsive=standby; else echo unresponsive=primary; fi
fi
case $server in
  *'"primary" : true'* | *'"streaming" : true'*) ;;
  *)
    journalctl --quiet --boot --lines=500 --output=cat "_SYSTEMD_UNIT=sirikata-patroni@$id.service" + SYSLOG_IDENTIFIER=postgres |
      sed 's/^/log=/'
    ;;
esac

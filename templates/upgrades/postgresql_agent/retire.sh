# shellcheck shell=sh
# Ends the unit that repairs an unconverted server, and keeps the file that Patroni is about to replace.  The server runs on.
systemctl disable --quiet --now "sirikata-postgresql@$id.service" 2>/dev/null || :
[ -e "$etc/postgresql.conf.unconverted" ] || cp -p "$etc/postgresql.conf" "$etc/postgresql.conf.unconverted"

# shellcheck shell=sh
# Creates an empty data directory for the database $id, with that $locale.  It counts once it is adopted.
own touch "$data.unfinished"
[ ! -e "$data" ] || own find "$data/" -mindepth 1 -delete
said=$(own "/usr/lib/postgresql/$version/bin/initdb" --data-checksums --encoding=UTF8 --locale="$locale" "$data" 2>&1) || fail "$said"
rm "$data/postgresql.conf" "$data/pg_hba.conf" "$data/pg_ident.conf"

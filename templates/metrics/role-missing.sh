# shellcheck shell=sh
# Prints `t` if the primary of the database $id runs here, and has no $role that may read its statistics.
own timeout 8 "/usr/lib/postgresql/$version/bin/psql" -XAtwq "port=$port dbname=postgres" <<END
select not pg_is_in_recovery()
  and not exists (select from pg_roles where rolname = '$role' and pg_has_role(oid, 'pg_monitor', 'member'))
END

# shellcheck shell=sh
# Lets the $role read the statistics of the database $id.  It has no password, so only the system user of its name logs in.
# A primary without standbys must not make this wait; if a failover loses the role, `up` creates it again.
sql <<END
set synchronous_commit = local;
select 'create role $role login' where not exists (select from pg_roles where rolname = '$role')\\gexec
grant pg_monitor to $role;
END

select json_build_object(
  'primary', not pg_is_in_recovery(),
  'streaming', exists (select from pg_stat_wal_receiver where status = 'streaming'),
  'size', (select sum(pg_database_size(oid))::bigint from pg_database),
  'roles', (select json_agg(rolname) from pg_roles),
  'databases', (select json_agg(datname) from pg_database),
  'restart', (select coalesce(json_agg(name), '[]') from pg_settings where pending_restart),
  'settings', (
    select json_object_agg(name, json_build_array(setting, coalesce(sourcefile, source))) from pg_settings
    where name in ('fsync', 'full_page_writes', 'synchronous_commit')),
  'standby_names', current_setting('synchronous_standby_names'),
  'asynchronous', (
    select coalesce(json_agg(coalesce('role ' || rolname, 'database ' || datname, 'every role')), '[]')
    from pg_db_role_setting
      left join pg_roles on pg_roles.oid = setrole
      left join pg_database on pg_database.oid = setdatabase
    where exists (select from unnest(setconfig) line where line ~* '^synchronous_commit=(off|local|remote_write|false|no|0)$')),
  'invalid', (
    select coalesce(json_agg(concat(sourcefile, ':', sourceline, ': ', error)), '[]') from pg_file_settings file
    where error is not null and sourcefile is not null
      and not exists (select from pg_settings where name = file.name and context = 'postmaster')),
  'ascii', (
    select coalesce(json_agg(datname), '[]') from pg_database
    where encoding = pg_char_to_encoding('SQL_ASCII') and not datistemplate and datname <> 'postgres'),
  -- One attempt to archive can hang for minutes, and pgBackRest reports success for WAL that it drops.
  'unstored', least(
    (select coalesce(last_archived_time, pg_postmaster_start_time()) from pg_stat_archiver
      where last_failed_time > coalesce(last_archived_time, '-infinity')),
    (select min(modification) from pg_ls_archive_statusdir()
      where name like '%.ready' and modification < now() - interval '1 min')),
  'copies', (
    select coalesce(json_agg(json_build_object(
      'node', application_name,
      'state', state,
      'sync_state', sync_state,
      'behind', greatest(0, pg_wal_lsn_diff(pg_current_wal_lsn(), flush_lsn))::bigint,
      'replay', greatest(0, pg_wal_lsn_diff(pg_current_wal_lsn(), replay_lsn))::bigint,
      'seconds', extract(epoch from coalesce(flush_lag, '0'))::float)), '[]')
    from pg_stat_replication
    where not pg_is_in_recovery() and application_name like 'node%'))

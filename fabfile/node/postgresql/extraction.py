"""Load one database from the backups into a running primary, as a dump of a scratch server.

The database is filled under the name UNFINISHED, which only superusers may enter, and gets its own name in
one transaction.  So nobody ever finds a part of it.
"""

import json
import shutil
import subprocess
import tempfile
import time
from collections.abc import Mapping
from contextlib import suppress
from typing import IO, Any

from ..shared.messages import COPY_RESERVE, CopyOrder, Target
from . import restore
from .repository import Repository
from .server import AS_POSTGRES, Failure, Server

UNFINISHED = "sirikata_unfinished_copy"
_REPLACED = "sirikata_replaced_by_copy"
_MIB = 1 << 20
# Bytes of WAL that may wait for the archive or for a standby.  Far more would leave a gap in the backups, or
# cost a standby its place; and each commit of the live databases waits behind it.
_BACKLOG = 128 * _MIB
_PATIENCE = 120  # seconds in which the backlog must shrink
_POLL = 0.2  # seconds
_RENAME_ATTEMPTS = 3
# The scratch server need not survive a crash, and its replayed WAL takes the room of the live servers.
_DISPOSABLE = {"fsync": "off", "max_wal_size": "256MB"}

_DATABASES = """select json_object_agg(datname,
  json_build_object('owner', pg_get_userbyid(datdba), 'size', pg_database_size(oid)))
from pg_database where not datistemplate"""
_WAITING_WAL = """select greatest(
  (select count(*) * 16 * 1024 * 1024 from pg_ls_archive_statusdir() where name like '%.ready'),
  (select max(pg_current_wal_lsn() - flush_lsn)::bigint from pg_stat_replication
    where state = 'streaming' and application_name like 'node%'))"""
# What an application can own.  Event triggers and foreign-data wrappers must belong to a superuser.
_OWNER_COLUMNS = {
    "pg_class": "relowner",
    "pg_collation": "collowner",
    "pg_conversion": "conowner",
    "pg_foreign_server": "srvowner",
    "pg_language": "lanowner",
    "pg_largeobject_metadata": "lomowner",
    "pg_namespace": "nspowner",
    "pg_opclass": "opcowner",
    "pg_operator": "oprowner",
    "pg_opfamily": "opfowner",
    "pg_proc": "proowner",
    "pg_statistic_ext": "stxowner",
    "pg_ts_config": "cfgowner",
    "pg_ts_dict": "dictowner",
    "pg_type": "typowner",
}
_OWN_EXTENSIONS = """select format('create extension if not exists %I cascade;', extname)
from pg_extension join pg_roles on pg_roles.oid = extowner
where not rolsuper and extnamespace::regnamespace::text = 'public' order by pg_extension.oid"""
# A subscription has a password, and would consume the changes that are meant for the original.
_DUMP = (
    *("--format=custom", "--compress=0", "--no-privileges", "--no-tablespaces"),
    *("--no-publications", "--no-subscriptions", "--no-security-labels"),
)
# `set from current` spares us the quoting rules of lists such as search_path.
_INHERIT = """do $inherit$ declare entry record; begin
  for entry in select grantee, privilege_type from pg_database,
      aclexplode(coalesce(datacl, acldefault('d', datdba))) where datname = {name} loop
    execute format('grant %s on database {copy} to %s', entry.privilege_type,
      case entry.grantee when 0 then 'public' else entry.grantee::regrole::text end);
  end loop;
  for entry in select setrole, split_part(line, '=', 1) as name, substr(line, strpos(line, '=') + 1) as value
      from pg_db_role_setting join pg_database on oid = setdatabase, unnest(setconfig) line
      where datname = {name} loop
    perform set_config(entry.name, entry.value, true);
    execute format('alter %s database {copy} set %s from current',
      case entry.setrole when 0 then '' else format('role %s in', entry.setrole::regrole) end, entry.name);
    execute format('reset %s', entry.name);
  end loop;
end $inherit$"""


def _literal(text: str) -> str:
    return "E'" + text.replace("\\", "\\\\").replace("'", "''") + "'"


def _identifier(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def _describe(server: Server, name: str) -> dict[str, Any]:
    """The row of a database in pg_database, with the name of its encoding; empty if there is none."""
    row = "to_jsonb(pg_database) || jsonb_build_object('encoding', pg_encoding_to_char(encoding))"
    answer = server.query(f"select {row} from pg_database where datname = {_literal(name)}")
    return dict(json.loads(answer or "{}"))


def databases(server: Server) -> Any:
    """The `owner` and the `size` of each database, by its name."""
    return json.loads(server.query(_DATABASES))


def size(server: Server, name: str) -> int:
    """The bytes of a database."""
    return int(server.query(f"select pg_database_size({_literal(name)})"))


def discard(live: Server) -> None:
    """Drop what an interrupted copy has left on a primary."""
    for name in (UNFINISHED, _REPLACED):
        live.query(f"drop database if exists {name} with (force)")


def fill(
    repository: Repository,
    target: Target,
    settings: Mapping[str, str],
    live: Server,
    order: CopyOrder,
) -> str:
    """Load a database, as it was at the target, into UNFINISHED.  Raises Failure.

    Returns the time of the last commit that was replayed, in ISO 8601; empty if there was none.
    """
    source = order.source
    owner = order.owner

    def extract(restored: Server) -> str:
        original = _describe(restored, source)
        if not original:
            names = restored.query(
                "select string_agg(datname, ', ') from pg_database where not datistemplate"
            )
            raise Failure(f"{restored.id} had no database {source} at that time, only {names}")
        _require_room(
            size(restored, source), {"this node": shutil.disk_usage(live.data).free, **order.standby_room}
        )

        _create(live, owner, like=_describe(live, order.name) or original)
        # Those that a migration has created stay the application's, which may update or drop them.
        extensions = restored.query(_OWN_EXTENSIONS, source)
        with suppress(Failure):  # otherwise the superuser creates them
            live.query(f"set role {_identifier(owner)}; set search_path = public; {extensions}", UNFINISHED)
        _hand_over(restored, source, owner)
        _transfer(restored, source, live)
        return restored.query("select to_json(pg_last_xact_replay_timestamp())").strip('"')

    last_commit = restore.examine(repository, target, {**settings, **_DISPOSABLE}, extract)
    live.query("analyze", UNFINISHED)
    return last_commit


def _require_room(database_size: int, room: Mapping[str, int]) -> None:
    needed = database_size + COPY_RESERVE
    for node, free in room.items():
        if free < needed:
            raise Failure(f"the copy needs {needed // _MIB} MiB on {node}, and {free // _MIB} MiB are free")


def _create(live: Server, owner: str, like: Mapping[str, Any]) -> None:
    """Create UNFINISHED with the encoding and the locale of another database."""
    options = {"encoding": like["encoding"], "lc_collate": like["datcollate"], "lc_ctype": like["datctype"]}
    if provider := {"i": "icu", "b": "builtin"}.get(like["datlocprovider"]):
        # PostgreSQL 17 has renamed the column.
        locale = like.get("datlocale") or like["daticulocale"]
        options |= {"locale_provider": provider, f"{provider}_locale": locale}
    clauses = " ".join(f"{option} {_literal(value)}" for option, value in options.items())
    live.query(
        f"create database {UNFINISHED} owner {_identifier(owner)} template template0 connection limit 0"
        f" {clauses}"
    )
    live.query(f"revoke all on database {UNFINISHED} from public")


def _hand_over(restored: Server, source: str, owner: str) -> None:
    """Make the dump name one owner, and no foreign password.

    REASSIGN OWNED refuses what belongs to the superuser.  These catalogs are only dumped, and then deleted.
    """
    if not restored.query(f"select 1 from pg_roles where rolname = {_literal(owner)}"):
        restored.query(f"create role {_identifier(owner)}")
    role = f"{_literal(_identifier(owner))}::regrole::oid"
    former = "(select datdba from pg_database where datname = current_database())"
    statements = [
        "set search_path = pg_catalog",
        # It works in one database of a server only, and its jobs are the original's.
        "drop extension if exists pg_cron cascade",
        *(
            f"update {catalog} set {column} = {role} where oid >= 16384"
            for catalog, column in _OWNER_COLUMNS.items()
        ),
        f"update pg_largeobject_metadata set lomowner = {role}",  # the user may choose their numbers
        "update pg_namespace set nspowner = 'pg_database_owner'::regrole where nspname = 'public'",
        "update pg_event_trigger set evtowner = 'postgres'::regrole",
        "update pg_foreign_data_wrapper set fdwowner = 'postgres'::regrole",
        f"update pg_policy set polroles = array_replace(polroles, {former}, {role})",
        "delete from pg_user_mapping",
    ]
    restored.query("; ".join(statements), source)


def _transfer(restored: Server, source: str, live: Server) -> None:
    """pg_dump | pg_restore, as fast as the archive and the standbys follow."""
    dump = restored.client(restored.program("pg_dump"), *_DUMP, restored.connection(source))
    # The commit that renames the database waits for the standbys, and so for all of this.
    connection = f"{live.connection(UNFINISHED)} options='{live.session_options} -c synchronous_commit=local'"
    load = [live.program("pg_restore"), "--exit-on-error", f"--dbname={connection}"]

    with tempfile.TemporaryFile() as dump_errors, tempfile.TemporaryFile() as load_errors:
        dumper = subprocess.Popen([*AS_POSTGRES, *dump], stdout=subprocess.PIPE, stderr=dump_errors, cwd="/")
        loader = subprocess.Popen([*AS_POSTGRES, *load], stdin=subprocess.PIPE, stderr=load_errors, cwd="/")
        assert dumper.stdout
        assert loader.stdin
        try:
            with suppress(BrokenPipeError):  # pg_restore ends at the first error
                while chunk := dumper.stdout.read(16 * _MIB):
                    _await_backlog(live)
                    loader.stdin.write(chunk)
                if dumper.wait() != 0:
                    raise Failure(f"{source} cannot be dumped: {_first_error(dump_errors)}")
                loader.stdin.close()
            if loader.wait() != 0:
                raise Failure(f"{live.id} cannot load the copy: {_first_error(load_errors)}")
        finally:
            for process in (dumper, loader):
                process.kill()
                process.wait()
            dumper.stdout.close()
            with suppress(BrokenPipeError):
                loader.stdin.close()


def _first_error(log: IO[bytes]) -> str:
    """Only its first line: the next ones may quote a row."""
    log.seek(0)
    text = log.read().decode(errors="replace")
    error = text.partition("ERROR:")[2] or text.partition("error:")[2] or text
    return error.strip().partition("\n")[0]


def _await_backlog(live: Server) -> None:
    backlog = least = int(live.query(_WAITING_WAL))
    deadline = time.monotonic() + _PATIENCE
    while backlog > _BACKLOG:
        if backlog < least:
            least = backlog
            deadline = time.monotonic() + _PATIENCE
        if time.monotonic() > deadline:
            raise Failure(f"the backups or the standbys of {live.id} do not keep up: see postgresql.status")
        time.sleep(_POLL)
        backlog = int(live.query(_WAITING_WAL))


def publish(live: Server, name: str, *, replaces: bool) -> None:
    """Give UNFINISHED its name.  Raises Failure if that is taken, unless it `replaces` that database.

    It then inherits that database's settings and who may connect.  Otherwise only its owner may.
    """
    former = _describe(live, name) if replaces else {}
    statements = [
        f"alter database {UNFINISHED} connection limit {former.get('datconnlimit', -1)}",
        f"alter database {UNFINISHED} rename to {_identifier(name)}",
    ]
    if former:
        live.query(_INHERIT.format(name=_literal(name), copy=UNFINISHED))
        statements[:0] = [
            f"select pg_terminate_backend(pid) from pg_stat_activity where datname = {_literal(name)}",
            f"alter database {_identifier(name)} rename to {_REPLACED}",
        ]
    # A client may connect between the end of the sessions and the lock that the renaming takes.
    for attempts_left in reversed(range(_RENAME_ATTEMPTS)):
        try:
            live.query("; ".join(statements))
            break
        except Failure:
            # Only an attempt that has certainly been rolled back may be repeated.
            if not (former and attempts_left and _describe(live, UNFINISHED)):
                raise
    discard(live)

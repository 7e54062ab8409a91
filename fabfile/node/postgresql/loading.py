"""pg_dump | pg_restore, from a scratch server into an empty database, without trust in the dump.

Whoever loads a dump runs the code of the application that made the database, for example in a constraint:
see the warning in pg_dump(1).  Such code can undo SET ROLE.  So a temporary role logs in for the load, which
has no rights elsewhere, and afterwards gives all that it has created to the owner.
"""

import re
import subprocess
import tempfile
import time
from collections.abc import Sequence
from contextlib import suppress
from typing import IO

from . import scratch
from .server import AS_POSTGRES, Failure, Server, identifier, literal, write_file

LOADER = "sirikata_loader_of_copy"
_MIB = 1 << 20
# Bytes of WAL that may wait for the archive or for a standby.  Far more would leave a gap in the backups, or
# cost a standby its place; and each commit of the live databases waits behind it.
_BACKLOG = 128 * _MIB
_PATIENCE = 120  # seconds in which the backlog must shrink
_POLL = 0.2  # seconds

_WAITING_WAL = """select greatest(
  (select count(*) * 16 * 1024 * 1024 from pg_ls_archive_statusdir() where name like '%.ready'),
  (select max(pg_current_wal_lsn() - flush_lsn)::bigint from pg_stat_replication
    where state = 'streaming' and application_name like 'node%'))"""
# A subscription has a password, and would consume the changes that are meant for the original.
_DUMP = (
    *("--format=custom", "--compress=0", "--no-privileges", "--no-tablespaces"),
    *("--no-publications", "--no-subscriptions", "--no-security-labels"),
)
# The server chooses the password, so that it is in no command line and no log.
_CREATE_LOADER = f"""select set_config('sirikata.password', gen_random_uuid()::text, false);
do $$ begin
  execute format('create role {LOADER} login password %L', current_setting('sirikata.password'));
end $$"""
_SCHEMAS = f"""select format('create schema %I authorization {LOADER};', nspname) from pg_namespace
where nspname !~ '^(pg_.*|public|information_schema)$'
  and oid not in (select objid from pg_depend where classid = 'pg_namespace'::regclass and deptype = 'e')"""
# In the order of their creation.  Those that a migration has created stay the application's, which may update
# or drop them.
_EXTENSIONS = f"""select concat(
  case when trusted and not rolsuper then 'set role {LOADER};' end,
  format('create extension if not exists %I schema %I cascade; reset role;', extname, nspname))
from pg_extension join pg_roles on pg_roles.oid = extowner
  join pg_namespace on pg_namespace.oid = extnamespace
  left join pg_available_extension_versions on (name, version) = (extname, extversion)
order by pg_extension.oid"""
# A dump also has rows for some tables of extensions, and servers for their foreign-data wrappers.
_GRANTS = f"""select format('grant %s on %s to {LOADER};',
  case relkind when 'S' then 'update' else 'insert' end, pg_class.oid::regclass)
from pg_extension join pg_class on pg_class.oid = any(extconfig)
union select format('grant usage on foreign data wrapper %I to {LOADER};', fdwname)
from pg_foreign_server join pg_foreign_data_wrapper on pg_foreign_data_wrapper.oid = srvfdw"""
# A line of `pg_restore --list`.  Its subject begins with the kind of the object.
_ENTRY = re.compile(r"^(?P<id>\d+); \d+ \d+ (?P<subject>.*)", re.MULTILINE)
_LEFT_OUT = (
    # The superuser creates these first.
    *("SCHEMA ", "EXTENSION ", "COMMENT - EXTENSION "),
    # They would run the application's function whenever a superuser changes the copy.
    *("EVENT TRIGGER ", "COMMENT - EVENT TRIGGER "),
)
_LACK_OF_RIGHTS = ("permission denied", "must be ")


def create_loader(live: Server) -> str:
    """Create the role LOADER.  Returns its password."""
    return live.query(_CREATE_LOADER)


def load(restored: Server, source: str, live: Server, copy: str, *, owner: str, password: str) -> None:
    """Fill the database `copy`, which belongs to LOADER, with `source`, and close it.  Raises Failure."""
    _strip_original(restored, source, owner)
    dump = restored.client(restored.program("pg_dump"), *_DUMP, restored.connection(source))
    entries = _wanted_entries(dump, live)

    with scratch.private_folder() as folder:
        # The copy is still empty, so the superuser runs only the scripts of the extensions.
        write_file(folder / "prepare.sql", _ask(restored, source, f"{_SCHEMAS}; {_EXTENSIONS}; {_GRANTS}"))
        live.run_script(folder / "prepare.sql", copy)

        write_file(folder / "entries", "".join(f"{entry}\n" for entry in entries))
        write_file(folder / "password", f"*:*:*:*:{password}\n")
        # The commit that gives the copy away waits for the standbys, and so for all of this.
        connection = (
            f"host=127.0.0.1 port={live.port} dbname={copy} user={LOADER} passfile={folder}/password"
            f" connect_timeout=10 options='{live.session_options} -c synchronous_commit=local'"
        )
        options = ("--exit-on-error", "--no-owner", f"--use-list={folder}/entries", f"--dbname={connection}")
        _transfer(dump, (live.program("pg_restore"), *options), live)

    live.query(
        f"reassign owned by {LOADER} to {identifier(owner)}; drop owned by {LOADER}; drop role {LOADER};"
        f" alter database {copy} connection limit 0",
        copy,
    )


def _ask(restored: Server, source: str, sql: str) -> str:
    """Run SQL in the original, where no function of the application may stand in for PostgreSQL's own."""
    return restored.query(f"set search_path = pg_catalog; {sql}", source)


def _strip_original(restored: Server, source: str, owner: str) -> None:
    """Make the dump name no foreign role or password.  These catalogs are only dumped, and then deleted."""
    if not restored.query(f"select 1 from pg_roles where rolname = {literal(owner)}"):
        restored.query(f"create role {identifier(owner)}")
    role = f"{literal(identifier(owner))}::regrole::oid"
    former = "(select datdba from pg_database where datname = current_database())"
    statements = [
        "update pg_event_trigger set evtenabled = 'D'",
        # It works in one database of a server only, and its jobs are the original's.
        "drop extension if exists pg_cron cascade",
        f"update pg_policy set polroles = array_replace(polroles, {former}, {role})",
        "delete from pg_user_mapping",
    ]
    _ask(restored, source, "; ".join(statements))


def _wanted_entries(dump: Sequence[str], live: Server) -> list[str]:
    """The ids of the entries of a dump that are to be loaded.

    The list stands at the start of the dump, and is the same each time, since the original does not change.
    """
    with tempfile.TemporaryFile() as errors:
        with subprocess.Popen(
            [*AS_POSTGRES, *dump], stdout=subprocess.PIPE, stderr=errors, cwd="/"
        ) as dumper:
            command = (live.program("pg_restore"), "--list")
            listing = subprocess.run(
                command, stdin=dumper.stdout, capture_output=True, errors="replace", check=False
            )
        if listing.returncode != 0:
            raise Failure(f"the database cannot be dumped: {_first_error(errors) or listing.stderr.strip()}")
    entries = _ENTRY.finditer(listing.stdout)
    return [entry["id"] for entry in entries if not entry["subject"].startswith(_LEFT_OUT)]


def _transfer(dump: Sequence[str], restore: Sequence[str], live: Server) -> None:
    """Pipe one command into the other, as fast as the archive and the standbys follow."""
    with tempfile.TemporaryFile() as dump_errors, tempfile.TemporaryFile() as load_errors:
        dumper = subprocess.Popen([*AS_POSTGRES, *dump], stdout=subprocess.PIPE, stderr=dump_errors, cwd="/")
        loader = subprocess.Popen(
            [*AS_POSTGRES, *restore], stdin=subprocess.PIPE, stderr=load_errors, cwd="/"
        )
        assert dumper.stdout
        assert loader.stdin
        try:
            with suppress(BrokenPipeError):  # pg_restore ends at the first error
                while chunk := dumper.stdout.read(16 * _MIB):
                    _await_backlog(live)
                    loader.stdin.write(chunk)
                if dumper.wait() != 0:
                    raise Failure(f"the database cannot be dumped: {_first_error(dump_errors)}")
                loader.stdin.close()
            if loader.wait() != 0:
                reason = _first_error(load_errors)
                if reason.startswith(_LACK_OF_RIGHTS):
                    reason += ". A copy cannot have an object that only a superuser may create"
                raise Failure(f"{live.id} cannot load the copy: {reason}")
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

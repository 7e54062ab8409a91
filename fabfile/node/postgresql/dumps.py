"""Carry a database to another version of PostgreSQL, as a dump.

Loading a dump builds all indexes again, so they follow the collations of the new C library.
"""

import json
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from . import scratch
from .server import AS_POSTGRES, Failure, Server, make_folder, output, remove_folder

_RESERVE = 1 << 30  # bytes for WAL
# No scheduled job of an extension runs, and nothing archives the WAL.
_WHILE_LOADING = {"max_worker_processes": "0", "max_wal_size": "256MB"}
_DATABASES = "select json_agg(datname) from pg_database where datallowconn"
# The tables of an extension may differ between its versions.
_ROWS = """select coalesce(json_object_agg(oid::regclass, (xpath('//count/text()',
  query_to_xml(format('select count(*) from only %s', oid::regclass), false, true, '')))[1]::text), '{}')
from pg_class where relkind = 'r' and relpersistence <> 't' and oid >= 16384
  and oid not in (select objid from pg_depend where classid = 'pg_class'::regclass and deptype = 'e')"""


def _folder(live: Server) -> Path:
    return live.data.with_name(f"{live.id}.dump")


def clear(live: Server) -> Path:
    """An empty folder, in which a dump is the folder `files`."""
    folder = _folder(live)
    remove_folder(folder)
    make_folder(folder)
    return folder


def dump(live: Server, locale: str, settings: Mapping[str, str]) -> str:
    """Dump the primary, which has no clients, and prove that the dump loads.  Returns its folder."""
    folder = clear(live)
    # For the dump and for its trial.
    needed = 2 * int(live.query("select sum(pg_database_size(oid)) from pg_database")) + _RESERVE
    free = shutil.disk_usage(folder).free
    if free < needed:
        raise Failure(f"the dump needs {needed >> 20} MiB in {folder.parent}, and {free >> 20} MiB are free")
    if live.query("select count(*) from pg_prepared_xacts") != "0":
        raise Failure("a dump would lose the prepared transactions: commit them, or roll them back")

    files = folder / "files"
    make_folder(files)
    trial = replace(live, data=folder / "trial")
    try:
        options = ("--no-tablespaces", "--quote-all-identifiers", f"--file={files}/dump.sql")
        output(*live.client(live.program("pg_dumpall"), *_address(live), *options))
        (files / "rows.json").write_text(json.dumps(count_rows(live)))
        output(live.program("initdb"), "--no-sync", "--encoding=UTF8", f"--locale={locale}", str(trial.data))
        _load_and_compare(trial, files, {**settings, "fsync": "off"})
    except BaseException:
        remove_folder(folder)
        raise
    remove_folder(trial.data)
    return str(folder)


def load(live: Server, settings: Mapping[str, str]) -> None:
    """Load the dump into the new, empty data of a stopped server, and delete it.  Raises Failure."""
    _load_and_compare(live, _folder(live) / "files", settings)
    remove_folder(_folder(live))


def _load_and_compare(stopped: Server, files: Path, settings: Mapping[str, str]) -> None:
    with scratch.running(stopped, {**settings, **_WHILE_LOADING}) as server:
        _run_dump(server, files / "dump.sql")
        loaded = count_rows(server)
        for table, rows in json.loads((files / "rows.json").read_text()).items():
            if loaded.get(table) != rows:
                raise Failure(
                    f"the table {table} had {rows} rows, but has {loaded.get(table, 0)} in its dump"
                )
        output(*server.client(server.program("vacuumdb"), *_address(server), "--all", "--analyze-only"))


def count_rows(server: Server) -> dict[str, str]:
    """The number of rows, by DATABASE.SCHEMA.TABLE."""
    rows: dict[str, str] = {}
    for database in json.loads(server.query(_DATABASES)):
        counts = json.loads(server.query(f"set search_path = ''; {_ROWS}", database))
        rows |= {f"{database}.{table}": count for table, count in counts.items()}
    return rows


def _run_dump(server: Server, path: Path) -> None:
    client = server.client(server.program("psql"), *_address(server), "-Xq", "--set=ON_ERROR_STOP=1")
    with path.open("rb") as lines, tempfile.TemporaryFile() as errors:
        psql = subprocess.Popen(
            [*AS_POSTGRES, *client], stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=errors, cwd="/"
        )
        assert psql.stdin
        with suppress(BrokenPipeError), psql.stdin:  # psql ends at the first error
            psql.stdin.writelines(portable(lines))
        if psql.wait() != 0:
            errors.seek(0)
            reason = errors.read().decode(errors="replace").rpartition("ERROR:")[2]
            raise Failure(
                f"PostgreSQL {server.version} cannot load the dump: {' '.join(reason.split())[:500]}"
            )


def portable(dump: Iterable[bytes]) -> Iterator[bytes]:
    """The lines of a dump, without what a new server refuses.  The roles come before the first database."""
    lines = iter(dump)
    for line in lines:
        if line != b'CREATE ROLE "postgres";\n':
            # From version 16 on, a grantor must hold the ADMIN option itself.
            yield re.sub(rb'^(GRANT .*) GRANTED BY ".*";$', rb"\1;", line)
        if line.startswith(b"\\connect"):
            yield from lines


def _address(server: Server) -> tuple[str, str]:
    return f"--host={server.sockets}", f"--port={server.port}"

"""patroni.data clean|clone|rewind ID ...: no server starts from a half-written data directory.

Patroni does not remember that pg_basebackup or pg_rewind was interrupted.  So the file DATA.unfinished exists
while either runs, and such data is deleted before Patroni starts.  All of this runs as postgres.
"""

import os
import shutil
import subprocess
import sys
import time
from collections.abc import Sequence
from pathlib import Path

from .https import Unavailable
from .server import Server

_LOCATIONS = "select path from pg_tablespace, pg_tablespace_location(oid) path where path like '/%'"
_RETRY = 5  # seconds; Patroni would try again at once, and each attempt costs the primary a checkpoint
_POLL = 0.2  # seconds


def main(arguments: list[str]) -> int:
    action, database_id, *options = arguments
    server = Server.load(database_id)
    if action == "rewind":
        command = ["env", f"PGOPTIONS={server.session_options}", server.program("pg_rewind"), *options]
        return rewind(server.data, command)
    clean(server.data)
    if action == "clone":
        connection = dict(option.split("=", 1) for option in options)["--connstring"]
        try:
            _clone(server, connection)
        except (Unavailable, subprocess.CalledProcessError) as error:
            sys.stderr.write(f"ERROR: the primary cannot be cloned: {error}\n")
            clean(server.data)
            time.sleep(_RETRY)
            return 1
    return 0


def clean(data: Path) -> None:
    """Delete unfinished data, with its part of each tablespace."""
    marker = _marker(data)
    if not marker.exists():
        return
    locations = [*map(Path, marker.read_text().splitlines()), *data.glob("pg_tblspc/*")]
    for location in locations:
        for folder in location.glob(f"PG_{data.parent.name}_*"):
            shutil.rmtree(folder)
    # The directory itself may be a mount point.
    if data.exists():
        subprocess.run(["find", f"{data}/", "-mindepth", "1", "-delete"], check=True)
    _unmark(data)


def rewind(data: Path, command: Sequence[str]) -> int:
    """Run pg_rewind; returns its exit code.  If it fails after it has begun to write, the data is deleted."""
    _mark(data)
    done = subprocess.run(command, stderr=subprocess.PIPE, errors="replace", check=False)
    sys.stderr.write(done.stderr)
    if done.returncode and "rewinding from last common checkpoint" in done.stderr:
        clean(data)
    else:
        _unmark(data)
    return done.returncode


def _clone(server: Server, connection: str) -> None:
    # pg_basebackup refuses a folder that is not empty, and what is in it may be another server's.
    locations = _tablespaces_of_primary(server, connection)
    _mark(server.data, [path for path in locations if not any(Path(path).glob("*"))])
    options = ["--checkpoint=fast", "--no-password"]
    # A standby whose disk is busy with the backup may be silent for longer than a streaming one.
    environment = os.environ | {"PGOPTIONS": f"{server.session_options} -c wal_sender_timeout=60s"}
    command = [server.program("pg_basebackup"), f"--pgdata={server.data}", f"--dbname={connection}", *options]
    subprocess.run(command, env=environment, check=True)
    _unmark(server.data)


def _tablespaces_of_primary(server: Server, connection: str) -> list[str]:
    """Wait until the leader has been promoted, which would abort a base backup.  Raises Unavailable."""
    deadline = time.monotonic() + _RETRY
    while True:
        try:
            return server.query(f"{connection} target_session_attrs=primary", _LOCATIONS)
        except Unavailable:
            if time.monotonic() > deadline:
                raise
            time.sleep(_POLL)


def _marker(data: Path) -> Path:
    return data.with_suffix(".unfinished")


def _mark(data: Path, locations: Sequence[str] = ()) -> None:
    """`locations`: the tablespaces that are about to be filled; the links to them are created last."""
    _marker(data).write_text("".join(f"{path}\n" for path in locations))
    subprocess.run(["sync", _marker(data), data.parent], check=True)


def _unmark(data: Path) -> None:
    _marker(data).unlink()
    subprocess.run(["sync", data.parent], check=True)

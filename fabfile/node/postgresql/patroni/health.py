"""Repairs two faults that Patroni leaves as they are: a frozen process, and a standby whose WAL is gone."""

import errno
import json
import logging
import re
import socket
import subprocess
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import NoReturn

from . import etcd
from .https import Unavailable
from .server import Server

_INTERVAL = 3  # seconds between two checks
LIMIT = 25  # seconds for which a fault must last
_SEGMENT = re.compile(r"[0-9A-F]{24}")


class Stall:
    """Notices that a measure of progress stays the same."""

    def __init__(self) -> None:
        self._progress: object = None
        self._since = 0.0

    def lasts(self, progress: object, now: float) -> bool:
        """Whether it has been the same for LIMIT seconds, which then begin again.  None: all is well."""
        stalled = progress is not None and progress == self._progress
        if stalled and now - self._since < LIMIT:
            return False
        self._progress = progress
        self._since = now
        return stalled


def activity(pid: str) -> tuple[str, ...] | None:
    """A value that changes whenever a process has run; None if it runs, waits for a processor, or is gone."""
    status = _read(Path("/proc", pid, "status"))
    if not status or re.search(r"^State:\s+R", status, re.MULTILINE):
        return None
    return pid, *re.findall(r"ctxt_switches:\s+(\d+)", status)


class Patroni:
    """The process of this node's Patroni."""

    def __init__(self, server: Server) -> None:
        self._server = server
        self._pid = ""
        self._activity: tuple[str, ...] | None = None

    def silent_activity(self) -> tuple[str, ...] | None:
        """Its activity, unless it answers.  It is asked only if it has not run since the last call."""
        if not self._pid or self._server.unit not in _read(Path("/proc", self._pid, "cgroup")):
            self._pid = _run("systemctl", "show", "--value", "--property=MainPID", self._server.unit)
        before = self._activity
        self._activity = activity(self._pid)
        if self._activity != before:
            return self._activity
        try:
            self._server.ask("GET", "/liveness")
        except Unavailable:
            return self._activity
        return None


def replayed_segment(titles: Sequence[str]) -> str | None:
    """The WAL segment that a standby replays or waits for, by the titles of its processes.

    SQL cannot tell: a standby that lacks WAL after a rewind accepts no connections.
    """
    for title in titles:
        if match := re.match(
            rf"postgres: [\w-]+: startup +(?:recovering|waiting for) ({_SEGMENT.pattern})", title
        ):
            return match[1]
    return None


def is_removed(segment: str, files: Sequence[str]) -> bool:
    """Whether a segment is older than all in the primary's pg_wal.  The first 8 digits are the timeline."""
    positions = [name[8:] for name in files if _SEGMENT.fullmatch(name)]
    return bool(positions) and segment[8:] < min(positions)


def follow(server: Server) -> NoReturn:
    """Check the server again and again."""
    frozen_postmaster = Stall()
    frozen_patroni = Stall()
    replay = Stall()
    patroni = Patroni(server)
    while True:
        time.sleep(_INTERVAL)
        postmaster = _postmaster(server)
        # A connection wakes the postmaster, however busy its server is.
        woken = _knock(server)
        if frozen_postmaster.lasts(activity(postmaster) if woken else None, time.monotonic()):
            _kill(server, "PostgreSQL")
        if frozen_patroni.lasts(patroni.silent_activity(), time.monotonic()):
            _kill(server, "Patroni")

        segment = replayed_segment(_titles(postmaster))
        if replay.lasts(segment, time.monotonic()) and segment and not is_paused(server):
            with suppress(Unavailable):
                _recreate_if_lost(server, segment)


def _postmaster(server: Server) -> str:
    """Its process id; empty if there is none.  After a power cut, the file may name any process."""
    pid = _read(server.data / "postmaster.pid").partition("\n")[0]
    return pid if _read(Path("/proc", pid, "comm")) == "postgres\n" else ""


def _titles(postmaster: str) -> list[str]:
    """The titles of its processes, as ps(1) shows them: proc_pid_cmdline(5)."""
    children = _read(Path("/proc", postmaster, "task", postmaster, "children")).split() if postmaster else []
    return [_read(Path("/proc", pid, "cmdline")) for pid in children]


def _knock(server: Server) -> bool:
    """Connect to the server and hang up, which it does not log.  Returns whether it listens."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK) as connection:
        # EAGAIN: its queue of connections is full.
        return connection.connect_ex(f"/run/postgresql/.s.PGSQL.{server.port}") in (0, errno.EAGAIN)


def _kill(server: Server, frozen: str) -> None:
    """Kill Patroni with its server; systemd starts it again."""
    if not is_paused(server):
        logging.warning("%s has not run for %d s: killing %s", frozen, LIMIT, server.unit)
        _run("systemctl", "kill", "--signal=KILL", server.unit)


def _recreate_if_lost(server: Server, segment: str) -> None:
    leader = etcd.read(f"{server.id}/").get("leader")
    if leader is None or leader.value == server.node:
        return
    # A standby that streams has its WAL, even if its replay is paused.
    streams = f"select from pg_replication_slots where slot_name = '{server.node}' and active"
    sql = f"select pg_ls_dir('pg_wal', true, false) where not exists ({streams})"
    files = server.query(f"host={leader.value} port={server.port} target_session_attrs=primary", sql)
    if is_removed(segment, files):
        logging.warning("%s has removed the WAL segment %s: re-creating this standby", leader.value, segment)
        server.ask("POST", "/reinitialize", {"force": True}, timeout=60)


def is_paused(server: Server) -> bool:
    """Whether Patroni is in maintenance mode, in which it would not start the server again."""
    try:
        config = etcd.read(f"{server.id}/", stale=True).get("config")
    except Unavailable:
        return True  # Patroni cannot start without etcd either
    return config is None or bool(json.loads(config.value).get("pause"))


def _read(path: Path) -> str:
    try:
        return path.read_text(errors="replace")
    except OSError:
        return ""


def _run(*command: str) -> str:
    return subprocess.run(command, capture_output=True, errors="replace", check=False).stdout.strip()

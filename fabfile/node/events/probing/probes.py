"""Finds the quiet dangers of this node: full disks, a dead Puppet master, its proxy, jobs and stores.

events.probes   prints them as JSON
"""

import fcntl
import json
import os
import sys
import time
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, replace
from typing import Any

from ... import corosync
from ...backups import settings as backups
from ...commands import one_line, run
from ...files import read_text
from ...guard import kills, memory, units
from ...postgresql.repository import Repository
from ...postgresql.server import Failure, Server, installed
from ...shared.contract import BACKUP_OVERDUE, DNS_PROBLEM, FULL
from ...shared.messages import Danger
from ..review import listed
from . import errors, filesystems, links, proxy, puppet, storage, suspensions, updates
from .databases import SlowChecks, etcd_dangers
from .filesystems import Usage
from .jobs import Jobs

_DATABASES = "/etc/sirikata-cluster/postgresql"
_AS_POSTGRES = ("setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--reset-env")
_TIMEOUT = 8  # seconds for each program
# Seconds between two looks at a repository, which may cost requests to S3; fewer while it has a problem.
_BACKUP_INTERVAL = 600
_BACKUP_RETRY = 60
_OLD = "the last backup of"
# A base backup counts as a standby on its way.  One attempt to archive can hang for minutes, and pgBackRest
# reports success for WAL that it drops, so the age of the waiting files counts, too.
_QUERY = """select json_build_object(
  'standbys', (select coalesce(json_agg(application_name), '[]') from pg_stat_replication),
  'copying', exists (select from pg_stat_replication where state = 'backup'),
  'room', current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int,
  'connections', (select coalesce(json_object_agg(usename, count), '{}') from (
    select usename, count(*) from pg_stat_activity
    where backend_type = 'client backend' and usename is not null and pid <> pg_backend_pid()
    group by usename) as users),
  'last_archived', coalesce(last_archived_wal, ''),
  'unarchived', last_failed_time > coalesce(last_archived_time, '-infinity') or exists (
    select from pg_ls_archive_statusdir()
    where name like '%.ready' and modification < now() - interval '1 min'))
from pg_stat_archiver where not pg_is_in_recovery()"""


def disk_dangers(node: str, usage: Mapping[str, Usage]) -> list[Danger]:
    """`usage` is that of each file system, by its mount point."""
    full = []
    for folder, used in usage.items():
        if used.blocks >= FULL:
            full.append(f"{folder} is {used.blocks:.0%} full")
        if used.inodes >= FULL:
            full.append(f"{folder} uses {used.inodes:.0%} of its inodes")
    return [Danger("disk", node, node, f"a disk of {node} is nearly full: {', '.join(full)}")] if full else []


def kill_dangers(node: str, recent: Sequence[kills.Kill]) -> list[Danger]:
    texts = {
        kills.MEMORY: "{node} has killed {victims} for lack of memory",
        kills.DISK: "{node} has killed {victims} for filling its disk",
    }
    dangers = []
    for cause, text in texts.items():
        victims = sorted({units.title(kill.unit) for kill in recent if kill.cause == cause})
        if victims:
            dangers.append(Danger(cause, node, node, text.format(node=node, victims=listed(victims))))
    return dangers


def stall_danger(node: str, sizes: Mapping[str, int]) -> Danger:
    """`sizes` are the bytes of memory that each application has, by unit."""
    text = f"{node} is short of memory, and its programs wait for it"
    if sizes:
        largest = max(sizes, key=lambda unit: sizes[unit])
        text += f". Its largest application is {units.title(largest)}, with {sizes[largest] >> 20} MiB"
    return Danger("low-memory", node, node, text)


def server_dangers(database: str, node: str, nodes: Sequence[str], server: Mapping[str, Any]) -> list[Danger]:
    """`server` is the result of _QUERY on the primary, `node`."""
    dangers = []
    for other in nodes:
        if other != node and other not in server["standbys"] and not server["copying"]:
            text = f"{database} has no standby on {other}"
            dangers.append(Danger("standby", f"{database} {other}", other, text))
    if server["unarchived"]:
        text = f"{database} cannot archive its WAL, so its backups lack the latest writes"
        dangers.append(Danger("archive", database, node, text))

    by_user = server["connections"]
    if by_user and sum(by_user.values()) >= FULL * server["room"]:
        user = max(by_user, key=by_user.get)
        text = (
            f"{database} is running out of connections: {sum(by_user.values())} of {server['room']} are in"
            f" use, {by_user[user]} of them by {user}"
        )
        dangers.append(Danger("connections", database, node, text))
    return dangers


def backup_problem(database: str, info: str, now: float) -> str:
    """What is wrong with the backups, by the JSON of `pgbackrest info`; empty if nothing is."""
    try:
        [stanza] = json.loads(info)
        ends = [backup["timestamp"]["stop"] for backup in stanza["backup"]]
        message = one_line(stanza["status"]["message"])
    except (ValueError, KeyError, TypeError):
        return f"the backups of {database} cannot be read"
    if not ends:
        return f"{database} has no backup ({message})"
    age = now - max(ends)
    return f"{_OLD} {database} is {age // 3600:.0f} hours old" if age > BACKUP_OVERDUE else ""


class Probes:
    """The checks.  What cannot be checked keeps its last result."""

    def __init__(self) -> None:
        self._jobs = Jobs()
        self._servers: dict[str, Mapping[str, Any]] = {}
        self._slow_checks: dict[str, SlowChecks] = {}
        self._backups: dict[str, tuple[float, str]] = {}

    def dangers(self, node: str) -> list[Danger]:
        dangers = []
        for database in _databases():
            lines = read_text(f"{_DATABASES}/{database}").splitlines()
            values = dict(line.split("=", 1) for line in lines if "=" in line)
            if "version" in values and "port" in values:
                server = installed(database, int(values["version"]), int(values["port"]))
                dangers += self._of_database(replace(server, patience=_TIMEOUT), node)
        dangers += proxy.dangers(node) + errors.dangers(node) + self._jobs.dangers(node) + storage.dangers()
        dangers += [
            Danger("hourly-backup", subject, node, text) for subject, text in backups.problems().items()
        ]
        if reason := read_text(DNS_PROBLEM):
            dangers.append(Danger("dns", "records", node, f"the DNS records are not updated: {reason}"))
        dangers += updates.dangers(node) + suspensions.dangers(node) + links.dangers(node)
        dangers += kill_dangers(node, kills.recent())
        if memory.is_stalling():
            dangers.append(stall_danger(node, memory.sample().sizes))
        return disk_dangers(node, filesystems.usages()) + puppet.dangers(node) + dangers

    def _of_database(self, server: Server, node: str) -> list[Danger]:
        runs = (server.data / "postmaster.pid").exists()
        is_primary = runs and not (server.data / "standby.signal").exists()
        dangers = etcd_dangers(server.id, node, is_primary=is_primary)
        if runs:
            dangers += self._slow_checks.setdefault(server.id, SlowChecks()).extension_dangers(server, node)
        else:
            self._slow_checks.pop(server.id, None)
        if is_primary:
            dangers += self._of_primary(server, node)
        else:
            self._servers.pop(server.id, None)
            self._backups.pop(server.id, None)
        return dangers

    def _of_primary(self, server: Server, node: str) -> list[Danger]:
        database = server.id
        with suppress(Failure, ValueError):
            self._servers[database] = json.loads(server.query(_QUERY))
        state = self._servers.get(database)
        dangers = server_dangers(database, node, corosync.member_names(), state) if state else []

        configuration = server.etc / "pgbackrest.conf"
        if not configuration.exists():
            return dangers
        if problem := self._backup_problem(Repository(server, configuration)):
            dangers.append(Danger("backup", database, node, problem))
        if state:
            checks = self._slow_checks[database]
            is_behind = bool(state["unarchived"])
            dangers += checks.gap_dangers(server, node, state["last_archived"], is_behind=is_behind)
        return dangers

    def _backup_problem(self, repository: Repository) -> str:
        database = repository.server.id
        due, problem = self._backups.get(database, (0, ""))
        if _is_backing_up(database):
            # A first backup may take hours; an overdue one stays overdue until this one has succeeded.
            problem = problem if problem.startswith(_OLD) else ""
            self._backups[database] = (0, problem)
            return problem
        if time.monotonic() < due:
            return problem
        result = run(*_AS_POSTGRES, *repository.command, "info", "--output=json", timeout=_TIMEOUT, cwd="/")
        problem = backup_problem(database, result.out, time.time())
        if result.ok:
            with suppress(Failure):
                problem = repository.takeover() or problem
        self._backups[database] = (
            time.monotonic() + (_BACKUP_RETRY if problem else _BACKUP_INTERVAL),
            problem,
        )
        return problem


def _databases() -> list[str]:
    try:
        return sorted(name for name in os.listdir(_DATABASES) if "." not in name)
    except FileNotFoundError:
        return []


def _is_backing_up(database: str) -> bool:
    """Whether postgresql/program.py holds its lock."""
    try:
        with open(f"/run/sirikata-backups-{database}.lock", "rb") as lock:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    except FileNotFoundError:
        pass
    return False


def main(arguments: list[str]) -> int:
    dangers = Probes().dangers(corosync.own_name() or os.uname().nodename)
    json.dump([asdict(danger) for danger in dangers], sys.stdout)
    return 0

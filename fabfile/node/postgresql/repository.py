"""The repository of a database's backups, through pgBackRest: pgbackrest.org/command.html."""

import json
import re
import subprocess
import time
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any

from ..backups import nights, places
from ..files import read_text
from .server import Failure, Server, make_folder, output, run

_SEGMENT = re.compile(r"[0-9A-F]{16}/([0-9A-F]{8})([0-9A-F]{8})([0-9A-F]{8})-[0-9a-f]{40}(\.[a-z0-9]+)?")
_SEGMENTS_IN_4_GIB = 256
_WEEK = 7 * 86400 - 3600  # seconds; a nightly backup does not start at the same second
# pgBackRest's exit code for a file that another primary has archived with other content.
_DUPLICATE = 45
# Its exit code for a file that does not exist.
_ABSENT = 1
# The status of a repository that pgBackRest cannot read.
_UNREADABLE = 99
_HALF_CREATED = "archive.info exists but backup.info is missing"
# Debian's pgBackRest repeats a request after the status 5xx only.  Cloudflare R2 throttles with 429.
_THROTTLED = "HTTP request failed with 429"
PAUSES = (1, 2, 4)  # seconds before each further attempt


@dataclass(frozen=True)
class Repository:
    """The backups of a server, in the place that a configuration file names."""

    server: Server
    configuration: Path

    @property
    def command(self) -> tuple[str, ...]:
        return ("pgbackrest", f"--config={self.configuration}", f"--stanza={self.server.id}")

    def _run(self, *arguments: str) -> "subprocess.CompletedProcess[str]":
        """Run pgBackRest, again while its bucket throttles it.  A backup or a restore resumes."""
        command = self.server.client(*self.command, *arguments)
        for pause in PAUSES:
            done = run(*command)
            # `info` reports an error in its output, and exits with 0.
            if _THROTTLED not in done.stdout + done.stderr:
                return done
            time.sleep(pause)
        return run(*command)

    def call(self, *arguments: str) -> str:
        """The output of pgBackRest.  Raises Failure."""
        done = self._run(*arguments)
        if done.returncode != 0:
            raise Failure(_error(done.stdout + done.stderr))
        return done.stdout

    def option(self, start: str) -> str:
        """The rest of the configuration's line that starts so; empty if there is none."""
        for line in self.configuration.read_text().splitlines():
            if line.startswith(start):
                return line.removeprefix(start)
        return ""

    def info(self, *options: str) -> Any:
        """pgBackRest's description of the backups.  Raises Failure if the repository cannot be read."""
        [stanza] = json.loads(self.call("info", "--output=json", *options))
        for repository in stanza["repo"]:
            if repository["status"]["code"] == _UNREADABLE:
                raise Failure(_error(repository["status"]["message"]))
        # Backups from before a change of PostgreSQL's version stay until they expire, but cannot be used.
        current = max((database["id"] for database in stanza["db"]), default=0)
        stanza["backup"] = [backup for backup in stanza["backup"] if backup["database"]["id"] == current]
        return stanza

    def successor(self) -> str:
        """The cluster that has taken it over, if any: see backups/places.py.  Raises Failure."""
        done = self._run("--raw", "--ignore-missing", "repo-get", places.WRITER)
        if done.returncode not in (0, _ABSENT):
            raise Failure(_error(done.stdout + done.stderr))
        return done.stdout.strip()

    def takeover(self) -> str:
        """A sentence if another cluster has taken it over.  Raises Failure."""
        cluster = self.successor()
        if cluster in ("", self.option("annotation=cluster=")):
            return ""
        return places.superseded(cluster, f"the backups of {self.server.id}")

    def require_own(self) -> None:
        if takeover := self.takeover():
            raise Failure(takeover)

    def push(self, file: Path) -> None:
        """Archive a file of the WAL, however long the queue is."""
        done = self._run("--archive-push-queue-max=1PiB", "archive-push", str(file))
        if done.returncode not in (0, _DUPLICATE):
            raise Failure(_error(done.stdout + done.stderr))


def _error(log: str) -> str:
    """pgBackRest's error on one line, without its hints, which name commands that our users do not run."""
    error = log.partition("ERROR: ")[2] or log
    lines = [line.strip() for line in error.splitlines() if "HINT:" not in line]
    return f"pgBackRest: {' '.join(lines[:2])}"


def inventory(repository: Repository) -> dict[str, Any]:
    """The backups, the history files with their times, and the unbroken runs of WAL segments."""
    info = repository.info()
    listing = {}
    histories = {}
    if info["archive"]:
        folder = f"archive/{repository.server.id}/{info['archive'][-1]['id']}"
        listing = json.loads(repository.call("repo-ls", "--recurse", "--output=json", folder))
        for name, file in listing.items():
            if name.endswith(".history"):
                text = repository.call("repo-get", f"{folder}/{name}")
                histories[name] = {"time": file["time"], "text": text}
    return {"info": info, "histories": histories, "runs": runs(listing), "successor": repository.successor()}


def runs(listing: Mapping[str, Any]) -> list[dict[str, int]]:
    """Consecutive segments of one timeline: their first and last number, and when the last was archived."""
    result: list[dict[str, int]] = []
    for name in sorted(listing):
        match = _SEGMENT.fullmatch(name)
        if not match:
            continue
        timeline = int(match[1], 16)
        number = int(match[2], 16) * _SEGMENTS_IN_4_GIB + int(match[3], 16)
        if not result or result[-1]["timeline"] != timeline or result[-1]["last"] < number - 1:
            result.append({"timeline": timeline, "first": number})
        result[-1].update(last=number, time=listing[name]["time"])
    return result


def create(repository: Repository, is_new: bool = False) -> None:
    """Prepare the repository for the primary that runs here, to which it may be new.  Raises Failure."""
    if not repository.option("repo1-type="):
        folder = Path(repository.option("repo1-path="))
        try:
            make_folder(folder)
        except OSError:  # a file server may not let root do this
            output("mkdir", "-p", str(folder))
    try:
        repository.call("stanza-create")
    except Failure as error:
        if _HALF_CREATED not in str(error) or _has_data(repository):
            raise
        _delete_stanza(repository)
        repository.call("stanza-create")
    if is_new:
        _require_same_history(repository)


def _has_data(repository: Repository) -> bool:
    """Whether it has any other file than those that `stanza-create` writes first."""
    files: set[str] = set()
    for kind in ("archive", "backup"):
        listing = repository.call("repo-ls", "--recurse", "--output=json", f"{kind}/{repository.server.id}")
        files.update(name for name, entry in json.loads(listing).items() if entry["type"] != "path")
    return not files <= {"archive.info", "archive.info.copy"}


def _delete_stanza(repository: Repository) -> None:
    """pgBackRest insists on a `stop` before, and on `--force` while the server runs."""
    repository.call("stop")
    try:
        repository.call("stanza-delete", "--force")
    finally:
        repository.call("start")


def upgrade(repository: Repository) -> None:
    """Let the repository accept a primary that was loaded from a dump.  Raises Failure."""
    repository.require_own()
    repository.call("stanza-upgrade")


def _require_same_history(repository: Repository) -> None:
    """Databases restored from one backup share their identifier, and use the same timeline numbers."""
    for name, archived in inventory(repository)["histories"].items():
        if read_text(str(repository.server.data / "pg_wal" / name)) != archived["text"]:
            raise Failure(
                "the repository has a timeline that this database never had. Choose another repository"
            )


def _push_histories(repository: Repository) -> None:
    """Archive the timelines that began while the repository was not in use, or could not be reached."""
    archive = repository.info()["archive"][-1]
    folder = f"archive/{repository.server.id}/{archive['id']}"
    archived = repository.call("repo-ls", "--filter=history$", folder).split()
    for history in sorted(repository.server.data.glob("pg_wal/*.history")):
        if history.name not in archived:
            repository.push(history)


def owner(info: Any) -> str:
    """The cluster that made the backups; empty if none of them names it."""
    for backup in reversed(info["backup"]):
        if cluster := backup.get("annotation", {}).get("cluster"):
            return str(cluster)
    return ""


def backup_type(info: Any, now: float) -> str:
    """A full backup once a week, and otherwise the changes since the last backup."""
    for backup in info["backup"]:
        if backup["type"] == "full" and now - backup["timestamp"]["start"] < _WEEK:
            return "incr"
    return "full"


def is_due(repository: Repository, now: datetime) -> bool:
    """Whether the primary runs here, and has had no backup since last night.  Raises Failure."""
    server = repository.server
    if not (server.data / "postmaster.pid").exists() or server.query("select pg_is_in_recovery()") != "f":
        return False
    repository.require_own()
    ends = [backup["timestamp"]["stop"] for backup in repository.info()["backup"]]
    return nights.is_due(max(ends, default=0), now)


def back_up(repository: Repository, full: bool = False) -> None:
    """Back up the primary that runs here.  Raises Failure."""
    info = repository.info()
    if not info["archive"]:
        raise Failure(f"{repository.option('repo1-path=')} has no repository. Is its file system mounted?")
    repository.require_own()
    if not repository.successor() and owner(info) not in ("", repository.option("annotation=cluster=")):
        raise Failure(
            f"the cluster {owner(info)} writes its backups to the same repository. Choose another repository"
        )
    _push_histories(repository)
    kind = "full" if full else backup_type(info, time.time())
    repository.call("backup", f"--type={kind}")


def finish(repository: Repository) -> dict[str, str]:
    """Archive the WAL that the stopped server has left.  Returns its control data; none without data."""
    repository.require_own()
    server = repository.server
    if not (server.data / "global/pg_control").exists() or Path(f"{server.data}.unfinished").exists():
        return {}
    for mark in sorted(server.data.glob("pg_wal/archive_status/*.ready")):
        file = server.data / "pg_wal" / mark.stem
        if file.exists():
            repository.push(file)
    return server.control_data()

"""The backups of a database: in a folder that all nodes have, or in a bucket of S3.

pgBackRest makes them: pgbackrest.org/configuration.html, pgbackrest.org/command.html.
"""

import json
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from ..backups.places import Access
from ..errors import ClusterError, Problem
from ..look import Question
from ..result import Result
from ..spec.database import Database
from ..templates import program, render, text
from .files import MOST_WAL
from .settings import ARCHIVER

# pgBackRest's status of a repository that it cannot read.
_UNREADABLE = 99


@dataclass(frozen=True, kw_only=True)
class Backup:
    """A backup.

    label     its name in the repository
    time      when it was complete, in ISO 8601: the first moment that can be restored from it
    full      whether it has everything, not only what changed since the previous one
    size      bytes of the database
    stored    bytes that it added to the repository
    timeline  the history that it belongs to, and its `start` and `end` in the WAL: see timelines.py
    """

    label: str
    time: str
    full: bool
    size: int
    stored: int
    timeline: int
    end: int
    start: int = 0


@dataclass(frozen=True, kw_only=True)
class Repository:
    """What a repository has of one database; nothing, if it has never been used.

    system   the identifier of that database
    version  the major version of PostgreSQL
    owner    the id of the cluster that writes to it; empty if no backup names one
    locale   the option of that database
    """

    system: str = ""
    version: int = 0
    backups: tuple[Backup, ...] = ()
    owner: str = ""
    locale: str = ""


@dataclass(frozen=True, kw_only=True)
class BackupCheck:
    """A restore into a scratch folder that has succeeded.

    node       where it ran
    label      the backup that it started from
    time       the last commit that it replayed, or else the end of that backup, in ISO 8601
    databases  the databases whose tables and indexes were verified, and their `size` in bytes
    """

    node: str
    label: str
    time: str
    databases: tuple[str, ...]
    size: int


def bucket_problems(database: Database) -> list[Problem]:
    """Debian's pgBackRest refuses a bucket with a dot in its name, with any style of URI: error 032."""
    bucket = database.backup.removeprefix("s3://").partition("?")[0].partition("/")[0]
    if "." not in bucket:
        return []
    text = f"PostgreSQL's backups cannot use the bucket {bucket}. Create one without a dot in its name"
    return [Problem(database.id, "to", text)]


def files(
    database: Database, access: Access, owner: str, wal: int = MOST_WAL, days: int = 0
) -> dict[str, tuple[str, int]]:
    """The text and mode of each file that a node needs for backups, by its path."""
    if not database.backup:
        return {}
    folder = f"/etc/postgresql/{database.version}/{database.id}"
    unit = "/etc/systemd/system/sirikata-postgresql-backup@"
    return {
        f"{folder}/pgbackrest.conf": (configuration(database, access, owner, wal, days), 0o600),
        ARCHIVER: (program("postgresql/archive"), 0o755),
        f"{unit}.service": (text("postgresql/backup.service"), 0o644),
        f"{unit}.timer": (text("postgresql/backup.timer"), 0o644),
    }


def configuration(database: Database, access: Access, owner: str, wal: int = MOST_WAL, days: int = 0) -> str:
    """pgBackRest's configuration.  `owner`: the cluster's id.  `days`: the key `keep`, or 0."""
    place, _, query = database.backup.partition("?")
    options = dict(each.split("=", 1) for each in query.split("&") if each)
    bucket, slash, folder = place.removeprefix("s3://").partition("/")
    return render(
        "postgresql/pgbackrest.conf.j2",
        id=database.id,
        version=database.version,
        port=database.port,
        path=f"{slash}{folder}/{database.id}",
        bucket=bucket,
        region=options.get("region", "us-east-1"),
        endpoint=options.get("endpoint", ""),
        key=access.key,
        passphrase=access.passphrase,
        ca_file=access.ca_file,
        owner=owner,
        locale=database.locale,
        wal=wal,
        days=days,
    )


def question(script: str) -> Question[Repository]:
    """What the repository has of a database, as that script prints it: templates/postgresql/backups.sh."""
    return Question(script, _repository)


def _repository(done: Result) -> Repository:
    try:
        [stanza] = json.loads(done.out)
        return parse(stanza)
    except (KeyError, ValueError) as error:
        raise ClusterError(f"the list of backups cannot be read: {done.out.strip()!r}") from error


def parse(stanza: Any) -> Repository:
    """The repository that `pgbackrest info` describes.  Raises ClusterError if pgBackRest cannot read it."""
    for place in stanza.get("repo", ()):
        if place["status"]["code"] == _UNREADABLE:
            raise ClusterError(place["status"]["message"].partition("\n")[0])
    if not stanza["db"]:
        return Repository()
    annotations: dict[str, str] = {}
    for backup in stanza["backup"]:
        annotations |= backup.get("annotation", {})
    return Repository(
        system=str(stanza["db"][-1]["system-id"]),
        version=int(stanza["db"][-1]["version"]),
        backups=tuple(_backup(backup) for backup in stanza["backup"] if not backup["error"]),
        owner=annotations.get("cluster", ""),
        locale=annotations.get("locale", ""),
    )


def _backup(backup: Any) -> Backup:
    return Backup(
        label=backup["label"],
        time=datetime.fromtimestamp(backup["timestamp"]["stop"], UTC).isoformat(sep=" "),
        full=backup["type"] == "full",
        size=backup["info"]["size"],
        stored=backup["info"]["repository"]["delta"],
        timeline=int(backup["archive"]["stop"][:8], 16),
        start=position(backup["lsn"]["start"]),
        end=position(backup["lsn"]["stop"]),
    )


def position(written: str) -> int:
    """A position in PostgreSQL's log, as PostgreSQL writes it: 16/B374D848."""
    high, low = written.split("/")
    return (int(high, 16) << 32) + int(low, 16)

"""The backups of a whole cluster (Backup), and the restore from which a cluster comes (Restore)."""

from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from ..errors import Problem, named
from .database import BACKUP_PLACE
from .options import declared, option, value_problems
from .proxy import SECRET_NAME


@dataclass(frozen=True, kw_only=True)
class Backup:
    """The key `backup` of a cluster file.  Without `to`, only entries with their own place have backups."""

    to: str = option(
        "",
        "the backup repository: a folder that is mounted on all nodes, or s3://BUCKET/FOLDER",
        **BACKUP_PLACE,
    )
    key: str = option(
        "",
        "the secret that encrypts the backups",
        unset="none, and secrets are left out",
        pattern=SECRET_NAME,
        expected="the name of a secret, such as BACKUP_KEY",
    )
    ca: str = option(
        "",
        "the secret with the certificate that verifies a private S3 server",
        pattern=SECRET_NAME,
        expected="the name of a secret, such as S3_CA",
    )


BACKUP_OPTIONS: Final = tuple(declared(Backup))


@dataclass(frozen=True, kw_only=True)
class Restore:
    """The progress of `up --restore`.

    time       the moment to restore, in ISO 8601; empty: the last one
    sources    the name and the place of each repository that has yet to be restored
    read_only  the places of a cluster with another name, to which this one never writes
    """

    time: str = ""
    sources: tuple[tuple[str, str], ...] = ()
    read_only: tuple[str, ...] = ()

    @property
    def moment(self) -> datetime | None:
        return datetime.fromisoformat(self.time) if self.time else None


@dataclass(frozen=True, kw_only=True)
class RestoreRequest:
    """`up --restore`.  `time` is in ISO 8601, or empty; `may_lack`: entries without backups start empty."""

    time: str = ""
    may_lack: bool = False


def problems(backup: Backup) -> list[Problem]:
    found = []
    for problem in value_problems(backup, BACKUP_OPTIONS):
        # The user may have written the key itself.
        is_secret = problem.field != "to"
        found.append(replace(problem, text=problem.text.partition(", got ")[0]) if is_secret else problem)
    if backup != Backup() and not backup.to:
        found.append(
            Problem("", "to", f"it needs a repository: add {named('to')}, such as s3://BUCKET/FOLDER")
        )
    if backup.ca and backup.to.startswith("/"):
        found.append(Problem("", "ca", f"{named('ca')} applies only to S3: leave it out"))
    return [Problem("", f"backup/{problem.field}", f"backup: {problem.text}") for problem in found]

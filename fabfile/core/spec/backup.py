"""The backups of a whole cluster (Backup), and the restore from which a cluster comes (Restore)."""

from dataclasses import dataclass
from datetime import datetime
from typing import Final

from ..errors import Problem, named
from . import amounts
from .database import BACKUP_PLACE
from .options import declared, option, value_problems
from .proxy import SECRET_NAME

# As `key`: the user wants backups that are not encrypted.
NO_KEY: Final = "none"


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
        "the secret that encrypts the backups; a new bucket needs one, or the word none",
        unset="none, and secrets are left out",
        pattern=SECRET_NAME,
        expected="the name of a secret, such as BACKUP_KEY",
        secret=True,
    )
    ca: str = option(
        "",
        "the secret with the certificate that verifies a private S3 server",
        pattern=SECRET_NAME,
        expected="the name of a secret, such as S3_CA",
        secret=True,
    )
    access_key: str = option(
        "",
        "the variable with the id of the access key for S3",
        unset="AWS_ACCESS_KEY_ID",
        pattern=SECRET_NAME,
        expected="the name of a variable, such as BACKUP_ACCESS_KEY",
        secret=True,
    )
    secret_key: str = option(
        "",
        "the variable with the secret of that access key",
        unset="AWS_SECRET_ACCESS_KEY",
        pattern=SECRET_NAME,
        expected="the name of a variable, such as BACKUP_SECRET_KEY",
        secret=True,
    )
    every: str = option(
        "",
        "the time between two backups of a volume, a data folder or a Redis",
        unset="24h, and 1h for Redis",
        pattern=r"(1|2|3|4|6|8|12|24)h",
        convert=amounts.as_hours,
        expected="one of 1h, 2h, 3h, 4h, 6h, 8h, 12h and 24h",
    )
    keep: str = option(
        "",
        "the time for which every backup is kept",
        unset="a week or less, and some backups for five weeks",
        pattern=r"[1-9][0-9]{0,3}d",
        convert=amounts.as_days,
        expected="a number of days, such as 30d",
    )

    @property
    def hours(self) -> int:
        """The hours between two backups; 0: each kind of state has its own default."""
        return int(self.every.removesuffix("h") or 0)

    @property
    def days(self) -> int:
        """The days for which backups are kept; 0: each kind of state has its own default."""
        return int(self.keep.removesuffix("d") or 0)

    @property
    def key_variables(self) -> dict[str, str]:
        """The variables with the access key for all buckets, by field; empty if the file names none."""
        return {"access_key": self.access_key, "secret_key": self.secret_key} if self.access_key else {}


BACKUP_OPTIONS: Final = tuple(declared(Backup))


@dataclass(frozen=True, kw_only=True)
class Restore:
    """The progress of `up --restore`.

    time       the moment to restore, in ISO 8601; empty: the last one
    sources    the name and the place of each repository that has yet to be restored
    read_only  the places of a cluster with another name, to which this one never writes
    drill      whether `up --drill` has made it
    isolated   whether that drill has lost its outbound access
    held_jobs  the ids of the jobs and workers of such a copy that stay stopped until the user starts them
    holds_heartbeat  the same for its heartbeat, which would hide an outage of the original
    root_services  the ids of the services that the original ran as root, although they name no user
    """

    time: str = ""
    sources: tuple[tuple[str, str], ...] = ()
    read_only: tuple[str, ...] = ()
    drill: bool = False
    isolated: bool = False
    held_jobs: tuple[str, ...] = ()
    holds_heartbeat: bool = False
    root_services: tuple[str, ...] = ()

    @property
    def moment(self) -> datetime | None:
        return datetime.fromisoformat(self.time) if self.time else None


@dataclass(frozen=True, kw_only=True)
class RestoreRequest:
    """`up --restore`.

    time      in ISO 8601, or empty
    may_lack  entries without backups start empty
    drill     it only reads the backups, whatever its name, and its services get no outbound access
    """

    time: str = ""
    may_lack: bool = False
    drill: bool = False


def problems(backup: Backup) -> list[Problem]:
    found = value_problems(backup, BACKUP_OPTIONS)
    if (backup.key or backup.ca or backup.every or backup.keep) and not backup.to:
        found.append(
            Problem("", "to", f"it needs a repository: add {named('to')}, such as s3://BUCKET/FOLDER")
        )
    if backup.ca and backup.to.startswith("/"):
        found.append(Problem("", "ca", f"{named('ca')} applies only to S3: leave it out"))
    if bool(backup.access_key) != bool(backup.secret_key):
        text = f"an access key has two parts: name both {named('access_key')} and {named('secret_key')}"
        found.append(Problem("", "access_key" if backup.access_key else "secret_key", text))
    return [located(problem.field, problem.text) for problem in found]


def located(field: str, text: str) -> Problem:
    """The problem of a field of Backup, which a file can give its line."""
    return Problem("", f"backup/{field.replace('_', '-')}", f"backup: {text}")

"""The backups of the data folders of services.  node/backups/folders.py makes them."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from ...node.shared import backups
from ...node.shared.backups import USUAL_PAUSE, Record, Repository
from ...node.shared.contract import BACKUP_OVERDUE
from ..look import Question, json_reader
from ..services.data import Folder, folder_of, folders
from ..spec.cluster import ClusterSpec
from ..spec.node import node_name
from ..spec.service import Service
from .places import Entry
from .times import age_text, iso_time

# The start of the names of their repositories.
PREFIX: Final = "data."


@dataclass(frozen=True)
class DataFolder:
    """A folder, and the services that have it as their `data`, in the order of their ids."""

    folder: Folder
    services: Sequence[Service]

    @property
    def subject(self) -> str:
        return self.services[0].id

    @property
    def repository(self) -> str:
        return f"{PREFIX}{self.subject}"

    @property
    def node(self) -> str:
        return node_name(self.folder.index)

    @property
    def pause(self) -> int:
        """The most seconds for which a backup pauses the services: the shortest limit that one states."""
        stated = [service.backup_pause for service in self.services if service.backup_pause]
        return min(stated, default=USUAL_PAUSE)

    def entry(self, place: str) -> Entry:
        return Entry(subject=self.subject, repository=self.repository, place=place, created=True)


@dataclass(frozen=True, kw_only=True)
class DataView:
    """The backups of a data folder.

    backed_up   when the last backup began, in ISO 8601; empty if there is none, or its node does not answer
    pause       the seconds for which that backup has paused the service
    consistent  whether that backup has all files as they were at one moment; None without a backup
    """

    service: str
    node: str
    path: str
    backed_up: str = ""
    pause: float = 0
    consistent: bool | None = None


# The records of a machine, by the names of their repositories.
RECORDS: Final = Question(
    f"cat {backups.HOME}/{backups.RECORDS} 2>/dev/null || echo {{}}",
    json_reader(dict[str, Record], "the data folders"),
)


def of(services: Iterable[Service]) -> list[DataFolder]:
    """The folders of those services.  A folder comes before those inside it."""
    by_id = sorted(services, key=lambda service: service.id)
    return [
        DataFolder(folder, [service for service in by_id if folder_of(service) == folder])
        for folder in folders(by_id)
    ]


def backed_up(spec: ClusterSpec) -> list[DataFolder]:
    """The folders of which a cluster makes backups."""
    return of(spec.services) if spec.writable(spec.backup.to) else []


def settings(data: DataFolder, repository: Repository) -> backups.Folder:
    """The entry of a folder in the nodes' settings."""
    return {
        "name": data.repository,
        "folder": str(data.folder),
        "path": data.folder.path,
        "service": data.subject,
        "paused": [service.id for service in data.services],
        "limit": data.pause,
        "has_node_users": not any(service.image for service in data.services),
        "repository": repository,
    }


def record_of(data: DataFolder, records: Mapping[str, Record]) -> Record | None:
    """A record from the time when the service had another folder does not count."""
    record = records.get(data.repository)
    return record if record and record.folder == str(data.folder) else None


def view(data: DataFolder, record: Record | None) -> DataView:
    if record is None or not record.time:
        return DataView(service=data.subject, node=data.node, path=data.folder.path)
    return DataView(
        service=data.subject,
        node=data.node,
        path=data.folder.path,
        backed_up=iso_time(record.time),
        pause=round(record.paused, 2),
        consistent=record.consistent,
    )


def problem(cluster: str, data: DataFolder, record: Record | None, now: float) -> str:
    """What is wrong with the backups of a folder whose node has answered; empty if nothing is."""
    if record is None:
        return f"the data of {data.subject} are not backed up. To repair it: fab up {cluster}"
    backup = f"the last backup of the data of {data.subject}"
    if record.error:
        return f"{backup} has failed: {record.error}"
    if record.time and now - record.time > BACKUP_OVERDUE:
        age = age_text(timedelta(seconds=now - record.time))
        return f"{backup} is {age} old. See on {data.node}: journalctl -u sirikata-backups"
    return ""


def doubt(data: DataFolder, record: Record | None) -> str:
    """Why the last backup may be of no use for a database; empty if it is consistent."""
    if record is None or not record.time or record.consistent:
        return ""
    text = f"files of {data.subject} changed during their last backup, so a database may not start from it"
    return f"{text}. Check what else writes to {data.folder}"

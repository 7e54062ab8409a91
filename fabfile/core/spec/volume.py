"""A folder that all nodes share (Volume), and its checks."""

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from ..errors import Problem, named, shown
from . import amounts, mounts
from .database import BACKUP_PLACE
from .options import declared, option, value_problems
from .service import Service

_LONGEST_PAUSE = 3600  # seconds
_LARGEST_ADVISED = 16  # GiB: docs/design/performance.md has the times


@dataclass(frozen=True, kw_only=True)
class Volume:
    """A folder with a replica on three nodes.

    created  whether the nodes have had it, so that its absence is a loss
    """

    name: str
    backup: str = option(
        "",
        "its backup repository: a folder that is mounted on all nodes, or s3://BUCKET/FOLDER",
        **BACKUP_PLACE,
    )
    disk: str = option(
        "",
        "the size of the replicated disk that has its files, for a database or code",
        unset="plain files, which all nodes share",
        pattern=r"[1-9][0-9]{2,5}M|[1-9][0-9]{0,2}G",
        convert=amounts.as_size,
        expected="a size from 100M to 999G, such as 500M or 5G",
    )
    backup_pause: int = option(
        0,
        "the most seconds for which a backup of its disk may pause the services",
        unset="20",
        convert=amounts.seconds,
    )
    created: bool = False

    @property
    def disk_bytes(self) -> int:
        """The size of its replicated disk; 0 if it has none."""
        if not self.disk:
            return 0
        return int(self.disk[:-1]) << (30 if self.disk.endswith("G") else 20)

    @property
    def disk_details(self) -> tuple[str, ...]:
        """What a plan says about the cost of its disk."""
        if not self.disk:
            return ()
        space = f"its disk takes {self.disk} on each node with a replica"
        if self.disk_bytes <= _LARGEST_ADVISED << 30:
            return (space,)
        return (space, f"a disk of more than {_LARGEST_ADVISED}G can take minutes to fail over and to heal")

    @property
    def subject(self) -> str:
        """Its name in steps and problems, since a service may have the same one."""
        return f"volume {self.name}"

    @property
    def repository(self) -> str:
        """The folder of its backups at their place."""
        return f"volume.{self.name}"


VOLUME_OPTIONS: Final = tuple(declared(Volume))


def problems(volumes: Sequence[Volume]) -> Iterator[Problem]:
    """Every problem of volumes by themselves."""
    for volume in volumes:
        if not re.fullmatch(mounts.VOLUME_NAME, volume.name):
            wanted = "a lower-case letter, then letters, digits, _ and -, at most 31 together"
            yield Problem(volume.subject, "", f"its name must be {wanted}, got {shown(volume.name)}")
        for problem in value_problems(volume, VOLUME_OPTIONS):
            yield replace(problem, subject=volume.subject)
        if volume.backup_pause and not volume.disk:
            text = f"{named('backup_pause')} needs {named('disk')}: add that, or leave it out"
            yield Problem(volume.subject, "backup_pause", text)
        if not 0 <= volume.backup_pause <= _LONGEST_PAUSE:
            text = f"{named('backup_pause')} must be 1 to {_LONGEST_PAUSE} seconds, got {volume.backup_pause}"
            yield Problem(volume.subject, "backup_pause", text)


def users(name: str, services: Sequence[Service]) -> list[Service]:
    """The services that mount a volume."""
    return [
        service for service in services if any(mounts.parse(text).volume == name for text in service.volumes)
    ]


def writers(name: str, services: Sequence[Service]) -> dict[str, Service]:
    """A service for each user who may write to a volume, apart from root."""
    return _writers_by_volume(services).get(name, {})


def _writers_by_volume(services: Sequence[Service]) -> dict[str, dict[str, Service]]:
    by_volume: dict[str, dict[str, Service]] = {}
    for service in services:
        for mount in map(mounts.parse, service.volumes):
            if service.user not in ("", "root", "0") and not mount.is_read_only:
                by_user = by_volume.setdefault(mount.volume, {})
                by_user.setdefault(service.user, service)
    return by_volume


def unknown_problems(services: Sequence[Service], volumes: Sequence[Volume]) -> Iterator[Problem]:
    """The problems of services that name other volumes."""
    names = {volume.name for volume in volumes}
    known = ", ".join(sorted(names)) or "none"
    for service in services:
        for name in dict.fromkeys(mounts.parse(text).volume for text in service.volumes):
            if name not in names and re.fullmatch(mounts.VOLUME_NAME, name):
                text = (
                    f"{named('volumes')} names {shown(name)}, which is not a volume (known:"
                    f" {known}). Declare it at the top of the cluster file, as"
                    f" 'volumes: {{{name}: }}'"
                )
                yield Problem(service.id, "volumes", text)


def owner_problems(services: Sequence[Service]) -> Iterator[Problem]:
    """The problems of volumes to which several users would write."""
    for name, by_user in _writers_by_volume(services).items():
        if len(by_user) > 1:
            who = " and ".join(f"{service.id} as {user}" for user, service in by_user.items())
            text = (
                f"the files of the volume {name} belong to one user, but {who} would write there. Give"
                f" them the same {named('user')}, such as {next(iter(by_user))}, or add :ro"
            )
            yield Problem(list(by_user.values())[-1].id, "volumes", text)


def disk_problems(services: Sequence[Service], volumes: Sequence[Volume]) -> Iterator[Problem]:
    """The problems of services that would need a replicated disk on several nodes."""
    for volume in volumes:
        if not volume.disk:
            continue
        rule = f"the disk {volume.name} is on one node at a time"
        sharing = users(volume.name, services)
        together = _on_same_node(sharing[0], services) if len(sharing) > 1 else set()
        for service in sharing:
            if service.copies:
                yield Problem(service.id, "copies", f"{rule}: remove {named('copies')}")
            elif service is not sharing[0] and service.id not in together:
                remedy = f"To share it with {sharing[0].id}, name that service in {named('beside')}"
                yield Problem(service.id, "volumes", f"{rule}. {remedy}")


def _on_same_node(first: Service, services: Sequence[Service]) -> set[str]:
    """The ids of the services that always run where that one does."""
    singles = {service.id for service in services if not service.copies}
    ties = [singles & {service.id, *service.beside} for service in services if service.id in singles]
    if not first.failover:
        ties.append({service.id for service in services if not service.failover and service.on == first.on})

    ids = {first.id}
    while joining := [tie for tie in ties if tie & ids and tie - ids]:
        ids = ids.union(*joining)
    return ids

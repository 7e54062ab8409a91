"""The data of services: a folder on one node, and what became of it when that node's machine was removed.

Data are on their node, unless a `Removal` says otherwise.  So a node without a machine and without a removal
has lost them, or another home has removed the machine.
"""

import posixpath
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from ..errors import Problem, named
from ..spec import mounts
from ..spec.cluster import ClusterSpec
from ..spec.node import node_name
from ..spec.relations import pin
from ..spec.service import Service


@dataclass(frozen=True, order=True)
class Folder:
    """A folder on the node of that index.  A folder sorts before those inside it."""

    index: int
    path: str

    def __str__(self) -> str:
        return f"{self.path} on {node_name(self.index)}"


@dataclass(frozen=True, kw_only=True)
class Removal:
    """What one removal of one machine did with a folder.  It counts until a machine has the folder again.

    id       the time in UTC, so that later removals sort last
    service  the id of the service that had the folder
    archive  where the folder was saved, as USER@HOST:PATH; empty: the user has let it be deleted
    """

    id: str
    service: str
    folder: Folder
    archive: str = ""

    @property
    def file_name(self) -> str:
        """The name of its archive in any home."""
        return f"data-{self.service}.{self.id}.tar.gz"


@dataclass(frozen=True)
class Removals:
    """The document that lists removals, one for each folder."""

    removals: tuple[Removal, ...] = ()


def removal_id(moment: datetime) -> str:
    """The id of a removal at that time in UTC: `20260131T180000.123456Z`."""
    return f"{moment:%Y%m%dT%H%M%S.%fZ}"


def folder_of(service: Service) -> Folder | None:
    """The folder with the data of a service; None if it has none."""
    if not service.data or not isinstance(service.on, int):
        return None
    return Folder(service.on, posixpath.normpath(service.data))


def folders(services: Iterable[Service]) -> dict[Folder, Service]:
    """The folders of those services in order, each with a service that has it."""
    owners = {}
    for service in services:
        if folder := folder_of(service):
            owners[folder] = service
    return {folder: owners[folder] for folder in sorted(owners)}


def leave_behind(spec: ClusterSpec, removed: Collection[str]) -> ClusterSpec:
    """The specification that remembers the folders of the services with those ids, before they go."""
    leaving = folders(service for service in spec.services if service.id in removed)
    pairs = {*spec.left_folders, *((folder.index, folder.path) for folder in leaving)}
    return replace(spec, left_folders=tuple(sorted(pairs)))


def left_behind(spec: ClusterSpec) -> list[Folder]:
    """The folders of removed services that would go with their machines, since no service saves them."""
    if spec.hosts:  # a released host keeps its files
        return []
    in_use = folders(spec.services)
    remembered = [Folder(index, path) for index, path in spec.left_folders]
    return [folder for folder in remembered if folder not in in_use]


def latest(removals: Iterable[Removal]) -> dict[Folder, Removal]:
    """The last removal of each folder."""
    in_order = sorted(removals, key=lambda removal: removal.id)
    return {removal.folder: removal for removal in in_order}


def _becomes_volume(known: Service, service: Service, folder: Folder) -> bool:
    """Whether a volume has got the files of a folder, or gets them at the next start.

    A program finds the folder at the path of its volume.  A container does so only while it has both keys.
    """
    if service.data:
        return False
    if service.image:
        path = posixpath.normpath(known.data_mount or known.data)
        return any(mounts.parse(text).path == path for text in set(known.volumes) & set(service.volumes))
    paths = [mounts.parse(text).path for text in service.volumes]
    return pin(service) == folder.index and folder.path in paths


def change_problems(spec: ClusterSpec, wanted: Sequence[Service]) -> list[Problem]:
    """The changes of a cluster's services that would leave their data behind, or no longer save them."""
    problems = []
    for service in wanted:
        known = spec.service(service.id)
        folder = folder_of(known) if known else None
        if folder is None or folder_of(service) == folder:
            continue
        if known and _becomes_volume(known, service, folder):
            continue
        field = "data" if service.on == folder.index else "on"
        text = (
            f"{named(field)} cannot change, since its data would stay behind in {folder}, where nothing"
            f" saves them. Copy them: fab cluster.nodes.get {spec.name} {folder.path} FOLDER"
            f" --on={folder.index} --sudo; then remove the service, and add it again: fab service.remove"
            f" {spec.name} {service.id}"
        )
        problems.append(Problem(service.id, field, text))
    return problems

"""What the cluster has told this node about its volumes: fabfile/core/volumes/files.py."""

import json
from typing import TypedDict

from .. import files
from ..backups.settings import Repository
from . import layout

_USUAL_PAUSE = 20  # seconds


class Settings(TypedDict):
    """The volumes of a node.

    holders   the node of each replica
    reserve   the percent of its disk that volumes cannot use
    compares  whether this node compares the replicas; absent until `up` has upgraded the volumes
    disks     the replicated disks, each with its `backup-pause` or 0; absent likewise
    """

    node: str
    holders: list[str]
    reserve: int
    compares: bool
    disks: dict[str, int]
    volumes: dict[str, Repository | None]


def read() -> Settings | None:
    """None on a node without volumes."""
    content = files.read_bytes(layout.SETTINGS)
    settings: Settings | None = json.loads(content) if content else None
    return settings


def pause(volume: str) -> int:
    """The most seconds for which a backup may pause the services of a disk."""
    known = read()
    pauses = known.get("disks", {}) if known else {}
    return pauses.get(volume) or _USUAL_PAUSE

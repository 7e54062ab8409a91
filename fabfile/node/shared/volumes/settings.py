"""What the cluster tells a node about its volumes, in the file layout.SETTINGS."""

from typing import TypedDict

from ..backups import Repository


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

"""What a node says of its volumes."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from ..messages import VolumeState


@dataclass(frozen=True, kw_only=True)
class State:
    """The volumes on a node.  Replicas are named by their numbers.

    files         the checksums of its files, by path
    active        its units that run
    is_cached     whether its mount has a cache, and so allows shared memory
    is_settling   whether it makes the replicas agree on files with unfinished writes
    is_formatted  whether it has a replica; `has_data`: that has ever had a volume
    is_outdated   whether its disk has such an older replica, which counts as none
    connected     the replicas that its mount reaches, if they are a majority
    works         whether it can use the volumes: one of those replicas has all that the others have
    pending       how many files and folders of its replica others lack; `blamed`: which replicas
    free          the bytes that volumes can still use on its disk, of all those of the `disk`
    stalled       the seconds for which healing has made no progress
    split         paths of files in a split brain, below the top of the file system
    weakness      why a power cut can undo changes of its replica
    has_weak_locks  whether a program holds a lock that a returned replica does not know
    comparison    on the node that compares the replicas: `done`, or `due` since one was missing
    disputed      the paths about which that node has found no majority; `comparison_error`: why it has failed
    volumes       those that exist, by name, if its mount works
    still_usable  otherwise those that it can use all the same, since another volume may be the cause
    """

    files: Mapping[str, str] = field(default_factory=dict)
    active: tuple[str, ...] = ()
    is_cached: bool = False
    is_settling: bool = False
    is_formatted: bool = False
    is_outdated: bool = False
    has_data: bool = False
    works: bool = False
    connected: tuple[int, ...] = ()
    pending: int = 0
    blamed: tuple[int, ...] = ()
    disk: int = 0
    free: int = 0
    stalled: float = 0
    split: tuple[str, ...] = ()
    weakness: str = ""
    has_weak_locks: bool = False
    comparison: str = ""
    comparison_error: str = ""
    disputed: tuple[str, ...] = ()
    volumes: Mapping[str, VolumeState] = field(default_factory=dict)
    still_usable: Mapping[str, VolumeState] = field(default_factory=dict)
    problems: tuple[str, ...] = ()

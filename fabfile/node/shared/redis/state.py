"""What a node says of a Redis."""

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True, kw_only=True)
class State:
    """A node's server and Sentinel.  Servers are named by the host names of their replicas.

    files     the checksums of its files, by path
    active    its units that run; `outdated`: `sentinel`, `server` or `monitor`, if it has earlier files
    has_data  whether its disk has data, which was current at the time `synced`
    damaged   whether it has files that its server cannot load, which do not count as data
    recorded  the primary that its Sentinel has on its disk, elected in that `epoch`; empty: it has no record
    role      primary (a majority of Sentinels names it), replica (it is current), syncing or stopped
    eligible  whether Sentinel may promote it; `offset`: its position in the replication
    behind    of a primary: the bytes that each of its replicas has not confirmed
    memory    the bytes that count for its `limit`; `evicts`: whether keys go when it is reached
    sentinels  the hosts whose Sentinels answer
    elected   the primary that a majority of them names; `is_down`: they cannot reach it
    has_relay  whether its replies wait until a replica has their writes
    unsaved   whether the last write to the append-only file, or its last rewrite, has failed
    promoted  seconds since the failover that has made it the primary; None if there was none
    """

    files: Mapping[str, str] = field(default_factory=dict)
    active: tuple[str, ...] = ()
    outdated: tuple[str, ...] = ()
    has_data: bool = False
    damaged: bool = False
    synced: float = 0
    recorded: str = ""
    epoch: int = 0
    current_epoch: int = 0
    sentinels: tuple[str, ...] = ()
    elected: str = ""
    is_down: bool = False
    role: str = "stopped"
    eligible: bool = False
    offset: int = 0
    behind: Mapping[str, int] = field(default_factory=dict)
    memory: int = 0
    limit: int = 0
    evicts: bool = False
    has_relay: bool = False
    unsaved: bool = False
    promoted: float | None = None
    problems: tuple[str, ...] = ()

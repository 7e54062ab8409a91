"""The state of a node's part of a Redis, and the dangers that follow from it.  No side effects."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field

from ..shared.contract import FULL
from ..shared.messages import Danger

# Seconds for which a failover is an incident.
RECENT = 300


@dataclass(frozen=True, kw_only=True)
class State:
    """fabfile/core/redis/state.py describes the fields.

    sentinels  the hosts whose Sentinels answer
    evicts     whether keys go when the memory is full
    has_relay  whether its replies wait until a replica has their writes
    unsaved    whether the last write to the append-only file, or its last rewrite, has failed
    promoted   seconds since the failover that has made it the primary; None if there was none
    """

    has_data: bool = False
    damaged: bool = False
    synced: float = 0
    recorded: str = ""
    epoch: int = 0
    current_epoch: int = 0
    elected: str = ""
    role: str = "stopped"
    eligible: bool = False
    offset: int = 0
    behind: dict[str, int] = field(default_factory=dict)
    memory: int = 0
    limit: int = 0
    outdated: list[str] = field(default_factory=list)
    sentinels: list[str] = field(default_factory=list)
    is_down: bool = False
    evicts: bool = False
    has_relay: bool = False
    unsaved: bool = False
    promoted: float | None = None


def dangers(redis_id: str, node: str, holders: Mapping[str, str], state: State) -> Iterator[Danger]:
    """`holders`: the node of each host."""
    if state.unsaved:
        text = f"{redis_id} cannot save its data on {node}"
        yield Danger("persistence", f"{redis_id} {node}", node, text)
    if state.damaged:
        text = f"{redis_id} cannot load its damaged files on {node}"
        yield Danger("persistence", f"{redis_id} {node}", node, text)
    if not state.elected or state.is_down:
        why = (
            "Sentinel finds no current replica"
            if state.elected
            else f"{node} reaches no majority of Sentinels"
        )
        yield Danger("redis", redis_id, node, f"{redis_id} has no primary: {why}")
    if state.role != "primary":
        return

    for host, holder in holders.items():
        has_server = holder == node or host in state.behind
        if not (has_server and host in state.sentinels):
            part = "Sentinel" if has_server else "replica"
            yield Danger("replica", f"{redis_id} {holder}", node, f"{redis_id} lacks its {part} on {holder}")
    if not state.evicts and state.limit and state.memory >= FULL * state.limit:
        text = f"{redis_id} uses {state.memory >> 20} of its {state.limit >> 20} MiB, and then refuses writes"
        yield Danger("memory", redis_id, node, text)
    if state.promoted is not None and state.promoted < RECENT:
        text = f"{redis_id} has failed over to {node}"
        if not state.has_relay:
            text += ", and may have lost its last writes"
        yield Danger("redis-failover", redis_id, node, text)

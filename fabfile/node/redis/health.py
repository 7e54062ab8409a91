"""The dangers that follow from the state of a node's part of a Redis.  No side effects."""

from collections.abc import Iterator, Mapping

from ..shared.contract import FULL
from ..shared.messages import Danger
from ..shared.redis.state import State

# Seconds for which a failover is an incident.
RECENT = 300


def dangers(
    cluster: str, redis_id: str, node: str, holders: Mapping[str, str], state: State
) -> Iterator[Danger]:
    """`holders`: the node of each host."""
    if state.unsaved:
        text = f"{redis_id} cannot save its data on {node}"
        yield Danger("persistence", f"{redis_id} {node}", node, text)
    if state.damaged:
        text = f"{redis_id} cannot load its damaged files on {node}"
        yield Danger("persistence", f"{redis_id} {node}", node, text)
    if not state.elected:
        text = f"{redis_id} has no primary: {node} reaches no majority of Sentinels"
        yield Danger("redis", redis_id, node, text)
    elif state.is_down:
        lost = holders.get(state.elected, state.elected)
        text = (
            f"{redis_id} has no primary: {lost} does not answer, and no replica has taken over. Bring {lost}"
            f" back, or give up the writes that only it may have: fab cluster.nodes.replace {cluster}"
            f" {lost.removeprefix('node')}"
        )
        yield Danger("redis", redis_id, node, text)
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

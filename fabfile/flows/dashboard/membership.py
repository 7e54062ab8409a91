"""Corosync's membership, laid over a status that may not show it yet.

Pacemaker reports the loss of its coordinator only after an election, and a query of all nodes waits for
those that are silent.
"""

from collections.abc import Iterable
from dataclasses import replace

from ...core.corosync.status import MemberStatus, parse_status
from ...core.look import Question
from ...core.templates import script
from ...effects.feed import Reading
from ..status import Status

QUESTION = Question(script("dashboard/membership.sh"), lambda result: parse_status(result.out))

# Seconds for which an answer counts.  The last one of a dead node still names all members.
_MAX_AGE = 3.0
_JOINED = ("online", "standby", "maintenance")


def decisive(readings: Iterable[Reading[MemberStatus]], now: float) -> MemberStatus | None:
    """The newest view from the partition with quorum, else from the largest; None if no view is recent."""
    best = None
    best_rank = (False, 0, 0.0)
    for reading in readings:
        view = reading.value
        if view is None or not view.members or now - reading.time > _MAX_AGE:
            continue
        rank = (view.quorate, 0 if view.quorate else len(view.members), reading.time)
        if rank > best_rank:
            best = view
            best_rank = rank
    return best


def corrected(status: Status, view: MemberStatus) -> Status:
    """The status in which members that Corosync misses are lost, with the services that they ran."""
    if status.online is None:
        return status
    # Corosync's ids are the indexes plus one: Node.node_id.
    lost = {
        node.name for node in status.nodes if node.member in _JOINED and node.index + 1 not in view.members
    }
    if not lost:
        return status

    services = []
    for service in status.services:
        remaining = [name for name in service.node.split() if name not in lost]
        if remaining:
            serving = tuple(name for name in service.serving if name not in lost)
            services.append(replace(service, node=" ".join(remaining), serving=serving))
        else:
            services.append(replace(service, state="lost") if service.node else service)
    return replace(
        status,
        quorate=view.quorate,
        coordinator=None if status.coordinator in lost else status.coordinator,
        online=status.online - len(lost),
        nodes=[replace(node, member="lost") if node.name in lost else node for node in status.nodes],
        services=services,
    )

"""Nodes in standby: members that count for the quorum and run no services."""

from ...core.errors import ClusterError
from ...core.pacemaker.formation import standby_script
from ...core.pacemaker.status import ClusterStatus
from ...core.pacemaker.views import ServiceView
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.node import Node
from ...effects import changes
from ..facts import pacemaker
from ..session import Session
from . import configuration, member, primaries, quorum, settling


def switch(session: Session, index: int, *, on: bool) -> list[ServiceView]:
    """Put the node of that index into standby, or end its standby; returns the services that it ran."""
    if on:
        return hold(session, session.node(index))
    free(session, session.node(index))
    return []


def hold(session: Session, node: Node, *, roll: str = "") -> list[ServiceView]:
    """Put a node into standby, and wait until it runs no services; returns their new state.

    `roll`: the rolling work that the standby is for, until the node's Pacemaker restarts.  May be interrupted
    and repeated.  Raises ClusterError before any change if an obstacle keeps services from moving; and if
    they have not moved in time.
    """
    status = quorum.require(session)
    ids = status.on(node.name)
    settling.require_free(session, status, ids)
    primaries.require_dispensable(session, node)
    before = status.member(node.name)
    steps = []
    if ids or before is None or not before.standby:
        moves = tuple(f"{service_id} moves, or stops if it cannot run elsewhere" for service_id in ids)
        steps.append(Step(node.name, "go into standby", moves))
    changes.begin(*steps)

    services = [service for service in session.spec.services if service.id in ids]
    seconds = settling.seconds_for(services)

    def show_progress(now: ClusterStatus) -> bool:
        session.report.node(node.name, f"{len(now.on(node.name))} of {len(ids)} services remain")
        return False

    primaries.vacate(session, node)
    with session.report.step(f"move the services of {node.name}"):
        member.run(session, session.running(), standby_script(node.name, on=True, roll=roll))
        configuration.settle(session, ids, seconds=seconds, watch=show_progress)

    nodes = session.members()
    all_views = pacemaker.service_views(session, nodes, pacemaker.look(session, nodes))
    views = [view for view in all_views if view.id in ids]
    if remaining := [view for view in views if node.name in view.node.split()]:
        step = f"fab cluster.nodes.standby {session.spec.name} {node.index}"
        names = listed([view.id for view in remaining])
        lines = [f"{node.name} still runs {names}, which will move when possible"]
        for view in remaining:
            lines += [f"  {view.id} is {view.state}: {reason}" for reason in view.reasons]
        lines.append(f"To keep waiting: {step}; to end the standby: {step} --off")
        raise ClusterError("\n".join(lines))
    return views


def free(session: Session, node: Node, *, mark: str = "") -> None:
    """End a node's standby, whichever tool has set it; `mark`: the node's new value of ROLL."""
    node_status = quorum.require(session).member(node.name)
    if node_status is None or (not node_status.standby and node_status.roll == mark):
        return
    changes.begin(Step(node.name, "end its standby, so that it runs services again"))
    with session.report.step(f"end the standby of {node.name}"):
        member.run(session, session.running(), standby_script(node.name, on=False, roll=mark))
        configuration.wait_for_services(session, seconds=settling.seconds_for(session.spec.services))

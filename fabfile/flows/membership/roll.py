"""Rolling work: each node in turn moves its services away, is restarted or upgraded, and returns."""

import time
from collections.abc import Callable

from ...core.corosync.config import outdated
from ...core.errors import ClusterError, NodeFailures
from ...core.pacemaker.formation import mark_script
from ...core.pacemaker.rolling import Work, begun, finished, held_for, order
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.node import Node
from ...effects import changes
from ..corosync import distribute, form
from ..facts import pacemaker
from ..facts.corosync import known_statuses
from ..machines import databases
from ..nodes import commands, updates
from ..pacemaker import member, quorum, settling, standby
from ..session import Session

# Receives the name of a node and lines of its output.
Hear = Callable[[str, str], None]


def roll(session: Session, work: Work, *, on: int | None = None, hear: Hear | None = None) -> list[str]:
    """Do that work on one node after the other, or on one node.  Returns their names, in this order.

    Each node is in standby meanwhile.  The work stops at the first node that fails or does not come back; the
    same command resumes there.  Raises ClusterError without quorum, or if the others would lose it.
    """
    chosen, found = commands.choose(session, on), quorum.require(session)
    if chosen.absent:
        raise ClusterError("\n".join(map(str, chosen.absent.values())))
    before = finished(found, work, time.time()) if on is None else set()
    if before:
        session.report.note(f"{listed(sorted(before))}: already done by the interrupted command")
    nodes = order([node for node in chosen.nodes if node.name not in before], found, work)
    for node in nodes[:1]:
        _require_quorum(session, node)
        settling.require_leave(session, node)
    deed = f"move its services away, {work.title}, end its standby"
    changes.begin(*(Step(node.name, deed) for node in nodes))
    if work.kind == "upgrade":
        try:
            with session.report.step("check for updates"):
                available = session.remote.fan_out(
                    nodes, "check for updates", lambda node: updates.available(session, node)
                )
        except NodeFailures as failures:
            failures.exit_code = 1  # no other node has been changed either
            raise
        nodes = [node for node in nodes if available[node.name] or begun(node, found, work)]
    alone = "" if on is None else f" --on={on}"
    for node in nodes:
        _do(session, node, work, hear, f"fab cluster.roll {session.spec.name} {work.option}{alone}")
    member.run(session, session.running(), mark_script([node.name for node in chosen.nodes], ""))
    return [node.name for node in nodes]


def restart_outdated_corosync(session: Session) -> list[str]:
    """Restart members whose corosync started with a tie-breaking rule that corosync.conf no longer has.

    Returns the changes.  If the nodes cannot leave the cluster now, that is a warning.
    """
    text = session.store.text(distribute.CONF)
    members = session.members()
    if text is None or len(members) % 2:
        return []
    running = [node for node in members if node.running]
    found = known_statuses(session, running)
    ties = {name: status.tie_breaker for name, status in found.items() if status.active}
    old = [n for n in running if n.name in ties and outdated(text, tie_breaker=ties[n.name])]
    if not old:
        return []
    names, name = listed([node.name for node in old]), session.spec.name
    try:
        _require_quorum(session, old[0])
        for node in old:
            settling.require_leave(session, node)
    except ClusterError as error:
        session.report.warn(
            f"{error}\nThen restart corosync on {names}, which uses the old tie-breaking rule until then: fab"
            f" cluster.roll {name} --restart"
        )
        return []
    session.report.note(
        f"corosync reads its tie-breaking rule only when it starts: restarting it on {names}, one by one"
    )
    work = Work("restart")
    for node in order(old, quorum.require(session), work):
        _do(session, node, work, None, f"fab up {name}")
    member.run(session, session.running(), mark_script([node.name for node in old], ""))
    return [f"corosync restarted on {names}"]


def _require_quorum(session: Session, node: Node) -> None:
    if problem := quorum.loss(session, node) or databases.loss(session, node):
        raise ClusterError(problem)


def _do(session: Session, node: Node, work: Work, hear: Hear | None, again: str) -> None:
    """Do the work on one node, until it is back, out of standby; `again` is the command that resumes it."""
    _require_quorum(session, node)
    state = quorum.require(session).member(node.name)
    # A node that the user has put into standby stays there.
    kept = state is not None and state.standby and not held_for(state.roll)
    try:
        if state is None or not state.online:
            with session.report.step(f"bring {node.name} back"):
                _return(session, node)
        if not kept:
            standby.hold(session, node, roll=work.mark)
        with session.report.step(f"{node.name}: {work.title}"):
            if work.kind == "run":
                done = commands.run(session, work.command, on=node.index, hear=hear)[node.name]
                if not done.ok:
                    raise ClusterError(f"{node.name}: the command {done.ending}")
            else:
                settling.leave(session, node)
            if work.kind == "reboot":
                updates.restart(session, node)
            if work.kind == "upgrade":
                updates.take(session, node)
            _return(session, node)
    except ClusterError as error:
        free = f"fab cluster.nodes.standby {session.spec.name} {node.index} --off"
        said = f"Stopped at {node.name}. To resume there: {again}; to end its standby: {free}"
        raise ClusterError(f"{error}\n{said}") from error
    mark = work.done(time.time())
    if kept:
        member.run(session, session.running(), mark_script([node.name], mark))
    else:
        standby.free(session, node, mark=mark)
        databases.wait(session)


def _return(session: Session, node: Node) -> None:
    """Return a node that may have left the cluster."""
    form.start(session, [node])
    others = [each for each in session.running() if each.name != node.name]
    found = pacemaker.look(session, others).found if others else None
    online = found.online if found else ()
    form.wait_for_members(session, [*(each for each in others if each.name in online), node])

"""Rolling work: each node in turn moves its services away, is restarted or upgraded, and returns."""

import time
from collections.abc import Callable, Sequence

from ...core.corosync.config import outdated
from ...core.errors import ClusterError, NodeFailures
from ...core.pacemaker.formation import mark_script
from ...core.pacemaker.rolling import Work, begun, finished, held_for, order
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.node import Node
from ...effects import changes
from .. import storage
from ..corosync import distribute, form
from ..dns import withdrawal
from ..facts import pacemaker
from ..facts.corosync import known_statuses
from ..nodes import commands, updates
from ..pacemaker import member, quorum, settling, standby
from ..session import Session

# Receives the name of a node and lines of its output.
Hear = Callable[[str, str], None]


def roll(session: Session, work: Work, *, on: int | None = None, hear: Hear | None = None) -> list[str]:
    """Do that work on one node after the other, or on one node.  Returns their names, in this order.

    Each node is in standby meanwhile.  The work stops at the first node that fails or does not come back; the
    same command resumes there.  An upgrade of all nodes includes the machine of the cluster's own Puppet
    master.  Raises ClusterError without quorum, or if the others would lose it.
    """
    chosen = commands.choose(session, on)
    status = quorum.require(session)
    if chosen.absent:
        raise ClusterError("\n".join(map(str, chosen.absent.values())))
    completed = finished(status, work, time.time()) if on is None else set()
    if completed:
        session.report.note(f"{listed(sorted(completed))}: already done by the interrupted command")
    nodes = order([node for node in chosen.nodes if node.name not in completed], status, work)
    storage.wait(session)
    for node in nodes[:1]:
        _require_quorum(session, node)
        settling.require_leave(session, node)
    # After a colon, so that the timeline leaves the command out.
    title = f"run: {work.command}" if work.kind == "run" else work.title
    action = f"move its services away, {title}, end its standby"
    masters = updates.own_master(session) if work.kind == "upgrade" and on is None else []
    steps = [Step(machine.name, title) for machine in masters]
    steps += [Step(node.name, action) for node in nodes]
    changes.begin(*steps)
    if work.kind == "upgrade":
        outdated_names = _with_updates(session, [*masters, *nodes])
        masters = [machine for machine in masters if machine.name in outdated_names]
        nodes = [node for node in nodes if node.name in outdated_names or begun(node, status, work)]

    # First, since a Puppet server must not be older than its agents.
    for machine in masters:
        with session.report.step(f"{machine.name}: {work.title}"):
            updates.take_on_master(session, machine)
    alone = "" if on is None else f" --on={on}"
    for node in nodes:
        _roll_node(session, node, work, hear, f"fab cluster.roll {session.spec.name} {work.option}{alone}")
    member.run(session, session.running(), mark_script([node.name for node in chosen.nodes], ""))
    if work.kind == "upgrade":
        # The nodes fetch the master's record.
        updates.record(session, updates.own_master(session))
        updates.record(session, session.running())
    for kind in storage.KINDS:
        kind.warn_after_upgrade(session)
    return [machine.name for machine in [*masters, *nodes]]


def _with_updates(session: Session, machines: Sequence[Node]) -> set[str]:
    """The names of the machines that have updates, or whose restart is due."""
    try:
        with session.report.step("check for updates"):
            available = session.remote.fan_out(
                machines, "check for updates", lambda machine: updates.available(session, machine)
            )
    except NodeFailures as failures:
        failures.exit_code = 1  # no other node has been changed either
        raise
    return {name for name, has_updates in available.items() if has_updates}


def restart_outdated_corosync(session: Session) -> list[str]:
    """Restart members whose corosync started with a tie-breaking rule that corosync.conf no longer has.

    Returns the changes.  If the nodes cannot leave the cluster now, that is a shortfall.
    """
    text = session.store.text(distribute.CONF)
    members = session.members()
    if text is None or len(members) % 2:
        return []
    running = [node for node in members if node.running]
    statuses = known_statuses(session, running)
    old = []
    for node in running:
        status = statuses.get(node.name)
        if status and status.active and outdated(text, tie_breaker=status.tie_breaker):
            old.append(node)
    if not old:
        return []
    names = listed([node.name for node in old])
    name = session.spec.name
    try:
        _require_quorum(session, old[0])
        for node in old:
            settling.require_leave(session, node)
    except ClusterError as error:
        session.fall_short(
            f"{error}\nThen restart corosync on {names}, which uses the old tie-breaking rule until then: fab"
            f" cluster.roll {name} --restart"
        )
        return []
    session.report.note(
        f"corosync reads its tie-breaking rule only when it starts: restarting it on {names}, one by one"
    )
    work = Work("restart")
    for node in order(old, quorum.require(session), work):
        _roll_node(session, node, work, None, f"fab up {name}")
    member.run(session, session.running(), mark_script([node.name for node in old], ""))
    return [f"corosync restarted on {names}"]


def _require_quorum(session: Session, node: Node) -> None:
    if problem := quorum.loss(session, node) or storage.loss(session, node, keeps_disk=True):
        raise ClusterError(problem)


def _roll_node(session: Session, node: Node, work: Work, hear: Hear | None, again: str) -> None:
    """Do the work on one node, until it is back, out of standby; `again` is the command that resumes it."""
    _require_quorum(session, node)
    state = quorum.require(session).member(node.name)
    # A node that the user has put into standby stays there.
    held_by_user = state is not None and state.standby and not held_for(state.roll)
    try:
        if state is None or not state.online:
            with session.report.step(f"bring {node.name} back"):
                _rejoin(session, node)
        withdrawal.begin(session, node)
        if not held_by_user:
            standby.hold(session, node, roll=work.mark)
        storage.hand_over(session, node)
        with session.report.step(f"{node.name}: {work.title}"):
            _do_work(session, node, work, hear)
            _rejoin(session, node)
        # Its copies need the volumes.
        storage.wait(session)
    except ClusterError as error:
        free = f"fab cluster.nodes.standby {session.spec.name} {node.index} --off"
        remedy = f"Stopped at {node.name}. To resume there: {again}; to end its standby: {free}"
        raise ClusterError(f"{error}\n{remedy}") from error
    withdrawal.end(session, [node.name])
    mark = work.done(time.time())
    if held_by_user:
        member.run(session, session.running(), mark_script([node.name], mark))
    else:
        standby.free(session, node, mark=mark)
        for kind in storage.KINDS:
            kind.wait_after_standby(session)


def _do_work(session: Session, node: Node, work: Work, hear: Hear | None) -> None:
    if work.kind == "run":
        chosen = commands.choose(session, node.index)
        result = commands.execute(session, chosen, work.command, hear=hear)[node.name]
        if not result.ok:
            raise ClusterError(f"{node.name}: the command {result.ending}")
    else:
        settling.leave(session, node)
    if work.kind == "reboot":
        updates.restart(session, node)
    if work.kind == "upgrade":
        updates.take(session, node)
    if work.kind in ("restart", "upgrade"):
        for kind in storage.KINDS:
            kind.restart(session, node)


def _rejoin(session: Session, node: Node) -> None:
    """Return a node that may have left the cluster."""
    form.start(session, [node])
    others = [other for other in session.running() if other.name != node.name]
    status = pacemaker.look(session, others).found if others else None
    online = status.online if status else ()
    form.wait_for_members(session, [*(other for other in others if other.name in online), node])

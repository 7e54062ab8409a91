"""A fencing test: a node is fenced for real, and watched until it is back."""

import time
from dataclasses import dataclass
from datetime import UTC, datetime

from ..core.errors import ClusterError, NodeError, UsageError
from ..core.pacemaker.status import latest
from ..core.preview import Step
from ..core.spec.capabilities import may_run
from ..core.spec.node import Node
from ..core.templates import script
from ..effects import changes
from . import status
from .facts import pacemaker
from .fencing import setup
from .pacemaker import member, quorum
from .session import Session

_FENCE_TIMEOUT = 300  # seconds for a device, including its second attempt, unless its agent takes longer
_GONE_TIMEOUT = 60.0  # seconds for the members to notice that the node left
# Prints the uptime of a machine in seconds, from its process 1: a local machine shares its host's boot time.
# ps(1)
AGE_COMMAND = "ps -o etimes= -p 1"


@dataclass(frozen=True, kw_only=True)
class Drill:
    """The result of a fencing test.

    fenced  seconds until its power was proven off
    back    seconds until it was a member again; None: not within the provider's timeout
    """

    node: str
    fenced: float
    back: float | None


def drill(session: Session, index: int, *, force: bool = False) -> Drill:
    """Fence a node and watch it come back.

    Raises UsageError if fencing is off, if quorum or, unless `force`, a service would be lost; ClusterError
    if the node was not fenced, or if the device powered off a different machine.
    """
    node = session.node(index)
    limit = session.provider.boot_timeout
    cluster = _status_after_earlier_test(session, node)
    if problems := _problems(session, node, cluster, force=force):
        raise UsageError(problems)
    others = running_beside(session, node)
    changes.begin(Step(node.name, "power-cycle it and wait until it is a member again"))

    device = setup.provided(session, others).device_of(node.name)
    seconds = max(_FENCE_TIMEOUT, 2 * device.timeout if device else 0)
    started = time.monotonic()
    with session.report.step(f"fence {node.name}"):
        _fence(session, others, node, seconds)
    fenced = time.monotonic() - started

    session.remote.forget(node)
    with session.report.step(f"wait for {node.name}"):
        session.wait_until(lambda: not _online(session, others, node), timeout=_GONE_TIMEOUT)
        joined = session.wait_until(lambda: _online(session, others, node), timeout=limit)
    result = Drill(node=node.name, fenced=fenced, back=time.monotonic() - started if joined else None)
    _require_cut(session, node, started)
    return result


def _status_after_earlier_test(session: Session, node: Node) -> status.Status:
    """The cluster's status, once a node that an interrupted test has just fenced is back."""
    limit = session.provider.boot_timeout
    event = latest(quorum.require(session).fence_events, node.name)
    cluster = status.status(session)
    if event is None or event.by_cluster:
        return cluster
    recent = event.status == "pending" or event.within(limit, datetime.now(UTC))
    back = any(view.index == node.index and view.member == "online" for view in cluster.nodes)
    if back or not recent:
        return cluster

    others = running_beside(session, node)
    with session.report.step(f"wait for {node.name}, which was just fenced"):
        session.wait_until(lambda: _online(session, others, node), timeout=limit)
    return status.status(session)


def _fence(session: Session, others: list[Node], node: Node, seconds: int) -> None:
    """Let one of the other nodes fence a node.  Raises ClusterError with the next step."""
    reboot = script("fencing/reboot.sh", node=node.name, seconds=seconds)
    try:
        member.run(session, others, reboot, seconds=seconds)
    except NodeError as error:
        if error.said:
            check = f"To check the device: fab fencing.status {session.spec.name}"
            raise ClusterError(f"{error.said}. {check}") from error
        raise ClusterError(
            f"{error}, while it was fencing {node.name}. If the power of {error.node} was cut instead,"
            f" the fence device of {node.name} controls the wrong machine. {_remedy(session)}"
        ) from error


def running_beside(session: Session, node: Node) -> list[Node]:
    """The other running nodes, which can fence this node.  Raises ClusterError if there is none."""
    others = [other for other in session.running() if other.index != node.index]
    if not others:
        raise ClusterError(f"no other node of {session.spec.name!r} is running that could fence {node.name}")
    return others


def _require_cut(session: Session, node: Node, started: float) -> None:
    """Raise ClusterError if the node has run since before `started`: another machine was cut.

    Its state in the cluster proves nothing: a node that learns that it was fenced leaves, though it runs.
    """
    try:
        # Looked up again, since its address may have changed.
        running = session.running(session.list_machines())
        machine = next((other for other in running if other.index == node.index), None)
        age = int(session.remote.sudo(machine, AGE_COMMAND).out) if machine else 0
    except ClusterError, ValueError:
        return  # it is not back, or does not respond
    if age > time.monotonic() - started:
        raise ClusterError(
            f"the fence device of {node.name} powered off a different machine: {node.name} has been running"
            f" for {age} s, since before this test. Its services may now run twice. {_remedy(session)}"
        )


def _remedy(session: Session) -> str:
    """The next step if a device powers off the wrong machine."""
    name = session.spec.name
    if session.spec.provider == "adhoc":
        return f"Correct 'fence:' in the definition file, then: fab adhoc.fence {name} --file=FILE up {name}"
    return f"To set the device up again: fab up {name}"


def _problems(session: Session, node: Node, cluster: status.Status, *, force: bool) -> list[str]:
    name = session.spec.name
    if not cluster.fenced:
        return [f"fencing is off in {name!r}. To see why: fab fencing.status {name}"]
    online = [view.index for view in cluster.nodes if view.member == "online"]
    problems = []
    if node.index not in online:
        problems.append(f"{node.name} is not online. To check it: fab cluster.status {name}")
    rest = [index for index in online if index != node.index]
    if 2 * len(rest) <= session.spec.size and session.spec.size > 2:
        problems.append(
            f"without {node.name} the cluster would lose its quorum: {len(rest)} nodes would remain"
        )
    running = {view.id for view in cluster.services if view.node == node.name}
    lost = [
        service.id
        for service in session.spec.services
        if service.id in running and not any(may_run(session.spec, service, index) for index in rest)
    ]
    if lost and not force:
        problems.append(
            f"{', '.join(lost)} cannot run on any other node and would be interrupted. To test anyway: fab"
            f" fencing.test {name} {node.index} --force"
        )
    return problems


def _online(session: Session, others: list[Node], node: Node) -> bool:
    """Whether the other nodes count the node as a member; nodes that cannot tell are queried again."""
    try:
        cluster = pacemaker.look(session, others).found
    except ClusterError:
        return False
    return cluster is not None and node.name in cluster.online

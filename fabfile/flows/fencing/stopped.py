"""Nodes that are known to be off though no device can prove it: confirmed by the user or the provider."""

from collections.abc import Sequence
from dataclasses import replace

from ...core.errors import ClusterError, UsageError
from ...core.preview import Step
from ...core.spec.node import Node, members, node_name
from ...core.templates import script
from ...effects import changes
from ...effects.providers.base import Hypervisor
from ..facts import pacemaker
from ..pacemaker import member
from ..session import Session
from . import setup

SETTLE_TIMEOUT = 60.0  # seconds for the cluster to notice that a node is off, and to fence it


def confirm(session: Session, index: int) -> str:
    """Confirm to the cluster that a node is off.  Returns the node's name.

    Its services then start elsewhere, and run twice if the node is not off.  Raises UsageError for a node
    that is online, and if the cluster is not waiting for the node.
    """
    if index not in session.spec.indexes:
        session.node(index)  # names the existing nodes
    name = node_name(index)
    machines = session.members()
    # If a cloud does not report which machines run, the machines themselves are queried.
    asked = [replace(node, state="running") if node.state == "unknown" else node for node in machines]
    look = pacemaker.look(session, asked)
    status = look.found
    if status is None:
        raise ClusterError("\n".join(look.problems) or session.none_runs())
    if name in status.online:
        raise UsageError(f"{name} is online: only a node whose power is off can be confirmed")
    # Without fencing, the second of two nodes waits for this: node/quorum/monitor.py.
    is_awaited = session.spec.size == 2 and not status.fencing and index == min(session.spec.indexes)
    if name not in status.unclean and not is_awaited:
        raise UsageError(
            f"the cluster is not waiting for {name} to be fenced: no confirmation is needed. To check it: fab"
            f" cluster.status {session.spec.name}"
        )
    machine = next((node for node in machines if node.index == index), None)
    if machine is not None and machine.running and isinstance(session.provider, Hypervisor):
        raise UsageError(
            f"{name} is not off: its machine is running. Switch it off first: fab cluster.nodes.power-off"
            f" {session.spec.name} {index}"
        )
    changes.begin(Step(name, "count as off, as confirmed by the user"))
    others = [node for node in asked if node.running and node.index != index]
    member.run(session, others, script("fencing/confirm.sh", node=name))
    return name


def settle(session: Session, machines: Sequence[Node]) -> None:
    """Before nodes boot, make sure that what fences them is there, and has finished with those that are off.

    Otherwise it would power off a booting node.  With quorum the command waits for fencing; without quorum
    the provider confirms the nodes that it has switched off.
    """
    setup.start_service(session, machines)
    nodes = members(machines)
    running = [node for node in nodes if node.running]
    if not running or len(running) == session.spec.size or not isinstance(session.provider, Hypervisor):
        return
    states = {node.name: node.state for node in nodes}
    gone = ("stopped", "terminated", "broken")
    off = {name for name in session.spec.node_names if states.get(name, "terminated") in gone}

    def settled() -> bool:
        """Whether the cluster is waiting to fence none of the nodes that are off."""
        status = pacemaker.look(session, running).found
        if status is None or not status.fenced:
            return True
        if status.quorate:
            return off.isdisjoint((*status.online, *status.unclean))
        for name in off.intersection(status.unclean):
            member.run(session, running, script("fencing/confirm.sh", node=name))
        return True

    with session.report.step(f"wait for the fencing of {', '.join(sorted(off))}"):
        session.wait_until(settled, timeout=SETTLE_TIMEOUT)

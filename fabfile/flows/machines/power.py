"""The power of a node."""

from collections.abc import Callable
from dataclasses import replace

from ...core.corosync.status import lack
from ...core.errors import UsageError
from ...core.preview import Step
from ...core.spec.node import Node
from ...effects import changes
from ...effects.providers.base import Hypervisor
from ..fencing import stopped
from ..session import Session
from . import contact

_OFF = "cut the power"
_ON = "restore the power"


def off(session: Session, index: int) -> Node:
    """Cut the power of a node; warn if the cluster loses its quorum.  Returns its new state."""
    before = _running(session)
    cut = _hypervisor(session).power_off
    node = _switch(session, index, cut, _OFF)
    spec = session.spec
    running = _running(session)
    problem = lack(spec, running, before, device=True if spec.quorum_device else None)
    if running and problem:
        session.report.warn(
            f"{spec.name!r} has no quorum left, and runs no services: {problem}. To switch this node on"
            f" again: fab cluster.nodes.power-on {spec.name} {index}"
        )
    return node


def _running(session: Session) -> list[int]:
    return [node.index for node in session.members() if node.running]


def on(session: Session, index: int) -> Node:
    """Restore the power of a node, and wait until it responds.  Returns its new state."""
    restore = _hypervisor(session).power_on

    def switch(node: Node) -> None:
        stopped.settle(session, session.machines())
        restore(node)

    return _switch(session, index, switch, _ON)


def reboot(session: Session, index: int) -> Node:
    """Cut the power of a node, restore it, and wait until the node responds.  Returns its new state."""

    def cycle(node: Node) -> None:
        # Otherwise the cluster misses the node while it boots, and cuts its power again.
        session.provider.reboot(node, lambda: stopped.settle(session, session.list_machines()))

    return _switch(session, index, cycle, "cut the power and restore it")


def _hypervisor(session: Session) -> Hypervisor:
    """The provider's power switch.  Raises UsageError for the user's own hosts."""
    if isinstance(session.provider, Hypervisor):
        return session.provider
    raise UsageError(
        f"{session.spec.name!r} consists of your own hosts, whose power this tool cannot switch: use"
        " their own power switches. To restart a host immediately, like a power cut: fab"
        f" cluster.nodes.reboot {session.spec.name} INDEX"
    )


def _switch(session: Session, index: int, act: Callable[[Node], None], action: str) -> Node:
    node = session.node(index)
    if action == _OFF:
        off = replace(node, state="stopped")
        changes.leave(
            session.spec.name, [off if other.id == node.id else other for other in session.machines()]
        )
    else:
        changes.leave(session.spec.name, None)  # a dry run cannot look at a machine that it has not booted
    needless = _ON if node.running else _OFF
    if action != needless:
        changes.announce(Step(node.name, action))
    changes.begin()

    session.remote.forget(node)
    with session.changing_machines():
        act(node)
    switched = session.node(index)
    # A machine that was never contacted, or whose key is missing here, does not accept our login yet.
    if switched.running and switched.id in session.store.state().keyed and not session.key_problem():
        with session.report.step(f"wait for {switched.name}"):
            contact.reach(session, switched, session.provider.boot_timeout)
    return switched

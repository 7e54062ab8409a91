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


def off(session: Session, index: int) -> Node:
    """Cut the power of a node; warn if the cluster loses its quorum.  Returns its new state."""
    before, cut = _running(session), _hypervisor(session).power_off
    node = _switch(session, index, cut, "cut the power")
    spec, running = session.spec, _running(session)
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

    return _switch(session, index, switch, "restore the power")


def reboot(session: Session, index: int) -> Node:
    """Cut the power of a node, restore it, and wait until the node responds.  Returns its new state."""

    def cycle(node: Node) -> None:
        # Otherwise the cluster misses the node while it boots, and cuts its power again.
        session.provider.reboot(node, lambda: stopped.settle(session, session.clear_cache().machines()))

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


def _switch(session: Session, index: int, act: Callable[[Node], None], deed: str) -> Node:
    node = session.node(index)
    done = deed == ("restore the power" if node.running else "cut the power")
    # What a dry run leaves: one that is switched on cannot be looked at.
    left = [replace(each, state="stopped") if each.id == node.id else each for each in session.machines()]
    changes.leave(session.spec.name, left if deed == "cut the power" else None)
    changes.begin(*([] if done else [Step(node.name, deed)]))
    session.remote.forget(node)
    act(node)
    now = session.clear_cache().node(index)
    # A machine that was never contacted, or whose key is missing here, does not accept our login yet.
    if now.running and now.id in session.store.state().keyed and not session.key_problem():
        with session.report.step(f"wait for {now.name}"):
            contact.reach(session, now, session.provider.boot_timeout)
    return now

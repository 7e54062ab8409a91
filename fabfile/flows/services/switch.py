"""Switch a running service to other settings or another release; its copies one node at a time."""

import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import TypeVar

from ...core.errors import ClusterError, NodeError
from ...core.look import Question
from ...core.pacemaker.cib import agent_parameters
from ...core.pacemaker.constraints import ready_attribute
from ...core.pacemaker.formation import forget_script
from ...core.pacemaker.reasons import ENDED
from ...core.pacemaker.status import STATUS_COMMAND
from ...core.services import change, rolling
from ...core.services.rolling import Activity, Parameters
from ...core.spec.service import Service
from ...effects.waiting import wait_until
from ..facts import pacemaker
from ..pacemaker import addresses, configuration, member, settling
from ..session import Session
from . import running

T = TypeVar("T")

_POLL = 0.1  # seconds
_LONGEST_POLL = 0.2
# Seconds for the cluster to fence a lost node and to elect a coordinator, or to move an address.
_RECOVERY_TIMEOUT = 90
_ATTEMPTS = 3
_XML = Question(f"{STATUS_COMMAND} --include=operations", lambda result: result.out)


class DidNotStayUp(ClusterError):
    """The service has failed with its new settings; `node`: where, or empty if it did not start anywhere."""

    def __init__(self, node: str, reason: str) -> None:
        super().__init__(reason)
        self.node = node


def switch_and_watch(session: Session, target: Service) -> None:
    """Switch to the target, and wait until each copy is ready and stays up.

    Raises DidNotStayUp at the first failure, which leaves the remaining copies as they are.
    """
    began = read_activity(session, target)
    saved = session.spec.service(target.id)
    if saved and _was_begun(session, saved, target, began):
        # Nobody has seen whether those copies have stayed up.
        with session.report.step(f"undo the interrupted change of {target.id}"):
            switch_back(session, saved)
        began = read_activity(session, target)
    if not began.starts:
        began = _end_failing_starts(session, target)
    watch = _Watch(session, target, began)

    def restart(nodes: Sequence[str], before: Activity) -> Activity:
        if not nodes:
            return before
        place = f" on {nodes[0]}" if len(nodes) == 1 else ""
        with session.report.step(f"restart {target.id}{place}"):
            return watch.await_start(nodes, before)

    _restart_copies(session, target, began, restart)
    if watch.unproven:
        with session.report.step(f"watch that {target.id} stays up"):
            watch.await_uptime()


def await_uptime(session: Session, service: Service, before: Activity) -> None:
    """Wait until a service that was just started has stayed up.  Raises DidNotStayUp."""
    now = read_activity(session, service)
    started = [node for node, _ in now.starts.items() - before.starts.items()]
    if started:
        with session.report.step(f"watch that {service.id} stays up"):
            _Watch(session, service, now).await_start(started, before)


def _end_failing_starts(session: Session, service: Service) -> Activity:
    """End the starts of a service that runs nowhere: their failures must not count for its next settings."""
    with session.report.step(f"end the attempts to start {service.id}"):
        pause = partial(change.pause, service_id=service.id)
        _retry_on_lost_member(session, partial(configuration.change, session, pause, seconds=0))
        _abort_and_forget(session, service)
    return read_activity(session, service)


def _abort_and_forget(session: Session, service: Service) -> None:
    """Wait until the cluster has settled, without the starts and the failures of other settings."""
    running.abort_starts(session, [service.id])
    settle = partial(configuration.settle, session, [service.id], seconds=settling.seconds_for([service]))
    status = _retry_on_lost_member(session, settle)
    # Failures of the other release would keep the service off its nodes.
    if any(count.resource == service.id for count in status.fail_counts):
        _retry_on_lost_member(
            session, lambda: member.run(session, session.running(), forget_script([service.id]))
        )
        _retry_on_lost_member(session, settle)


def _was_begun(session: Session, saved: Service, target: Service, now: Activity) -> bool:
    """Whether a node has the target's parameters, although they were never saved."""
    if agent_parameters(saved) == agent_parameters(target):
        return False
    cib = _retry_on_lost_member(session, lambda: pacemaker.cib(session, session.running()))
    return len(rolling.outdated(cib, target, now.status.online)) < len(now.status.online)


def switch_back(session: Session, target: Service) -> None:
    """Switch to settings that are known to work, from any state.  The caller checks the result."""

    def settle(nodes: Sequence[str], before: Activity) -> Activity:
        _abort_and_forget(session, target)
        return read_activity(session, target)

    _restart_copies(session, target, read_activity(session, target), settle)


def _restart_copies(
    session: Session, target: Service, now: Activity, wait: Callable[[Sequence[str], Activity], Activity]
) -> None:
    """Change the parameters.  `wait` gets the nodes on which a start is due, and returns the next state."""
    cib = _retry_on_lost_member(session, lambda: pacemaker.cib(session, session.running()))
    waiting = rolling.outdated(cib, target, now.status.online)
    serving = [node for node in waiting if node in now.starts]
    idle = [node for node in waiting if node not in serving]

    if not (target.copies and now.starts):
        _write_parameters(session, target, {})
        if waiting:
            wait(list(waiting), now)
        return

    # Nodes that serve nothing lose nothing, and those that are offline never start with old parameters.
    waiting = {node: waiting[node] for node in serving}
    if not waiting:
        _write_parameters(session, target, {})
        if idle:
            wait([], now)
    while waiting:
        # The copy with the address is the last, so that a broken release never reaches clients.
        node = min(waiting, key=lambda name: (name == now.holder, name))
        if node == now.holder and len(now.starts) > 1:
            now = _move_address(session, target, node)
        del waiting[node]
        _write_parameters(session, target, waiting)
        now = wait([node], now)


def _write_parameters(session: Session, target: Service, waiting: Parameters) -> None:
    """Give Pacemaker the target's parameters, except on the `waiting` nodes, which keep theirs."""

    def edit(cib: ET.Element) -> None:
        change.put(cib, [target], session.members(), addresses.agent(session))
        rolling.hold_back(cib, target.id, waiting)

    _retry_on_lost_member(session, partial(configuration.change, session, edit, seconds=0))


def _move_address(session: Session, target: Service, node: str) -> Activity:
    """Move the address to another ready copy.  The next monitor of this copy would mark it as ready again."""

    def has_moved() -> Activity | None:
        now = read_activity(session, target)
        return now if now.holder not in ("", node) else None

    unmark = f"attrd_updater --name={ready_attribute(target.id)} --node={node} --delete"
    with session.report.step(f"move the address of {target.id} off {node}"):
        _retry_on_lost_member(session, lambda: member.run(session, session.running(), unmark))
        return wait_until(has_moved, timeout=target.monitor + 10, poll=_POLL) or read_activity(
            session, target
        )


@dataclass
class _Watch:
    """The new processes of a service, each of which has to stay up for its `min_uptime`.

    Each method raises DidNotStayUp for a failure on a restarted node since the switch `began`.

    unproven   when the starts were first seen that have not lasted that long, by node and start
    proven     those that have
    """

    session: Session
    target: Service
    began: Activity
    restarted: set[str] = field(default_factory=set)
    unproven: dict[tuple[str, str], float] = field(default_factory=dict)
    proven: set[tuple[str, str]] = field(default_factory=set)

    def await_start(self, nodes: Sequence[str], before: Activity) -> Activity:
        """Wait until the service has started again on one of those nodes, or all of them are lost.

        The first start also has to stay up, so that a broken release never reaches a second copy.  Later
        ones are watched while the next copy restarts.
        """
        self.restarted.update(nodes)

        def has_started() -> Activity | None:
            now = self._look()
            if not set(nodes).intersection(now.status.online):
                self.session.report.warn(f"{', '.join(nodes)} was lost. It catches up when it is back")
                return now
            starts = [start for start in now.starts.items() - before.starts.items() if start[0] in nodes]
            for start in set(starts) - self.proven:
                self.unproven.setdefault(start, time.monotonic())
            return now if starts and self.proven else None

        seconds = settling.seconds_for([self.target]) + self.target.min_uptime
        now = wait_until(has_started, timeout=seconds, poll=_POLL, longest=_LONGEST_POLL)
        if now is None:
            raise DidNotStayUp("", f"it did not start within {seconds} s")
        return now

    def await_uptime(self) -> None:
        """Wait until all starts have lasted long enough, except those on lost nodes."""

        def is_over() -> bool:
            self._look()
            return not self.unproven

        seconds = self.target.min_uptime + _RECOVERY_TIMEOUT
        if not wait_until(is_over, timeout=seconds, poll=_POLL, longest=_LONGEST_POLL):
            raise DidNotStayUp("", f"it was not seen to stay up within {seconds} s")

    def _look(self) -> Activity:
        now = read_activity(self.session, self.target)
        for failure in now.failures - self.began.failures:
            if failure.node in self.restarted:
                reason = "it exited" if failure.operation == ENDED else failure.reason
                raise DidNotStayUp(failure.node, reason)

        for (node, start), first_seen in list(self.unproven.items()):
            if node not in now.status.online:
                del self.unproven[node, start]
            elif now.starts.get(node) != start:
                raise DidNotStayUp(node, "it exited")
            elif time.monotonic() - first_seen >= self.target.min_uptime:
                self.proven.add((node, start))
                del self.unproven[node, start]
        return now


def read_activity(session: Session, service: Service) -> Activity:
    """Return the starts and failures of a service, as the coordinator sees them now.

    Raises ClusterError if the cluster stays without quorum or coordinator.
    """

    def ask() -> Activity | None:
        views = {}
        for name, xml in session.poll(session.running(), _XML).items():
            try:
                views[name] = rolling.activity(xml, service)
            except ClusterError:
                continue
        # The coordinator knows first.
        return next((view for name, view in views.items() if view.status.coordinator == name), None)

    now = wait_until(ask, timeout=_RECOVERY_TIMEOUT, poll=0.5)
    if now is None:
        raise ClusterError(
            f"{session.spec.name!r} has lost its quorum. To repair it: fab up {session.spec.name}"
        )
    return now


def _retry_on_lost_member(session: Session, action: Callable[[], T]) -> T:
    """Run an action that may be repeated; if its member is lost, run it on another one."""
    for attempt in session.rounds():
        try:
            return action()
        except NodeError as error:
            if attempt + 1 == _ATTEMPTS:
                raise
            session.report.warn(f"{error}. Trying again")
    raise AssertionError("unreachable")

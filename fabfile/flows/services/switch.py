"""Switch running services to other settings or another release; their copies one node at a time."""

import math
import time
import xml.etree.ElementTree as ET
from collections.abc import Callable, Generator, Mapping, Sequence
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from functools import partial

from ...core.errors import ClusterError, NodeError
from ...core.look import Question
from ...core.pacemaker.cib import agent_parameters
from ...core.pacemaker.constraints import ready_attribute
from ...core.pacemaker.formation import forget_script
from ...core.pacemaker.status import STATUS_COMMAND, parse_status
from ...core.report import listed
from ...core.services import batches, change, rolling
from ...core.services.rolling import Activity, Parameters
from ...core.services.watch import DidNotStayUp as DidNotStayUp
from ...core.services.watch import Watch
from ...core.spec import copies
from ...core.spec.service import Service, is_single
from ...effects.waiting import wait_until
from ..facts import pacemaker
from ..pacemaker import addresses, configuration, member, settling
from ..session import Session
from . import running

# Work that yields whenever it has to wait for the next look at the cluster.
Waits = Generator[None]

_POLL = 0.1  # seconds
# Seconds for the cluster to fence a lost node and to elect a coordinator, or to move an address.
_RECOVERY_TIMEOUT = 90
_ATTEMPTS = 3
_XML = Question(f"{STATUS_COMMAND} --include=operations", lambda result: result.out)


def switch_and_watch(session: Session, *targets: Service, begun: list[Service] | None = None) -> None:
    """Switch to all targets at the same time, and wait until each copy is ready and stays up.

    `begun` gets each target before anything of it is changed.
    Raises DidNotStayUp at the first failure, which leaves the remaining copies as they are.
    """
    rollout = _Rollout(session, _read_status(session))
    rollout.unproven = {target.id for target in targets}
    rollout.run([rollout.switch(target, [] if begun is None else begun) for target in targets])


def await_uptime(session: Session, service: Service, before: Activity) -> None:
    """Wait until a service that was just started has stayed up.  Raises DidNotStayUp."""
    rollout = _Rollout(session, _read_status(session))
    now = rollout.activity(service)
    watch = Watch(service, now)
    watch.add({start.node for start in now.starts - before.starts}, before)
    rollout.run([rollout.await_uptime(watch)])


@dataclass
class _Rollout:
    """Switches that share each look at the cluster, and each change of its configuration.

    xml       the coordinator's latest status
    unproven  the ids of the services of which no new process has stayed up yet
    due       for the next change: each target, with the nodes that keep their parameters
    """

    session: Session
    xml: str
    unproven: set[str] = field(default_factory=set)
    due: dict[Service, Parameters] = field(default_factory=dict)

    def run(self, switches: Sequence[Waits]) -> None:
        """Let each of them go on after each look, until all have ended."""
        unfinished = list(switches)

        def advance() -> bool:
            self.session.turn.admit_rollback()
            self.xml = self.xml or _read_status(self.session)
            for waits in list(unfinished):
                try:
                    next(waits)
                except StopIteration:
                    unfinished.remove(waits)
            if self.due:
                _write_parameters(self.session, self.due)
            self.due = {}
            self.xml = ""
            return not unfinished

        with ExitStack() as stack:
            for waits in switches:
                stack.enter_context(closing(waits))
            if not wait_until(advance, timeout=math.inf, poll=_POLL):
                raise ClusterError("the wait for the services was interrupted")

    def activity(self, service: Service) -> Activity:
        return rolling.activity(self.xml, service)

    def switch(self, target: Service, begun: list[Service]) -> Waits:
        while batches.follows_proof(target) and target.extends in self.unproven:
            yield
        begun.append(target)
        now = _clear_the_way(self.session, target, self.activity(target))
        watch = Watch(target, now)
        waiting = _outdated(self.session, target, now)

        if is_single(target) or not now.starts:
            self.due[target] = {}
            if waiting:
                yield from self._await_restart(watch, list(waiting), now)
        else:
            yield from self._restart_copies(watch, waiting, now)
        yield from self.await_uptime(watch)
        self.unproven.discard(target.id)

    def _restart_copies(self, watch: Watch, outdated: Parameters, now: Activity) -> Waits:
        target = watch.target
        # Nodes that serve nothing lose nothing, and those that are offline never start with old parameters.
        waiting = {node: outdated[node] for node in outdated if node in now.nodes}
        if copies.number(target):  # a copy may restart on one of those
            watch.add(outdated.keys() - waiting.keys(), now)
        self.due[target] = waiting
        while waiting:
            nodes = rolling.next_turn(target, waiting, now, is_first=not watch.proven)
            now = _without_address(self.session, target, nodes, now)
            waiting = {node: waiting[node] for node in waiting if node not in nodes}
            self.due[target] = waiting
            yield from self._await_restart(watch, nodes, now)
            now = self.activity(target)

    def _await_restart(self, watch: Watch, nodes: Sequence[str], before: Activity) -> Waits:
        """Wait until the service has started again, or all of those nodes are lost."""
        target = watch.target
        watch.add(nodes, before)
        seconds = settling.seconds_for([target]) + target.min_uptime
        deadline = time.monotonic() + seconds
        is_placed = len(nodes) == 1 or (before.starts and not is_single(target))
        with self.session.report.step(f"restart {target.id}" + (f" on {listed(nodes)}" if is_placed else "")):
            while True:
                yield
                now = self._look(watch)
                if set(nodes).isdisjoint(now.status.online):
                    self.session.report.warn(f"{', '.join(nodes)} was lost. It catches up when it is back")
                    return
                if watch.has_restarted(nodes, before, now):
                    return
                if time.monotonic() >= deadline:
                    raise DidNotStayUp(target, "", f"it did not start within {seconds} s")

    def await_uptime(self, watch: Watch) -> Waits:
        """Wait until all starts have lasted long enough, except those on lost nodes."""
        self._look(watch)
        if not watch.unproven:
            return
        with self.session.report.step(f"watch that {watch.target.id} stays up"):
            while watch.unproven:
                yield
                self._look(watch)

    def _look(self, watch: Watch) -> Activity:
        now = self.activity(watch.target)
        watch.look(now, time.monotonic())
        if watch.proven:
            self.unproven.discard(watch.target.id)
        return now


def _clear_the_way(session: Session, target: Service, now: Activity) -> Activity:
    """End what earlier attempts have left, whose failures must not count.  Returns the state after that."""
    saved = session.spec.service(target.id)
    if saved and _was_begun(session, saved, target, now):
        # Nobody has seen whether those copies have stayed up.
        with session.report.step(f"undo the interrupted change of {target.id}"):
            switch_back(session, saved)
        now = read_activity(session, target)
    return now if now.starts else _end_failing_starts(session, target)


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
    return len(_outdated(session, target, now)) < len(now.status.online)


def _outdated(session: Session, target: Service, now: Activity) -> Parameters:
    """The parameters of the online nodes on which they differ from the target's."""
    cib = _retry_on_lost_member(session, lambda: pacemaker.cib(session, session.running()))
    return rolling.outdated(cib, target, now.status.online)


def switch_back(session: Session, target: Service) -> None:
    """Switch to settings that are known to work, from any state.  The caller checks the result."""
    now = read_activity(session, target)
    outdated = _outdated(session, target, now)
    waiting = {node: outdated[node] for node in outdated if node in now.nodes and not is_single(target)}

    # If every copy that runs has to restart, those that have failed return first, to serve meanwhile.
    has_failed_copies = len(waiting) < len(outdated) and now.nodes <= waiting.keys()
    if has_failed_copies or not waiting:
        _write_parameters(session, {target: waiting})
        if outdated:
            _abort_and_forget(session, target)
    while waiting:
        now = read_activity(session, target)
        nodes = rolling.next_turn(target, waiting, now, is_first=False)
        _without_address(session, target, nodes, now)
        waiting = {node: waiting[node] for node in waiting if node not in nodes}
        _write_parameters(session, {target: waiting})
        _abort_and_forget(session, target)


def _write_parameters(session: Session, targets: Mapping[Service, Parameters]) -> None:
    """Give Pacemaker the parameters of each target, except on its waiting nodes, which keep theirs."""

    def edit(cib: ET.Element) -> None:
        change.put(cib, list(targets), session.members(), addresses.agent(session))
        for target, waiting in targets.items():
            rolling.hold_back(cib, target.id, waiting)

    _retry_on_lost_member(session, partial(configuration.change, session, edit, seconds=0))


def _without_address(session: Session, target: Service, nodes: Sequence[str], now: Activity) -> Activity:
    """Move the address off those nodes, if another copy can take it.  Returns the state after that."""
    return _move_address(session, target, now.holder) if now.holder in nodes and len(now.starts) > 1 else now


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


def read_activity(session: Session, service: Service) -> Activity:
    """Return the starts and failures of a service, as the coordinator sees them now.

    Raises ClusterError if the cluster stays without quorum or coordinator.
    """
    return rolling.activity(_read_status(session), service)


def _read_status(session: Session) -> str:
    """The XML of the coordinator, which knows first.  The other nodes are asked only to find it."""

    def ask(names: Sequence[str]) -> str | None:
        nodes = [node for node in session.running() if node.name in names]
        for name, xml in session.poll(nodes, _XML).items():
            with suppress(ClusterError):
                status = parse_status(xml)
                if status.quorate and status.coordinator == name:
                    session.known.member = name
                    return xml
        return None

    xml = ask([session.known.member]) or wait_until(
        partial(ask, session.spec.node_names), timeout=_RECOVERY_TIMEOUT, poll=0.5
    )
    if xml is None:
        raise ClusterError(
            f"{session.spec.name!r} has lost its quorum. To repair it: fab up {session.spec.name}"
        )
    return xml


def _retry_on_lost_member[T](session: Session, action: Callable[[], T]) -> T:
    """Run an action that may be repeated; if its member is lost, run it on another one."""
    for attempt in session.rounds():
        try:
            return action()
        except NodeError as error:
            if attempt + 1 == _ATTEMPTS:
                raise
            session.report.warn(f"{error}. Trying again")
    raise AssertionError("unreachable")

"""How the methods of `Cluster` open a cluster: to read it, or locked for a change."""

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from functools import partial
from typing import Concatenate

lazy from invoke.config import Config

from ... import flows
from ...core.errors import Unfinished
from ...core.report import Report, Silent
from ...core.team import scopes
from ...core.team.lock import WHOLE, Scope
from ...effects import changes
from ...effects.ssh.options import ssh_options
lazy from ...core.spec.cluster import ClusterSpec
lazy from ...flows.loop import Loop
lazy from ...flows.session import Session
lazy from ...flows.status import Status
lazy from ...flows.team.turns import LockedTurn

# These run Puppet themselves, or repair what an update of the nodes' programs needs, such as the master.
_WITH_ANY_PROGRAMS = frozenset(
    {
        *("adhoc.fence", "adhoc.forget", "adhoc.replace", "fencing.confirm", "operators.remove"),
        *("cluster.nodes.import", "cluster.nodes.release", "cluster.nodes.remove", "cluster.nodes.terminate"),
        *("cluster.nodes.power-off", "cluster.nodes.power-on", "cluster.nodes.reboot"),
        *("puppet.agents.restart", "puppet.master.config", "puppet.update", "plan"),
    }
)


class Access:
    """The base of the methods of each domain.  The flows that they call do the work."""

    def __init__(
        self,
        name: str,
        *,
        report: Report | None = None,
        config: Config | None = None,
        lock_wait: float | None = None,
    ) -> None:
        self.name = name
        self.lock_wait = lock_wait
        self.report = report or Silent()
        self.options = ssh_options(config)

    def __repr__(self) -> str:
        return f"Cluster({self.name!r})"

    def _look(self) -> Session:
        """Open the cluster to read it."""
        return flows.session.reading(self.name, self.report, options=self.options)

    def _do[**P, T](
        self, task: str, flow: Callable[Concatenate[Session, P], T], *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Call a flow that changes the cluster; `task` is shown to other processes that find it locked."""
        with self._change(task) as session:
            return flow(session, *args, **kwargs)

    def _do_with_passwords[**P, T](
        self, task: str, flow: Callable[Concatenate[Session, P], T], *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Like _do(), for a result that no later call returns again: Unfinished carries it."""
        try:
            with self._change(task) as session:
                result = flow(session, *args, **kwargs)
        except Unfinished as error:
            error.result = result
            raise
        return result

    def _do_in[T](
        self,
        scope_of: Callable[[ClusterSpec], Scope],
        task: str,
        flow: Callable[[Session], T],
        *,
        runs_up: bool = False,
    ) -> T:
        """Like _do(), for a command on one application, which may be repeated: see flows/team/turns.py."""

        def attempt(session: Session) -> T:
            with _command(session, task, runs_up=runs_up):
                return flow(session)

        with self._turn(task, scope_of) as turn:
            return turn.repeat(attempt)

    def _do_for[**P, T](
        self,
        task: str,
        flow: Callable[Concatenate[Session, str, P], T],
        service_id: str,
        *args: P.args,
        **kwargs: P.kwargs,
    ) -> T:
        """Like _do_in(), for the application of a service."""
        scope_of = partial(scopes.of_service, service_id=service_id)
        return self._do_in(scope_of, task, lambda session: flow(session, service_id, *args, **kwargs))

    @contextmanager
    def _turn(
        self, task: str, scope_of: Callable[[ClusterSpec], Scope], *, ending: bool = False
    ) -> Iterator[LockedTurn]:
        """Lock the cluster against other processes.  Raises Unfinished at the end if work was left out."""

        def open_home() -> AbstractContextManager[Session]:
            return flows.session.changing(self.name, self.report, task, self.options, ending=ending)

        read = partial(flows.session.reading, self.name, self.report, options=self.options)
        with flows.team.turns.LockedTurn(read, open_home, task, scope_of, self.lock_wait) as turn:
            yield turn
        changes.begin()  # a dry run ends here if the flow had nothing to do
        turn.session.require_finished()  # the release of the lock may have fallen short, too

    @contextmanager
    def _change(self, task: str, *, ending: bool = False, runs_up: bool = False) -> Iterator[Session]:
        """Open the cluster to change any part of it.  `ending`: see flows/session.py."""
        with (
            self._turn(task, lambda spec: WHOLE, ending=ending) as turn,
            _command(turn.session, task, ending=ending, runs_up=runs_up),
        ):
            yield turn.session

    @contextmanager
    def _launch(self, task: str, *, force: bool = False) -> Iterator[Session]:
        """The same for calls that may launch machines.  `force`: allow more than the host has room for."""
        with self._change(task, runs_up=True) as session:
            if not force:
                flows.machines.boot.require_room(session.spec, session)
            yield session


@contextmanager
def _command(session: Session, task: str, *, ending: bool = False, runs_up: bool = False) -> Iterator[None]:
    """Give the nodes this version before a change, and record the change afterwards.

    `runs_up`: the phases of `up` follow.  They update the nodes, and may launch machines that cost money.
    """
    with nullcontext() if ending else flows.alerts.history.recording(session, task):
        flows.puppet.programs.refuse_newer_cluster(session)
        if not (ending or runs_up or task in _WITH_ANY_PROGRAMS):
            flows.puppet.programs.require_current(session)
        before = session.spec
        secrets_before = "" if ending else flows.backups.secrets.mark(session)
        with flows.nodes.charges.report_costs_on_error(session) if runs_up else nullcontext():
            yield
        if not ending:
            flows.machines.firewall.follow(session, before)
            flows.backups.secrets.follow(session, secrets_before)
        if not changes.active():
            session.require_finished()  # here, so that the timeline records a failure


def status_after(loop: Loop) -> Status:
    """Take the phases of a loop, and return the status of its cluster."""
    flows.up.bring_up(loop)
    return flows.status.status(loop.session)

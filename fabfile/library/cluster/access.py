"""How the methods of `Cluster` open a cluster: to read it, or locked for a change."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from typing import TYPE_CHECKING, Concatenate, ParamSpec, TypeVar

from ... import flows
from ...core.errors import Unfinished
from ...core.report import Report, Silent
from ...effects import changes
from ...effects.ssh.options import ssh_options

if TYPE_CHECKING:
    from invoke.config import Config

    from ...flows.loop import Loop
    from ...flows.session import Session
    from ...flows.status import Status

P = ParamSpec("P")
T = TypeVar("T")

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
        config: "Config | None" = None,
        lock_wait: float | None = None,
    ) -> None:
        self.name = name
        self.lock_wait = lock_wait
        self.report = report or Silent()
        self.options = ssh_options(config)

    def __repr__(self) -> str:
        return f"Cluster({self.name!r})"

    def _look(self) -> "Session":
        """Open the cluster to read it."""
        return flows.session.reading(self.name, self.report, options=self.options)

    def _do(
        self, task: str, flow: "Callable[Concatenate[Session, P], T]", *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Call a flow that changes the cluster; `task` is shown to other processes that find it locked."""
        with self._change(task) as session:
            return flow(session, *args, **kwargs)

    def _do_with_passwords(
        self, task: str, flow: "Callable[Concatenate[Session, P], T]", *args: P.args, **kwargs: P.kwargs
    ) -> T:
        """Like _do(), for a result that no later call returns again: Unfinished carries it."""
        try:
            with self._change(task) as session:
                result = flow(session, *args, **kwargs)
        except Unfinished as error:
            error.result = result
            raise
        return result

    @contextmanager
    def _change(
        self, task: str, *, ending: bool = False, runs_up: bool = False, usual_wait: int = 0
    ) -> "Iterator[Session]":
        """Open the cluster to change it, locked against other processes, with this version on its nodes.

        `ending`: see flows/session.py.  `runs_up`: the phases of `up` follow, which update the nodes.
        `usual_wait`: the seconds to wait for the lock, unless the user says.
        Raises Unfinished at the end if the block has left out a part of its work.
        """
        wait = flows.team.lock.lock_wait(usual_wait) if self.lock_wait is None else self.lock_wait
        opened = flows.session.changing(self.name, self.report, task, self.options, ending=ending, wait=wait)
        with (
            opened as unshared,
            flows.team.lock.held(unshared, task, wait) as session,
            nullcontext() if ending else flows.alerts.history.recording(session, task),
        ):
            flows.puppet.programs.refuse_newer_cluster(session)
            if not (ending or runs_up or task in _WITH_ANY_PROGRAMS):
                flows.puppet.programs.require_current(session)
            before = session.spec
            secrets_before = "" if ending else flows.backups.secrets.mark(session)
            yield session
            if not ending:
                flows.machines.firewall.follow(session, before)
                flows.backups.secrets.follow(session, secrets_before)
            if not changes.active():
                session.require_finished()  # here, so that the timeline records a failure
        changes.begin()  # a dry run ends here if the flow had nothing to do
        session.require_finished()  # the release of the lock may have fallen short, too

    @contextmanager
    def _launch(self, task: str, *, force: bool = False, usual_wait: int = 0) -> "Iterator[Session]":
        """The same for calls that may launch machines: an error names the machines that cost money.

        `force`: allow more nodes than the host has resources for.
        """
        with (
            self._change(task, runs_up=True, usual_wait=usual_wait) as session,
            flows.nodes.charges.report_costs_on_error(session),
        ):
            if not force:
                flows.machines.boot.require_room(session.spec, session)
            yield session


def status_after(loop: "Loop") -> "Status":
    """Take the phases of a loop, and return the status of its cluster."""
    flows.up.bring_up(loop)
    return flows.status.status(loop.session)

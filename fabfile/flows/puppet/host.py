"""The machine of the Puppet server: a machine of the cluster, a host of the user's, or this machine."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from ...core.errors import ClusterError, CommandFailed
from ...core.look import Question
from ...core.result import Payload, Result
from ...core.spec.absence import absent_master, described
from ...core.spec.cluster import THIS_MACHINE, ClusterSpec
from ...core.spec.host import Host
from ...core.spec.node import MASTER_INDEX, Node, master
from ...effects import host
from ...effects.ssh.options import Access
from ...effects.ssh.runner import Remote
from ..session import Session

_ANSWER_TIMEOUT = 120.0  # seconds: a question may start Ruby, or wait for the lock of the master


@dataclass(frozen=True)
class MasterHost:
    """The machine that a Puppet master runs on.  `remote`: None if it is this machine."""

    session: Session
    remote: Remote | None
    node: Node

    @property
    def name(self) -> str:
        return self.node.name

    def sudo(
        self, script: str, *, stdin: Payload = b"", check: bool = True, timeout: float = 600.0
    ) -> Result:
        """Run a POSIX sh script there as root; `timeout` is in seconds without output.  Raises NodeError."""
        self.session.known.master.clear()
        if self.remote:
            return self.remote.sudo(self.node, script, stdin=stdin, check=check, timeout=timeout)
        result = host.run(host.as_root(["sh", "-c", script]), stdin=stdin, check=False)
        if check and not result.ok:
            raise CommandFailed(self.name, result.ending, result.last_words)
        return result

    def look(self, scripts: Sequence[str]) -> list[Result]:
        """Run scripts that change nothing, so that the cached answers of the nodes stay valid."""
        if self.remote:
            return self.remote.look(self.node, scripts, timeout=_ANSWER_TIMEOUT)
        return [host.run(host.as_root(["sh", "-c", script]), check=False) for script in scripts]


def ask[T](session: Session, question: Question[T]) -> T:
    """The master's answer, which the session caches.  Raises ClusterError if there is none."""
    machine = find(session)
    if session.spec.own_master:
        answer = session.ask([machine.node], question)[machine.name]
        if isinstance(answer, ClusterError):
            raise answer
        return answer

    cache = session.known.master
    if question not in cache:
        wanted = dict.fromkeys([question, *_batch(session, machine)])
        missing = [asked for asked in wanted if asked not in cache]
        results = machine.look([asked.script for asked in missing])
        cache.update(zip(missing, results, strict=True))
    return question.answer(machine.name, cache[question])


def _batch(session: Session, machine: MasterHost) -> list[Question[Any]]:
    """The questions that all phases have for a master on one of the nodes, so that one command asks them."""
    if not is_a_node(session.spec):
        return []
    as_master = replace(machine.node, role="master")
    return [question for questions in session.batch for question in questions(session, as_master)]


def find(session: Session) -> MasterHost:
    """The machine of the master.  Raises ClusterError if it is one of the cluster and does not run."""
    wanted = session.spec.puppet_master
    if not wanted:
        return own(session)
    if wanted == THIS_MACHINE:
        host.require_root()
        return replace(outside(session, Host(host=wanted)), remote=None)
    nodes = session.machines() if is_a_node(session.spec) else []
    node = next((node for node in nodes if node.ssh_host == wanted), None)
    return MasterHost(session, session.remote, node) if node else outside(session, Host(host=wanted))


def own(session: Session) -> MasterHost:
    """The machine of the cluster's own master.  Raises ClusterError if it does not run."""
    machines = session.machines()
    machine = master(machines)
    if machine is not None and machine.running:
        return MasterHost(session, session.remote, machine)
    absent = absent_master(session.spec, machines)
    why = f": it {described(absent)}" if absent and absent.id else ""
    raise ClusterError(
        f"the Puppet master of {session.spec.name!r} is not running{why}. Boot it: fab up {session.spec.name}"
    )


def require(session: Session) -> None:
    """Raise ClusterError if is_down(), before a command that needs the master."""
    if session.spec.own_master:
        own(session)
    elif is_down(session):
        node = find(session).node
        raise ClusterError(f"this needs the Puppet master, but {node.name} {session.absence(node)}")


def is_down(session: Session) -> bool:
    """Whether the master is a machine of the cluster, and does not run."""
    if session.spec.own_master:
        machine = master(session.machines())
        return machine is None or not machine.running
    return is_a_node(session.spec) and not find(session).node.running


def is_a_node(spec: ClusterSpec) -> bool:
    """Whether the master is one of the cluster's nodes, in a cluster of the user's own hosts."""
    return spec.puppet_master in [host.host for host in spec.adhoc.hosts]


def outside(session: Session, host: Host) -> MasterHost:
    """A host outside of the cluster; account and port default to ~/.ssh/config, else to this user and 22."""
    node = Node(
        index=MASTER_INDEX,
        name=host.host,
        address=host.host,
        ssh_host=host.host,
        ssh_port=host.port or 22,
        state="running",
        id=host.host,
        role="master",
        user=host.user,
    )
    remote = Remote(Access(options=session.remote.access.options), echo=session.report.note)
    return MasterHost(session, remote, node)

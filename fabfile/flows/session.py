"""An open cluster: its specification, its files, its machines and the connections to them."""

import itertools
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from typing import Any

from ..core.errors import ClusterError, NodeError, NotFound, StoreError, Unfinished
from ..core.look import Question
from ..core.printable import plural
from ..core.report import Report
from ..core.result import Result
from ..core.spec.absence import absent, described
from ..core.spec.cluster import ClusterSpec
from ..core.spec.node import Node, members
from ..effects import changes, keys
from ..effects.providers import provider_for
from ..effects.providers.base import Hypervisor, Provider
from ..effects.ssh.options import Access, SshOptions
from ..effects.ssh.private_keys import choose_pem
from ..effects.ssh.runner import Remote
from ..effects.store.home import names as names
from ..effects.store.lock import lock
from ..effects.store.store import Store
from ..effects.waiting import POLL, wait_until
from .turn import Turn

_TIMEOUT = 20  # seconds for a node to answer
_BATCH_TIMEOUT = 40
# The fields of a specification on which the provider and the connections do not depend.
_INDEPENDENT = (
    *("services", "databases", "volumes", "redis", "types", "software", "releases", "quorum_device", "link"),
    *("sirikata_url", "sirikata_sha256", "sirikata_before_url", "sirikata_before_sha256"),
    *("proxy_ip", "proxy_address", "acme", "acme_root", "certificates", "backup", "restore"),
    *("private_files", "private_names", "env_files"),
    *("firewall", "close_ports", "kept_stopped", "left_folders"),
)

# By the name of a machine.
_Questions = dict[str, list[Question[Any]]]
_Answers = dict[tuple[str, Question[Any]], Result | ClusterError]


@dataclass
class Known:
    """Results of queries, so that each is made once.

    machines  as their provider lists them; None: not queried yet
    answers   the nodes' responses, by name and question, since so many commands `changed` something
    master    the responses of a Puppet master of the user's, until a command runs there
    member    the member that last reported on the whole cluster
    """

    machines: Sequence[Node] | None = None
    answers: _Answers = field(default_factory=dict)
    changed: int = 0
    master: dict[Question[Any], Result] = field(default_factory=dict)
    member: str = ""


@dataclass
class Session:
    """An open cluster.  `spec` is the specification that was saved last.

    Answers of nodes are cached until a command may have changed something.  They and the machines are also
    forgotten by changing_machines() and list_machines(), and between rounds().
    `batch` names more questions for each running machine, which are sent along whenever an answer is missing.
    `shortfalls` and `turn` are shared by all sessions of one command: see fall_short().
    """

    spec: ClusterSpec
    store: Store
    provider: Provider
    remote: Remote
    report: Report
    known: Known = field(default_factory=Known, compare=False, repr=False)
    batch: Sequence[Callable[[Session, Node], Sequence[Question[Any]]]] = ()
    shortfalls: list[str] = field(default_factory=list, compare=False, repr=False)
    turn: Turn = field(default_factory=Turn, compare=False, repr=False)

    def fall_short(self, text: str) -> None:
        """Warn that a wanted part is left out.  The command goes on with the rest, and fails at its end."""
        if text not in self.shortfalls:
            self.shortfalls.append(text)
            self.report.warn(text)

    def require_finished(self) -> None:
        """Raise Unfinished if the command has fallen short."""
        if self.shortfalls:
            raise Unfinished(self.shortfalls)

    def _forget(self) -> None:
        self.known.machines = None
        self.known.answers = {}
        self.known.master = {}

    def rounds(self) -> Iterator[int]:
        """Count from 0 without end; each round after the first one looks at the cluster again."""
        for number in itertools.count():
            yield number
            self._forget()

    @contextmanager
    def changing_machines(self) -> Iterator[None]:
        """For calls of the provider that boot, switch or remove machines, whether they succeed or not."""
        try:
            yield
        finally:
            self._forget()

    def wait_until[T](
        self, condition: Callable[[], T | None], *, timeout: float, poll: float = POLL, longest: float = 0
    ) -> T | None:
        """Like waiting.wait_until(); each attempt after the first one looks at the cluster again."""
        rounds = self.rounds()

        def attempt() -> T | None:
            next(rounds)
            return condition()

        return wait_until(attempt, timeout=timeout, poll=poll, longest=longest)

    def ask[T](
        self,
        nodes: Sequence[Node],
        question: Question[T] | Callable[[Node], Question[T]],
        *others: Question[Any],
    ) -> dict[str, T | ClusterError]:
        """Each node's response, or why it does not respond, by name.

        The `others` are questions that are asked by the same command, for callers that need them next.
        """
        self.turn.check()
        if self.known.changed != self.remote.changed:
            self.known.answers = {}
            self.known.changed = self.remote.changed
        cache = self.known.answers  # another thread may replace it meanwhile

        asked = {node.name: question if isinstance(question, Question) else question(node) for node in nodes}
        wanted = {name: [first, *others] for name, first in asked.items()}
        if _unanswered(wanted, cache):
            self._fetch(nodes, wanted, cache)
        return {name: _read(name, first, cache[name, first]) for name, first in asked.items()}

    def answers[T](self, nodes: Sequence[Node], question: Question[T]) -> dict[str, T]:
        """Like ask(), without the nodes that do not respond."""
        answers = self.ask(nodes, question)
        return {name: answer for name, answer in answers.items() if not isinstance(answer, ClusterError)}

    def poll[T](self, nodes: Sequence[Node], question: Question[T]) -> dict[str, T]:
        """Like answers(), for a state that changes by itself: no earlier answer counts."""
        self.known.answers = {}
        return self.answers(nodes, question)

    def patient(self) -> Session:
        """This session, except that it waits for a node that answers long after the others."""
        return self if self.batch else replace(self, batch=[lambda *_: ()])

    def _fetch(self, nodes: Sequence[Node], wanted: _Questions, cache: _Answers) -> None:
        """Add the missing answers, and those of the batch, to the cache, by one command for each machine."""
        machines = {node.name: node for node in nodes}
        running = [node for node in self.machines() if node.running] if self.batch else []
        for node in running:
            machines.setdefault(node.name, node)
            for questions in self.batch:
                wanted.setdefault(node.name, []).extend(questions(self, node))
        missing = _unanswered(wanted, cache)

        def look(node: Node) -> list[Result]:
            scripts = [question.script for question in missing[node.name]]
            return self.remote.look(node, scripts, timeout=_BATCH_TIMEOUT if self.batch else _TIMEOUT)

        def look_or_error(node: Node) -> list[Result] | ClusterError:
            try:
                return look(node)
            except ClusterError as error:
                return error

        targets = [machines[name] for name in missing]
        if self.batch:
            # The machines get different questions, so a late answer is no sign of a frozen machine.
            responses = self.remote.fan_out(targets, "check the machines", look_or_error)
        else:
            responses = self.remote.ask(targets, look)
        for name, results in responses.items():
            for number, question in enumerate(missing[name]):
                cache[name, question] = results if isinstance(results, ClusterError) else results[number]

    def machines(self) -> Sequence[Node]:
        """The machines, including the Puppet master, by their names in known_hosts."""
        existing = changes.machines(self.spec.name, self._listed_machines)
        # EC2 lists an instance for an hour after its termination; removed nodes are ignored.
        machines = [node for node in existing if not (node.gone and node.index in self.spec.removed)]
        if self.spec.link:
            links = self.store.state().links
            machines = [replace(node, link=links.get(node.id, "")) for node in machines]
        # Earlier versions named EC2 machines by the address that each had at the time.
        keyed = self.store.state().keyed if any(node.known_as for node in machines) else {}
        return [
            replace(node, known_as=keyed[node.id]) if node.known_as and node.id in keyed else node
            for node in machines
        ]

    def list_machines(self) -> Sequence[Node]:
        """Like machines(), when one may have booted or died by itself: the provider is asked again."""
        self._forget()
        return self.machines()

    def _listed_machines(self) -> Sequence[Node]:
        machines = self.known.machines
        if machines is None:
            machines = self.provider.nodes()
            self.known.machines = machines
        return machines

    @property
    def unused(self) -> bool:
        """Whether no machine was ever launched, so that the cloud need not be queried."""
        in_cloud = self.spec.provider == "ec2"
        return in_cloud and not self.store.state().used and not changes.booted(self.spec.name)

    def living(self) -> list[Node]:
        """The machines that are not terminated, including the Puppet master."""
        return [node for node in self.machines() if not node.gone]

    def members(self) -> list[Node]:
        """The existing nodes, by index, as they are now; without the Puppet master."""
        return members(self.machines())

    def running(self, machines: Sequence[Node] | None = None) -> list[Node]:
        """The nodes, of all or of those machines, that run now.

        Raises ClusterError if none does, StoreError if none can be logged in to.
        """
        nodes = [node for node in members(self.machines() if machines is None else machines) if node.running]
        if not nodes:
            raise ClusterError(self.none_runs())
        self.require_key()
        return nodes

    def absent(self, machines: Sequence[Node]) -> dict[str, ClusterError]:
        """Why each node that should run does not, by name, with the next step.

        Nodes that the user switched off are left out.
        """
        missing = (node for node in absent(self.spec, machines) if not node.switched_off)
        return {node.name: NodeError(node.name, self.absence(node), lasting=True) for node in missing}

    def absence(self, node: Node) -> str:
        """The state of a node that does not run, and the next step."""
        return f"{described(node)}. {self._remedy(node)}"

    def _remedy(self, node: Node) -> str:
        name = self.spec.name
        if not isinstance(self.provider, Hypervisor):
            return f"Check that it is up and accepts SSH; {self.provider.explain(node)}"
        if node.gone:
            return f"To {'launch it again' if node.id else 'boot it'}: fab up {name}"
        if node.state == "stopped":
            return (
                f"Switch it on: fab cluster.nodes.power-on {name} {node.index}; or repair the whole cluster:"
                f" fab up {name}"
            )
        if node.state in ("pending", "stopping", "unknown"):
            return f"Check again: fab cluster.nodes.list {name}"
        return f"To repair it: fab up {name}"

    def node(self, index: int) -> Node:
        """The node of that index.

        Raises NotFound, which names the existing nodes, or the command that brings the node back.
        """
        machines = self.machines()
        nodes = members(machines)
        for node in nodes:
            if node.index == index:
                return node
        gone = next((node for node in absent(self.spec, machines) if node.index == index), None)
        if gone is not None and (gone.id or nodes):
            raise NotFound(f"{gone.name} {self.absence(gone)}")
        if not nodes:
            raise NotFound(self.none_runs())
        known = ", ".join(str(node.index) for node in nodes)
        raise NotFound(f"no node {index} in {self.spec.name!r} (existing: {known})")

    def none_runs(self) -> str:
        """The message for a cluster without running nodes."""
        return f"no node of {self.spec.name!r} is running. Boot them: fab cluster.nodes.boot {self.spec.name}"

    def size_problem(self, machines: Sequence[Node]) -> str:
        """The problem if nodes exist beyond the specified size, for example after spec.json was edited."""
        name = self.spec.name
        size = self.spec.size
        beyond = [node for node in members(machines) if node.index not in self.spec.indexes]
        if not beyond:
            return ""
        names = ", ".join(node.name for node in beyond)
        verb = "exists" if len(beyond) == 1 else "exist"
        return (
            f"the specification of {name!r} has {plural(size, 'node')}, but"
            f" {names} {verb}. Set its size to"
            f" {beyond[-1].index + 1} or more, or replace all machines: fab down {name} up {name}"
        )

    def key_problem(self) -> str:
        """Why no machine can be logged in to: the cluster's key, the only one that they accept, is not here.

        Empty if it is here, or if they may accept others.
        """
        path = self.provider.ssh_key()
        if path is None or self.provider.users_keys:
            return ""
        name = self.spec.name
        private = self.store.secret(path.name)
        public = self.store.secret(f"{path.name}.pub")
        try:
            if private is None:
                why = "is missing"
            elif public is None or public.split()[:2] == keys.public_line(private).split():
                return ""
            else:
                why = f"does not belong to {path.name}.pub beside it"
        except ValueError:
            why = "does not contain a private key"
        return (
            f"{path} {why}, and the machines of {name!r} accept only that key. Restore the file; or replace"
            f" the machines, which deletes all files on them: fab down {name} up {name}"
        )

    def require_key(self) -> None:
        """Raise StoreError if no machine can be logged in to: see key_problem()."""
        if problem := self.key_problem():
            raise StoreError(problem)

    def with_key(self, pem: str) -> Session:
        """A session that tries that private key file before all other keys."""
        login = access(self.spec, self.store, self.provider, pem, options=self.remote.access.options)
        return replace(self, remote=Remote(login, self.provider.explain, self.report.note))

    def save_spec(self, spec: ClusterSpec) -> None:
        """Save another specification, and go on with it."""
        self.store.save_spec(spec)
        previous = {name: getattr(self.spec, name) for name in _INDEPENDENT}
        if replace(spec, **previous) != self.spec:
            reopened = self.reopen(spec)
            self.provider = reopened.provider
            self.remote = reopened.remote
            self.known = reopened.known
        self.spec = spec

    def reopen(self, spec: ClusterSpec) -> Session:
        """A session with that specification, which knows nothing of the machines yet."""
        session = _open(spec, self.store, self.report, self.remote.access.options)
        session.remote.guard = self.remote.guard
        session.shortfalls = self.shortfalls
        session.turn = self.turn
        return session


def _unanswered(wanted: _Questions, cache: _Answers) -> _Questions:
    """The questions without a cached answer, each once."""
    missing: _Questions = {}
    for name, questions in wanted.items():
        for question in dict.fromkeys(questions):
            if (name, question) not in cache:
                missing.setdefault(name, []).append(question)
    return missing


def _read[T](node: str, question: Question[T], result: Result | ClusterError) -> T | ClusterError:
    if isinstance(result, ClusterError):
        return result
    try:
        return question.answer(node, result)
    except ClusterError as error:
        return error


def reading(name: str, report: Report, options: SshOptions | None = None) -> Session:
    """Open a cluster to look at it.  Raises NotFound or StoreError."""
    store = Store(name)
    return _open(store.spec(), store, report, options)


def unsaved(spec: ClusterSpec, report: Report, options: SshOptions | None = None) -> Session:
    """Open a specification that this home does not have."""
    return _open(spec, Store(spec.name), report, options)


def _open(spec: ClusterSpec, store: Store, report: Report, options: SshOptions | None) -> Session:
    options = options or SshOptions()
    provider = provider_for(spec, store, options)
    login = access(spec, store, provider, options=options)
    return Session(spec, store, provider, Remote(login, provider.explain, report.note), report)


def exists(name: str) -> bool:
    """Whether a cluster of that name was created.  Raises UsageError for an invalid name."""
    return Store(name).exists


def access(
    spec: ClusterSpec, store: Store, provider: Provider, pem: str = "", *, options: SshOptions
) -> Access:
    """The SSH access to the cluster's nodes; `pem` is a private key file to try first.

    Local machines accept the cluster's own key.  Machines of a cloud may also accept their owner's keys: they
    may be imported, or the cluster's own key may be lost.
    """
    key = provider.ssh_key()
    keys = (key,) if key else ()
    named = choose_pem(pem, spec) if pem or provider.users_keys else None
    return Access(store.known_hosts, keys, named, provider.users_keys, options)


def destroyed(name: str, report: Report) -> bool:
    """Whether a cluster of that name was destroyed and does not exist again; if so, that is a note.

    Files that an interruption has left are deleted.  This allows an interrupted command to be repeated.
    """
    if not (cluster_id := Store(name).destroyed):
        return False
    if Store(name).folder.exists():
        with locked(name, "cluster.destroy") as store:
            store.remove()
    report.note(f"{name} ({cluster_id}) has already been destroyed: nothing to do")
    return True


@contextmanager
def locked(name: str, command: str) -> Iterator[Store]:
    """The files of a cluster, created or not, locked against changes by other processes."""
    store = Store(name)
    with lock(name, command):
        yield store


@contextmanager
def changing(
    name: str,
    report: Report,
    command: str,
    options: SshOptions | None = None,
    *,
    ending: bool = False,
) -> Iterator[Session]:
    """Open a cluster to change it, locked against other processes.  Raises NotFound or StoreError.

    `ending`: the cluster is being removed, so a missing setting of the environment, such as a region, does
    not matter.
    """
    if not Store(name).exists:
        Store(name).spec()  # reports it, and leaves no lock behind
    with locked(name, command) as store:
        session = _open(store.spec(), store, report, options)
        if not ending:
            pinned = session.provider.pinned()
            if pinned != session.spec:
                session.save_spec(pinned)
        yield session

"""A cluster opened without machines: a provider and connections that note what is asked of them."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any, cast

from fabfile.core.errors import ClusterError
from fabfile.core.fencing.device import Fencing
from fabfile.core.pacemaker.cib import QUERY
from fabfile.core.pacemaker.status import STATUS_COMMAND
from fabfile.core.preview import Step
from fabfile.core.report import Silent
from fabfile.core.result import Result
from fabfile.core.spec.access import NetworkAccess
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.node import Node, machine_name
from fabfile.effects.ssh.options import Access
from fabfile.effects.store.store import Store
from fabfile.flows.puppet import programs
from fabfile.flows.session import Session

QUORATE = """<pacemaker-result><summary>
<current_dc present="true" name="node0" with_quorum="true" version="3.0.0-1"/><cluster_options/>
</summary></pacemaker-result>"""


class Told(Silent):
    """A report that keeps notes and warnings."""

    def __init__(self) -> None:
        self.notes: list[str] = []
        self.warnings: list[str] = []

    def note(self, text: str) -> None:
        self.notes.append(text)

    def warn(self, text: str) -> None:
        self.warnings.append(text)


@dataclass
class FakeProvider:
    """Machines in memory, whose power cannot be switched."""

    spec: ClusterSpec
    machines: list[Node] = field(default_factory=list)
    done: list[str] = field(default_factory=list)
    boot_timeout: float = 0.0
    users_keys: bool = False
    problems: Sequence[str] = ()
    key: Path | None = None

    def pinned(self) -> ClusterSpec:
        return self.spec

    def launching(self, machines: Any) -> list[Step]:
        return [Step(machine_name(index), "boot it") for _, index in machines]

    def preflight(self, roles: Any = ()) -> Sequence[str]:
        return self.problems

    def warnings(self) -> Sequence[str]:
        return ()

    def nodes(self) -> Sequence[Node]:
        return self.machines

    def explain(self, node: Node) -> str:
        return "look at its console"

    def terminate(self, nodes: Sequence[Node], report: Any) -> Sequence[Node]:
        self.done.append(f"terminate {' '.join(node.name for node in nodes)}")
        self.machines = [each for each in self.machines if each not in nodes]
        return nodes

    def master_address(self) -> str | None:
        return None

    def ssh_key(self) -> Path | None:
        return self.key

    def release(self, report: Any) -> Sequence[Node]:
        self.done.append("release")
        return ()

    def fencing(self, key: str) -> Fencing:
        return Fencing(problems=("their power cannot be cut",))

    def access(self) -> NetworkAccess:
        return NetworkAccess(archive=True, outbound="off")

    def preinstall(self, script: str, report: Any) -> None: ...

    def prepare_fencing(self, key: str) -> None: ...

    def reboot(self, node: Node, while_off: Callable[[], None]) -> None:
        self.done.append(f"reboot {node.name}")
        while_off()


class SwitchedProvider(FakeProvider):
    """Machines whose power can be switched."""

    def power_off(self, node: Node) -> None:
        self._become(node, "stopped")

    def power_on(self, node: Node) -> None:
        self._become(node, "running")

    def host_keys(self, node: Node) -> list[str]:
        return []

    def _become(self, node: Node, state: Any) -> None:
        self.machines = [replace(each, state=state) if each == node else each for each in self.machines]


@dataclass
class FakeRemote:
    """Connections whose commands all succeed and print `out`."""

    out: str = ""
    access: Access = field(default_factory=Access)
    guard = None
    forgotten: list[str] = field(default_factory=list)
    scripts: list[tuple[str, str]] = field(default_factory=list)

    def look(self, node: Node, scripts: Sequence[str], *, timeout: float) -> list[Result]:
        """What they print; where a test says nothing of Pacemaker, the cluster is quorate."""
        usual = {STATUS_COMMAND: QUORATE, QUERY: "<cib/>", programs.INSTALLED.script: programs.package()}
        printed = [self.sudo(node, script, check=False) for script in scripts]
        return [
            replace(done, out=done.out or usual.get(script, ""))
            for script, done in zip(scripts, printed, strict=True)
        ]

    @property
    def changed(self) -> object:
        """A test may change anything at any moment."""
        return object()

    def forget(self, node: Node) -> None:
        self.forgotten.append(node.name)

    def check(self) -> None: ...

    def connect(self, node: Node) -> None: ...

    def sudo(self, node: Node, script: str, **options: Any) -> Result:
        self.scripts.append((node.name, script))
        return Result(exit=0, out=self.out, err="")

    run = sudo

    def fan_out(self, nodes: Sequence[Node], action: str, function: Callable[[Node], Any]) -> dict[str, Any]:
        return {node.name: function(node) for node in nodes}

    def ask(self, nodes: Sequence[Node], question: Callable[[Node], Any]) -> dict[str, Any]:
        return asked(nodes, question)


def asked(nodes: Sequence[Node], question: Callable[[Node], Any]) -> dict[str, Any]:
    """The answers of nodes that are never silent, one after the other."""

    def answer(node: Node) -> Any:
        try:
            return question(node)
        except ClusterError as error:
            return error

    return {node.name: answer(node) for node in nodes}


def opened(
    spec: ClusterSpec,
    machines: Sequence[Node] = (),
    kind: type[FakeProvider] = SwitchedProvider,
    **fields: Any,
) -> Session:
    """A session of that cluster, saved in the store, with a provider of that kind."""
    store = Store(spec.name)
    store.save_spec(spec)
    provider: Any = kind(spec, list(machines), **fields)
    return Session(spec, store, provider, cast(Any, FakeRemote()), Told())

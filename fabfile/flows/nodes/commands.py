"""A shell on one node, a command on all nodes."""

from collections.abc import Callable, Collection
from dataclasses import dataclass, field

from rich.filesize import decimal

from ...core.errors import ClusterError, NodeFailures, UsageError
from ...core.preview import Step
from ...core.result import Result
from ...core.spec.node import Node, members
from ...effects import changes, host
from ...effects.ssh import openssh
from ...effects.ssh.connection import Connection
from ..session import Session

# The bytes of output that the results of all nodes keep, and the minimum per node.
_KEPT_BYTES = 2 << 20
_MIN_KEPT_BYTES = 64 << 10


def ssh(session: Session, index: int, *, pem: str = "", command: str = "") -> None:
    """Become an OpenSSH client on that node, with the keys and known hosts that every command uses."""
    node = _running_node(session, index)
    client = openssh.client(node, session.with_key(pem).remote.access)
    changes.begin(Step(node.name, f"run {command}" if command else "open a shell"))
    if command:
        client = [*client, command]
    host.replace_by(client)


def run(
    session: Session,
    command: str,
    *,
    on: int | None = None,
    hear: Callable[[str, str], None] | None = None,
    hide: Collection[str] = (),
) -> dict[str, Result]:
    """Run a shell command line on every running node, or on one; see `Cluster.run`.

    Raises NodeFailures for nodes that should run and do not, that cannot be reached, or that exceed the
    user's timeout, with the results of the others.
    """
    if not command.strip():
        raise UsageError("the command is empty")
    chosen = choose(session, on)
    changes.begin(*(Step(node.name, f"run {command}") for node in chosen.nodes))
    return execute(session, chosen, command, hear=hear, hide=hide)


def execute(
    session: Session,
    chosen: Chosen,
    command: str,
    *,
    hear: Callable[[str, str], None] | None = None,
    hide: Collection[str] = (),
) -> dict[str, Result]:
    """The work of run() on those nodes."""
    listen = hear or (lambda name, lines: None)
    limit = session.remote.access.options.command_timeout
    kept = max(_KEPT_BYTES // len(chosen.nodes), _MIN_KEPT_BYTES)

    def run_on(node: Node) -> Result:
        def on_output(lines: str, error: bool) -> None:
            stream = "stderr" if error else "stdout"
            if stream not in hide:
                listen(node.name, lines)

        result = session.remote.follow(node, command, on_output, kept=kept, limit=limit)
        if not result.ok:
            listen(node.name, result.ending + "\n")
        elif not result.out + result.err:
            listen(node.name, "\n")
        return result

    results = everywhere(session, "run", chosen, run_on)
    for name, result in results.items():
        if result.left_out and hear is None:
            session.report.warn(f"{name}: the first {decimal(result.left_out)} of its output are omitted")
    return results


def connections(session: Session, *, on: int | None = None) -> list[Connection]:
    """The open connections to every running node, or to one.  Raises NodeFailures."""
    nodes = choose(session, on).nodes
    return list(session.remote.fan_out(nodes, "connect", session.remote.connection).values())


@dataclass(frozen=True)
class Chosen:
    """The running nodes, and why nodes that should run do not, by name."""

    nodes: list[Node]
    absent: dict[str, ClusterError] = field(default_factory=dict)


def choose(session: Session, on: int | None = None) -> Chosen:
    """Every running node, or that node; nodes that the user switched off are reported.

    Raises ClusterError, with the next step, if that node, or every node, does not run.
    """
    if on is not None:
        return Chosen([_running_node(session, on)])
    machines = session.machines()
    nodes = session.running(machines)
    for node in members(machines):
        if node.switched_off and not node.running:
            session.report.warn(f"{node.name} is skipped: it is switched off")
    return Chosen(nodes, session.absent(machines))


def everywhere[T](
    session: Session, action: str, chosen: Chosen, function: Callable[[Node], T]
) -> dict[str, T]:
    """What the function returns for each chosen node.  Raises NodeFailures, also for absent nodes."""
    try:
        results = session.remote.fan_out(chosen.nodes, action, function)
    except NodeFailures as error:
        raise NodeFailures(action, {**error.failures, **chosen.absent}, error.results) from error
    if chosen.absent:
        raise NodeFailures(action, chosen.absent, results)
    return results


def _running_node(session: Session, index: int) -> Node:
    node = session.node(index)
    if not node.running:
        raise ClusterError(f"{node.name} {session.absence(node)}")
    session.require_key()
    return node

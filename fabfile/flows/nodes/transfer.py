"""Copy files and folders to and from all nodes at once."""

from collections.abc import Callable, Mapping, Sequence
from dataclasses import replace
from posixpath import basename, normpath

from rich.filesize import decimal

from ...core.errors import ClusterError, NodeError, Problem, UsageError
from ...core.files.transfer import (
    Moved,
    Placed,
    get_script,
    parse_sent,
    path_problems,
    place_input,
    place_script,
    put_script,
    target,
)
from ...core.preview import Step
from ...core.result import Result
from ...core.spec.node import Node
from ...effects import changes
from ...effects.files import tree
from ...effects.files.landing import Arrival, Landing, without_traces
from ...effects.files.text import expanded
from ..session import Session
from . import commands

# The minimum number of bytes between two progress messages of a node.
_PROGRESS_BYTES = 8_000_000


def put(
    session: Session, source: str, path: str, *, on: int | None = None, sudo: bool = False
) -> dict[str, Moved]:
    """Copy a local file or folder to `path` on every running node, or on one; see `Cluster.put`.

    It replaces an existing file or folder; modes and times are kept.  On each node the copy is complete, or
    nothing changes.  Raises UsageError with every problem before connecting to any node, and NodeFailures if
    nodes failed or are absent.
    """
    problems = path_problems(path, "path", "the target")
    try:
        content = tree.look(source, "source")
    except UsageError as error:
        raise UsageError([*error.problems, *problems]) from error
    if problems:
        raise UsageError(problems)
    destination = target(path, content.path.name)
    script = put_script(destination, content.kind)
    limit = session.remote.access.options.command_timeout

    def send(node: Node) -> Moved:
        progress = _progress(session, node, content.bytes)
        run = session.remote.sudo if sudo else session.remote.run
        run(node, script, stdin=lambda write: tree.pack(content, write, progress), limit=limit)
        session.report.node(node.name, f"{destination}: {decimal(content.bytes)}, checksums match")
        return Moved(path=destination, kind=content.kind, files=content.files, bytes=content.bytes)

    chosen = commands.choose(session, on)
    description = f"{content.kind} {content.path}, {decimal(content.bytes)}"
    changes.begin(
        *(Step(node.name, f"put the {description} in place as {destination}") for node in chosen.nodes)
    )
    with session.report.step(f"put {content.path.name} on {_nodes(chosen.nodes)}"):
        return commands.everywhere(session, "put", chosen, send)


def get(
    session: Session, path: str, folder: str, *, on: int | None = None, sudo: bool = False
) -> dict[str, Moved]:
    """Copy a file or folder from every running node, or from one, to FOLDER/NODE/.

    It replaces an earlier copy.  Symbolic links are copied as links.  Returns and raises like `put`.
    """
    problems = path_problems(path, "path", "the source")
    here = expanded(folder).absolute()
    if not folder or (here.exists() and not here.is_dir()):
        problems.append(Problem("", "folder", f"the target {folder!r} is not a local folder"))
    if problems:
        raise UsageError(problems)
    script = get_script(path)
    limit = session.remote.access.options.command_timeout
    name = basename(normpath(path))

    def fetch(node: Node) -> Moved:
        landing = Landing(here / node.name / name)
        progress = _progress(session, node)
        arrivals: list[Arrival] = []

        def receive(read: Callable[[int], bytes]) -> None:
            arrivals.append(landing.receive(read, progress))

        try:
            with landing.open():
                result = session.remote.receive(node, script, receive, sudo=sudo, limit=limit)
                moved = _verify_copy(session, node, result, arrivals[0])
                landing.replace(moved.kind)
        except NodeError:
            raise
        except ClusterError as error:  # a local failure, reported as one of that node
            raise NodeError(node.name, str(error)) from error
        session.report.node(node.name, f"{landing.target}: {decimal(moved.bytes)}, checksum matches")
        return replace(moved, path=str(landing.target))

    chosen = commands.choose(session, on)
    changes.begin(*(Step(node.name, f"fetch {path} to {here / node.name / name}") for node in chosen.nodes))
    step = session.report.step(f"get {name} from {_nodes(chosen.nodes)}")
    with without_traces(here / node.name for node in chosen.nodes), step:
        return commands.everywhere(session, "get", chosen, fetch)


def _nodes(chosen: Sequence[Node]) -> str:
    return chosen[0].name if len(chosen) == 1 else f"{len(chosen)} nodes"


def _verify_copy(session: Session, node: Node, result: Result, arrival: Arrival) -> Moved:
    """The copy, if it is complete.  Raises NodeError."""
    code, digest = parse_sent(result.err)
    words = "\n".join(line for line in result.err.splitlines() if line.startswith("tar: "))
    if code not in (0, 1):
        raise NodeError(node.name, "could not read all files; nothing was changed here", words)
    if not arrival.whole or arrival.digest != digest:
        problem = "the transfer was incomplete, or the checksums do not match; nothing was changed here"
        raise NodeError(node.name, problem)
    if code == 1:  # tar(1): some files changed while they were read, as log files do
        session.report.warn(f"{node.name}: {words}")
    return Moved(path="", kind=arrival.kind, files=arrival.files, bytes=arrival.bytes)


def _progress(session: Session, node: Node, total: int = 0) -> Callable[[int], None]:
    """Reports a node's progress: each tenth of the total or, if that is unknown, ever more rarely."""
    done = 0
    due = max(_PROGRESS_BYTES, total // 10)

    def add(count: int) -> None:
        nonlocal done, due
        done += count
        if done >= due:
            of = f" of {decimal(total)}" if total else ""
            session.report.node(node.name, f"{decimal(done)}{of}")
            due = done + max(_PROGRESS_BYTES, (total or 5 * done) // 10)

    return add


def place(session: Session, nodes: Sequence[Node], files: Mapping[str, Placed], action: str) -> None:
    """Install small files of root's, by path, on those nodes.  Raises NodeFailures with that action."""
    text = place_input(files)
    script = place_script()
    session.remote.fan_out(nodes, action, lambda node: session.remote.sudo(node, script, stdin=text))

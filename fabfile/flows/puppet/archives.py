"""The archives of a cluster: kept here, and served to the nodes by the Puppet master."""

from collections.abc import Callable, Mapping
from pathlib import Path

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.puppet import archives
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...effects.files import archive
from ...effects.ssh.runner import COMMAND_TIMEOUT
from ..session import Session
from . import host
from .host import MasterHost

# The assumed minimum speed of a connection in bytes per second: an upload gives no response until its end.
SLOWEST = 100_000


def sizes(spec: ClusterSpec) -> Question[dict[str, int]]:
    """The sizes of the cluster's archives on a master in bytes, by checksum."""
    return Question(archives.list_script(spec), lambda result: archives.parse_list(result.out))


def missing(session: Session) -> list[str]:
    """The subjects of the archives that the master lacks.  Raises ClusterError if it does not respond."""
    subjects = archives.subjects(session.spec)
    if not subjects:
        return []
    held = host.ask(session, sizes(session.spec))
    return list(dict.fromkeys(subjects[sha256] for sha256 in _missing(session, held)))


def _missing(session: Session, held: Mapping[str, int]) -> list[str]:
    """The checksums of the archives to send, and of those that are needed but are nowhere."""
    needed = archives.remedies(session.spec)
    lacking = []
    for sha256 in archives.subjects(session.spec):
        source = session.store.archive(sha256)
        if source is None:
            if sha256 in needed and sha256 not in held:
                lacking.append(sha256)
        elif held.get(sha256) != source.stat().st_size:
            lacking.append(sha256)
    return lacking


def supply(session: Session, master: MasterHost) -> None:
    """Upload the archives that a configured master lacks.  Raises ClusterError if a needed one is lost."""
    subjects = archives.subjects(session.spec)
    if not subjects:
        return
    question = sizes(session.spec)
    held = question.read(master.sudo(question.script))

    sources = {}
    for sha256 in _missing(session, held):
        source = session.store.archive(sha256)
        if source is None:
            raise ClusterError(
                f"{master.name} lacks the archive of {subjects[sha256]}, and it is missing here."
                f" Install it again: {archives.remedies(session.spec)[sha256]}"
            )
        sources[sha256] = source
    if sources:
        names = list(dict.fromkeys(subjects[sha256] for sha256 in sources))
        with session.report.step(f"send {listed(names)} to {master.name}"):
            _send(session, master, sources)


def _send(session: Session, master: MasterHost, sources: Mapping[str, Path]) -> None:
    sizes = {sha256: source.stat().st_size for sha256, source in sources.items()}
    total = sum(sizes.values())

    def show(percent: int) -> None:
        if total > 10 * SLOWEST:
            session.report.node(master.name, f"{percent} % sent")

    def stream(write: Callable[[bytes], object]) -> None:
        archive.send(list(sources.values()), write, show)

    session.known.master.clear()
    master.sudo(
        archives.receive_script(session.spec, sizes), stdin=stream, timeout=COMMAND_TIMEOUT + total / SLOWEST
    )


def prune(session: Session, master: MasterHost) -> None:
    """Delete the archives that the specification does not name, here and on the master."""
    kept = list(archives.subjects(session.spec))
    master.sudo(archives.prune_script(session.spec, kept))
    session.store.prune_archives(kept)

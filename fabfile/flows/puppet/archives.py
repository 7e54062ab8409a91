"""The archives of a cluster: kept here, and served to the nodes by the Puppet master."""

import base64
from collections.abc import Callable, Iterable, Mapping
from functools import partial
from pathlib import Path

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.puppet import archives
from ...core.releases import history
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...effects.files import archive
from ...effects.files.text import writing
from ...effects.ssh.runner import COMMAND_TIMEOUT
from ..session import Session
from . import host
from .host import MasterHost

# The assumed minimum speed of a connection in bytes per second: an upload gives no response until its end.
SLOWEST = 100_000
# The bytes of a download that one command prints.
_PART = 8 << 20


def sizes(spec: ClusterSpec) -> Question[dict[str, int]]:
    """The sizes of the cluster's archives on a master in bytes, by checksum."""
    return Question(archives.list_script(spec), lambda result: archives.parse_list(result.out))


def awaited(session: Session) -> dict[str, str]:
    """The subjects of the archives by checksum, without those that other deployments are still uploading."""
    return archives.subjects(history.without_deployments(session.spec, session.turn.others))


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
    for sha256 in awaited(session):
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
    send(session, master, sources, partial(archives.receive_script, session.spec))


def send(
    session: Session,
    machine: MasterHost,
    sources: Mapping[str, Path],
    receive_script: Callable[[Mapping[str, int]], str],
) -> None:
    """Upload archives, by their checksums.  `receive_script` gets their sizes."""
    if not sources:
        return
    sizes = {sha256: source.stat().st_size for sha256, source in sources.items()}
    total = sum(sizes.values())

    def show(percent: int) -> None:
        if total > 10 * SLOWEST:
            session.report.node(machine.name, f"{percent} % sent")

    def stream(write: Callable[[bytes], object]) -> None:
        archive.send(list(sources.values()), write, show)

    with session.report.step(f"send {named(session.spec, sources)} to {machine.name}"):
        machine.sudo(receive_script(sizes), stdin=stream, timeout=COMMAND_TIMEOUT + total / SLOWEST)


def named(spec: ClusterSpec, checksums: Iterable[str]) -> str:
    """The subjects of those archives, for a message."""
    subjects = archives.subjects(spec)
    return listed(list(dict.fromkeys(subjects[sha256] for sha256 in checksums)))


def download(session: Session, sha256: str, size: int, path: Path) -> None:
    """Save an archive of the master as that file.  Raises ClusterError."""
    master = host.find(session)
    with writing(path), path.open("wb") as file:
        for offset in range(0, size, _PART):
            [result] = master.look([archives.send_script(session.spec, sha256, offset, _PART)])
            file.write(base64.b64decode(result.out))
    if archive.checksum(str(path)) != sha256:
        raise ClusterError(f"the archive {sha256} on {master.name} is damaged")


def prune(session: Session, master: MasterHost) -> None:
    """Delete the archives that the specification does not name, here and on the master."""
    if session.turn.others:
        return
    kept = list(archives.subjects(session.spec))
    master.sudo(archives.prune_script(session.spec, kept))
    session.store.prune_archives(kept)

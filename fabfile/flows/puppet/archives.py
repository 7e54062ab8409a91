"""The archives of a cluster: kept here, and served to the nodes by the Puppet master."""

import base64
from collections.abc import Callable, Mapping
from pathlib import Path

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.puppet import archives
from ...core.releases import history
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...effects.files import archive, objects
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

    master.sudo(
        archives.receive_script(session.spec, sizes), stdin=stream, timeout=COMMAND_TIMEOUT + total / SLOWEST
    )


def retrieve(session: Session) -> None:
    """Download the archives that another home has uploaded: a new master will need them.

    Most commands work without them, so a failure is a warning.
    """
    subjects = archives.subjects(session.spec)
    lacking = [sha256 for sha256 in subjects if session.store.archive(sha256) is None]
    if not lacking or not session.store.state().certified:
        return
    try:
        held = host.ask(session, sizes(session.spec))
        for sha256 in lacking:
            if sha256 in held:
                with session.report.step(f"fetch {subjects[sha256]}"):
                    _download(session, sha256, held[sha256])
    except ClusterError as error:
        names = list(dict.fromkeys(subjects[sha256] for sha256 in lacking))
        session.report.warn(f"this computer lacks the files of {listed(names)}: {error}")


def _download(session: Session, sha256: str, size: int) -> None:
    master = host.find(session)
    with session.store.scratch() as scratch:
        path = scratch / "archive"
        with writing(path), path.open("wb") as file:
            for offset in range(0, size, _PART):
                [result] = master.look([archives.send_script(session.spec, sha256, offset, _PART)])
                file.write(base64.b64decode(result.out))
        if archive.checksum(str(path)) != sha256:
            raise ClusterError(f"the archive {sha256} on {master.name} is damaged")
        releases = [release for release in history.stored(session.spec) if not release.content.image]
        is_release = any(sha256 in dict(release.content.archives) for release in releases)
        session.store.adopt_archive(path, sha256, objects.listing(path) if is_release else None)


def prune(session: Session, master: MasterHost) -> None:
    """Delete the archives that the specification does not name, here and on the master."""
    kept = list(archives.subjects(session.spec))
    master.sudo(archives.prune_script(session.spec, kept))
    session.store.prune_archives(kept)

"""Carry archives between this computer and the cluster: through the Puppet master, or else through nodes."""

import os
from collections.abc import Callable, Collection
from contextlib import suppress
from functools import partial
from pathlib import Path

from ...core import depot
from ...core.errors import ClusterError, NodeError
from ...core.puppet.archives import subjects
from ...core.releases import history
from ...core.spec.node import Node
from ...effects.files import archive, objects
from ...effects.files.text import writing
from ..puppet import archives as on_master
from ..puppet import host
from ..puppet.host import MasterHost
from ..session import Session

_CHUNK = 1 << 20  # bytes

# Saves an archive as a file.  Raises ClusterError.
Download = Callable[[Path], None]


def upload_missing(session: Session) -> None:
    """Upload the archives that the cluster lacks, once.  The nodes fetch them from there."""
    if not host.is_down(session):
        on_master.supply(session, host.find(session))
        return

    holdings = session.answers(session.running(), depot.ARCHIVES)
    sources = {}
    for release in history.stored(history.without_deployments(session.spec, session.turn.others)):
        for sha256, _ in release.content.archives:
            source = session.store.archive(sha256)
            if source and not any(sha256 in held for held in holdings.values()):
                sources[sha256] = source
    responding = [node for node in session.running() if node.name in holdings]
    if responding:
        stand_in = MasterHost(session, session.remote, responding[0])
        on_master.send(session, stand_in, sources, depot.receive_script)


def prune(session: Session) -> None:
    """Delete the archives that the specification does not name.  Nodes delete theirs by the manifest."""
    if session.turn.others:
        return
    if host.is_down(session):
        session.store.prune_archives(list(subjects(session.spec)))
    else:
        on_master.prune(session, host.find(session))


def locate(session: Session, checksums: Collection[str]) -> dict[str, Download]:
    """The download of each of those archives that a responding machine has, by checksum."""
    downloads: dict[str, Download] = {}
    with suppress(ClusterError):
        sizes = {} if host.is_down(session) else host.ask(session, on_master.sizes(session.spec))
        for sha256 in sizes.keys() & checksums:
            downloads[sha256] = partial(on_master.download, session, sha256, sizes[sha256])
    if len(downloads) == len(checksums):
        return downloads

    with suppress(ClusterError):
        holdings = session.answers(session.running(), depot.ARCHIVES)
        for node in session.running():
            for sha256 in holdings.get(node.name, {}).keys() & checksums:
                downloads.setdefault(sha256, partial(download, session, node, sha256))
    return downloads


def download_missing(session: Session) -> None:
    """Download the archives that another home has uploaded: a new master will need them.

    Most commands work without them, so a failure is a warning.  Archives that only a lost machine has are
    left for a later command.
    """
    titles = on_master.awaited(session)
    lacking = [sha256 for sha256 in titles if session.store.archive(sha256) is None]
    if not lacking or not session.store.state().certified:
        return
    try:
        for sha256, save in sorted(locate(session, lacking).items()):
            with session.report.step(f"fetch {titles[sha256]}"):
                _adopt(session, sha256, save)
            lacking.remove(sha256)
    except ClusterError as error:
        names = on_master.named(session.spec, lacking)
        session.report.warn(f"this computer lacks the files of {names}: {error}")


def _adopt(session: Session, sha256: str, save: Download) -> None:
    sources = [release for release in history.stored(session.spec) if not release.content.image]
    is_source = any(sha256 in dict(release.content.archives) for release in sources)
    with session.store.scratch() as scratch:
        path = scratch / "archive"
        save(path)
        session.store.adopt_archive(path, sha256, objects.listing(path) if is_source else None)


def download(session: Session, node: Node, sha256: str, path: Path) -> None:
    """Save an archive of a node as that file.  Raises NodeError."""

    def save(read: Callable[[int], bytes]) -> None:
        with writing(path), path.open("wb") as file:
            while chunk := read(_CHUNK):
                file.write(chunk)
            file.flush()
            os.fsync(file.fileno())

    session.remote.receive(node, depot.send_script(sha256), save, sudo=True)
    if archive.checksum(str(path)) != sha256:
        raise NodeError(node.name, f"has a damaged archive: {sha256}")

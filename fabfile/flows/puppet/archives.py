"""Archives of Sirikata: kept here, served to the nodes by the Puppet master."""

from collections.abc import Mapping
from pathlib import Path

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.sirikata import release as releases
from ...core.sirikata.release import Release
from ...core.spec.cluster import ClusterSpec
from ...effects.files import archive
from ...effects.ssh.runner import COMMAND_TIMEOUT
from ..session import Session
from . import host
from .host import MasterHost

# The assumed minimum speed of a connection in bytes per second: an upload gives no response until its end.
SLOWEST = 100_000


def served(spec: ClusterSpec) -> list[Release]:
    """The versions that the nodes download from the master."""
    return [release for release in (releases.current(spec), releases.before(spec)) if release.served]


def sizes(spec: ClusterSpec) -> Question[dict[str, int]]:
    """The sizes of the cluster's archives on a master in bytes, by checksum."""
    return Question(releases.list_script(spec), lambda result: releases.parse_list(result.out))


def missing(session: Session) -> list[Release]:
    """The versions whose archives the master lacks.  Raises ClusterError if it does not respond."""
    if not served(session.spec):
        return []
    return _missing(session, host.ask(session, sizes(session.spec)))


def _missing(session: Session, held: Mapping[str, int]) -> list[Release]:
    lacking = []
    for release in served(session.spec):
        source = session.store.archive(release.sha256)
        if source is None:
            # The cluster runs without the previous version.
            if release == releases.current(session.spec) and release.sha256 not in held:
                lacking.append(release)
        elif held.get(release.sha256) != source.stat().st_size:
            lacking.append(release)
    return lacking


def supply(session: Session, master: MasterHost) -> None:
    """Upload the archives that a configured master lacks.  Raises ClusterError if the present one is lost."""
    if not served(session.spec):
        return
    question = sizes(session.spec)
    held = question.read(master.sudo(question.script))
    for release in _missing(session, held):
        source = session.store.archive(release.sha256)
        if source is None:
            raise ClusterError(
                f"{master.name} lacks the archive of Sirikata {release.short}, and it is missing here."
                f" Install it again: fab sirikata.sync {session.spec.name} ARCHIVE"
            )
        _send(session, master, release, source)


def _send(session: Session, master: MasterHost, release: Release, source: Path) -> None:
    with session.report.step(f"send Sirikata {release.short} to {master.name}"):
        master.sudo(
            releases.receive_script(session.spec, release.sha256),
            stdin=lambda write: archive.send(
                source, write, lambda done: session.report.node(master.name, f"{done} % sent")
            ),
            timeout=COMMAND_TIMEOUT + source.stat().st_size / SLOWEST,
        )


def prune(session: Session, master: MasterHost) -> None:
    """Delete all archives except those of the present and the previous version, here and on the master."""
    versions = (releases.current(session.spec), releases.before(session.spec))
    kept = [release.sha256 for release in versions if release.sha256]
    master.sudo(releases.prune_script(session.spec, kept))
    session.store.prune_archives(kept)

"""Archives of Sirikata: pack them, install them on every node, roll back."""

from dataclasses import dataclass
from functools import partial
from pathlib import Path

from ...core.errors import Problem, UsageError, named
from ...core.files.transfer import is_sha256, parse_checksum
from ...core.preview import Step
from ...core.report import Report
from ...core.sirikata import archive as content
from ...core.sirikata import release as releases
from ...core.sirikata.release import Release
from ...effects import changes
from ...effects.files import archive
from ...effects.files.text import expanded
from ...node.shared.contract import SERVED_ARCHIVES
from ..pacemaker import quorum, settling
from ..puppet import host
from ..session import Session
from .rollout import RolledOut, roll_out


@dataclass(frozen=True, kw_only=True)
class Packed:
    """A packed archive: path, checksum, size in bytes, number of files and links."""

    path: str
    sha256: str
    size: int
    files: int


def pack(folder: str, output: str, report: Report) -> Packed:
    """Pack bin/, lib/ and share/ of a folder, and write the checksum beside the archive.

    The same content yields identical bytes.  Raises UsageError with everything that cannot be packed.
    """
    archive.check_place(output, folder, content.FOLDERS)
    entries = archive.scan(folder, content.FOLDERS)
    if problems := content.problems(folder, entries, content.FOLDERS):
        raise UsageError(problems)
    files = len([entry for entry in entries if entry.kind != "folder"])
    changes.begin(
        Step(output, f"write an archive of {files} files of {folder}, and {output}.sha256 beside it")
    )
    with report.step(f"pack {files} files"):
        sha256, size = archive.write(folder, entries, output)
    return Packed(path=output, sha256=sha256, size=size, files=files)


def sync(session: Session, source: str, sha256: str) -> RolledOut:
    """Install an archive, a local file or a URL, on every node, and restart its services.

    `sha256` is the expected checksum; empty: the one that is published beside the archive, though not over
    plain HTTP.  May be interrupted and repeated.  Raises UsageError before anything is changed; ClusterError
    if no node takes the archive, which changes nothing; NodeFailures if some nodes do not; ClusterError if a
    service does not run with it, after the return to the former version.
    """
    _require_cluster(session)
    if releases.is_url(source):
        release = _resolve_url(session, source, sha256)
    else:
        release = _store_archive(session, source, sha256)
    session.store.update_state(rolling_back_to="")
    return roll_out(session, release)


def rollback(session: Session) -> RolledOut:
    """Restore the previous version on every node.

    An interrupted rollback is completed, not reverted.  Raises UsageError if there is no other version,
    otherwise like `sync`.
    """
    now = releases.current(session.spec)
    before = releases.before(session.spec)
    unfinished = session.store.state().rolling_back_to
    target = now if unfinished and unfinished == now.sha256 else before
    if not target.sha256:
        raise UsageError(
            f"{session.spec.name!r} has no previous version of Sirikata, only {now.short}. To install"
            f" another: fab sirikata.sync {session.spec.name} ARCHIVE"
        )
    _require_cluster(session)
    session.store.update_state(rolling_back_to=target.sha256)
    result = roll_out(session, target)
    session.store.update_state(rolling_back_to="")
    return result


def _require_cluster(session: Session) -> None:
    """Raise ClusterError unless nodes run and have quorum, and the Puppet master runs."""
    session.running()
    settling.require_free(session, quorum.require(session), [])
    host.find(session)


def _store_archive(session: Session, source: str, sha256: str) -> Release:
    """A file as a release: checked, and kept here for the master."""
    name = Path(source).name
    with session.report.step(f"check {name}"):
        problems = releases.checksum_problems(sha256)
        try:
            problems += content.problems(source, archive.read(source), content.FOLDERS[:1])
        except UsageError as error:
            raise UsageError([*problems, *error.problems]) from error
        actual = archive.checksum(source)
        checksum_file = archive.beside(source)
        published = parse_checksum(checksum_file, name) if checksum_file is not None else None
        if checksum_file is not None and published != actual:
            text = (
                f"its checksum is {actual[:12]}…, but {source}.sha256 says {(published or 'none')[:12]}…: one"
                " of them is damaged or belongs to another version. Download both again"
            )
            problems.append(Problem(source, "archive", text))
        if is_sha256(sha256) and sha256.lower() != actual:
            text = f"its checksum is {actual}, but {named('sha256')} is {sha256.lower()}"
            problems.append(Problem(source, "sha256", text))
        if problems:
            raise UsageError(problems)
        if session.store.archive(actual) is None:
            keep = partial(session.store.keep_archive, expanded(source), actual)
            changes.do(keep, Step(name, "keep a copy here"))
    return Release(url=f"{SERVED_ARCHIVES}{actual}", sha256=actual)


def _resolve_url(session: Session, url: str, sha256: str) -> Release:
    """A URL as a release.

    A node reads its checksum: nodes download the archive, and this machine may not reach the URL.
    """
    if problems := releases.url_problems(url) + releases.checksum_problems(sha256):
        raise UsageError(problems)
    if not sha256 and url.startswith("http://"):
        text = (
            f"over plain HTTP, an attacker can alter {url}.sha256 like the archive itself. Add"
            f" {named('sha256')}, which sha256sum ARCHIVE prints, or use an https URL"
        )
        raise UsageError(Problem("", "sha256", text))
    if not sha256:
        node = session.running()[0]
        with session.report.step(f"read {url}.sha256 on {node.name}"):
            answer = session.remote.run(node, releases.published_checksum_script(url), check=False)
        checksum = parse_checksum(answer.out, url.rpartition("/")[2]) if answer.ok else None
        if checksum is None:
            missing = "it does not contain a checksum of the archive"
            why = missing if answer.ok else answer.last_words.rpartition("\n")[2]
            text = f"{node.name} cannot read {url}.sha256: {why}. Add the checksum by {named('sha256')}"
            raise UsageError(Problem("", "sha256", text))
        sha256 = checksum
    return Release(url=url, sha256=sha256.lower())

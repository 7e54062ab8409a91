"""Files of this host that Puppet keeps on the nodes, also on later ones."""

import os
import stat
from dataclasses import replace
from pathlib import Path

from ...core.clusterfile.wanted import Wanted
from ...core.errors import NotFound, Problem, UsageError, shown
from ...core.files.transfer import Moved, path_problems, target
from ...core.puppet.software import applies
from ...core.report import listed
from ...core.spec.software import MOST_ENTRIES, KeptEntry, KeptFile
from ...effects.files import archive, tree
from .. import loop
from ..session import Session
from . import checks, phase


def keep(
    session: Session, source: str, path: str, *, sudo: bool = False, node_type: str = ""
) -> dict[str, Moved]:
    """Keep a file or folder at `path` on all nodes, or on those of a type.  Returns the copies, by node.

    Raises UsageError with every problem; otherwise like change.apply().
    """
    kept, moved = read(session, source, path, sudo=sudo, node_type=node_type)
    software = session.spec.software
    others = [other for other in software.files if (other.path, other.type) != (kept.path, kept.type)]
    wanted = replace(software, files=software.files if kept in software.files else (*others, kept))
    checks.require_valid(session, wanted, node_type)
    loop.run(session, phase.of_command(Wanted(software=wanted)))

    nodes = [
        node for node in session.members() if node.running and applies(session.spec, node_type, node.index)
    ]
    return {node.name: moved for node in nodes}


def read(session: Session, source: str, path: str, *, sudo: bool, node_type: str) -> tuple[KeptFile, Moved]:
    """Copy the contents of a file or folder into the cluster's folder.  Raises UsageError."""
    problems = path_problems(path, "path", "the target")
    try:
        content = tree.look(source, "source")
    except UsageError as error:
        raise UsageError([*error.problems, *problems]) from error
    if len(content.entries) > MOST_ENTRIES:
        text = f"{source} has {len(content.entries)} entries, but the nodes keep at most {MOST_ENTRIES}"
        problems.append(Problem("", "source", f"{text}. Deliver a program as the source of its service"))
    if problems:
        raise UsageError(problems)

    destination = target(path, content.path.name)
    if content.kind == "folder" and destination.count("/") == 1:
        text = f"{destination} is a folder of the system. End it with a slash to put the folder into it"
        raise UsageError(Problem("", "path", text))
    entries = []
    for local in content.entries:
        entries.append(_entry(session, local, (destination / local.relative_to(content.path)).as_posix()))
    kept = KeptFile(
        path=destination, source=str(content.path), sudo=sudo, type=node_type, entries=tuple(entries)
    )
    return kept, Moved(path=destination, kind=content.kind, files=content.files, bytes=content.bytes)


def _entry(session: Session, local: Path, path: str) -> KeptEntry:
    mode = stat.S_IMODE(local.lstat().st_mode)
    if local.is_symlink():
        return KeptEntry(path=path, kind="link", mode=0, content=os.readlink(local))
    if local.is_dir():
        return KeptEntry(path=path, kind="folder", mode=mode)
    sha256 = archive.checksum(str(local))
    if session.store.archive(sha256) is None:
        session.store.keep_archive(local, sha256)
    return KeptEntry(path=path, kind="file", mode=mode, content=sha256)


def remove(session: Session, path: str) -> None:
    """No longer keep the file or folder at a path.  The nodes' copies stay.  Raises NotFound."""
    software = session.spec.software
    rest = tuple(kept for kept in software.files if kept.path != path.rstrip("/"))
    if rest == software.files:
        known = listed([kept.path for kept in software.files]) or "none"
        raise NotFound(f"{session.spec.name!r} keeps no file {shown(path)} (known: {known})")
    loop.run(session, phase.of_command(Wanted(software=replace(software, files=rest))))

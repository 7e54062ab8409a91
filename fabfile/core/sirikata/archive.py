"""The contents of a Sirikata archive, checked."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final

from ..errors import Problem
from ..releases.entries import Entry, as_problems, by_path, faults, resolve

# The folders at the top of an archive.
FOLDERS: Final = ("bin", "lib", "share")


def problems(where: str, entries: Iterable[Entry], folders: Sequence[str]) -> list[Problem]:
    """Why a folder or an archive, named `where`, cannot be used as a build of Sirikata.

    At most 20 problems, and the number of the others.  `folders` are required at its top.
    """
    known = by_path(entries)
    return as_problems(where, [*_layout_faults(known, folders), *faults(known)])


def _layout_faults(known: Mapping[str, Entry], folders: Sequence[str]) -> Iterator[str]:
    top = ", ".join(sorted(path for path in known if "/" not in path))
    if missing := [f"{folder}/" for folder in folders if folder not in known]:
        there = f", only {top}" if top else ""
        wanted = "A build of Sirikata has bin/, lib/ and share/ there"
        yield f"no {', no '.join(missing)} at the top{there}. {wanted}"
    for folder in folders:
        if folder in known and known[folder].kind != "folder":
            yield f"{folder} is not a folder"
    programs = [
        known.get(resolve(path, known) or "")
        for path in known
        if path.startswith("bin/") and path.count("/") == 1
    ]
    programs = [known.get(each.target) if each and each.kind == "hard link" else each for each in programs]
    if "bin" in known and not any(each and each.kind == "file" and each.executable for each in programs):
        yield "no file in bin/ is executable: chmod +x the programs"

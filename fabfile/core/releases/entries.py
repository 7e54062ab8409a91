"""The entries of a folder or an archive, checked.  Linux manual pages: path_resolution(7)."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from typing import Literal

from ..errors import Problem

# As the kernel does (path_resolution(7)).
_MOST_LINKS = 40
_MOST_PROBLEMS = 20

Kind = Literal["file", "folder", "link", "hard link", "other"]


@dataclass(frozen=True, kw_only=True)
class Entry:
    """A file, a folder or a link in a folder or an archive.

    path    from its top, without a slash at either end
    target  of a link: as it is written; of a hard link: a path from the top
    what    of an entry of kind `other`: what it is, for example `a socket`
    size    of a file, in bytes
    """

    path: str
    kind: Kind
    executable: bool = False
    target: str = ""
    what: str = ""
    size: int = field(default=0, compare=False)


def by_path(entries: Iterable[Entry]) -> dict[str, Entry]:
    """The entries, and the folders that an archive only implies."""
    known = {entry.path: entry for entry in entries if entry.path}
    for path in [path for path in known if not _leaves(path)]:
        while path := path.rpartition("/")[0]:
            known.setdefault(path, Entry(path=path, kind="folder"))
    return known


def faults(known: Mapping[str, Entry]) -> Iterator[str]:
    """Why entries cannot be unpacked safely and completely."""
    for path, entry in sorted(known.items()):
        link = f"{path!r} is a {entry.kind} to {entry.target!r}"
        parent = known.get(path.rpartition("/")[0])
        if _leaves(path):
            yield f"{path!r} would be unpacked outside of its folder"
        elif parent and parent.kind != "folder":
            yield f"{path!r} is below {parent.path!r}, which is not a folder"
        elif entry.kind == "other":
            yield f"{path!r} is {entry.what}; only files, folders and links can be packed"
        elif entry.kind == "link" and entry.target.startswith("/"):
            yield f"{link}: make it relative, since nodes unpack it to another folder"
        elif (entry.kind == "hard link" and entry.target not in known) or (
            entry.kind == "link" and resolve(path, known) is None
        ):
            yield f"{link}, which is not in the archive"


def as_problems(where: str, texts: Iterable[str]) -> list[Problem]:
    """At most 20 problems of a folder or an archive, and the number of the others."""
    shown = list(texts)
    more = len(shown) - _MOST_PROBLEMS
    if more > 0:
        shown[_MOST_PROBLEMS:] = [f"and {more} more problems like these"]
    return [Problem(where, "", text) for text in shown]


def _leaves(path: str) -> bool:
    """Whether a path would leave the folder that it is unpacked in."""
    return path.startswith("/") or ".." in path.split("/")


def resolve(path: str, known: Mapping[str, Entry]) -> str | None:
    """The path in the archive after following links.

    None if it is outside of the archive or does not exist.
    """
    ahead, here, links = path.split("/")[::-1], list[str](), 0
    while ahead:
        match ahead.pop():
            case "" | ".":
                continue
            case ".." if not here:
                return None
            case "..":
                here.pop()
                continue
            case part:
                here.append(part)
        entry = known.get("/".join(here))
        if entry is None:
            return None
        if entry.kind == "link":
            links += 1
            if links > _MOST_LINKS or entry.target.startswith("/"):
                return None
            here.pop()
            ahead += entry.target.split("/")[::-1]
    return "/".join(here)

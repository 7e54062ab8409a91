"""What nodes need besides the cluster: packages, system users, files, and Puppet code of the user's."""

import re
from dataclasses import dataclass
from typing import Final, Literal

from .. import limits
from ..errors import Problem, shown
from .names import is_new_user

Kind = Literal["package", "user", "class"]
# Every entry is a resource of Puppet, and costs a request to its master in each run.
MOST_ENTRIES: Final = 500

# Debian Policy 5.6.1.  apt removes a package whose name ends in a dash.
_PACKAGE = re.compile(r"[a-z0-9][a-z0-9+.-]{0,200}[a-z0-9+]")
# Puppet documentation, "Reserved words and acceptable names".
_CLASS = re.compile(r"[a-z][a-z0-9_]*(::[a-z][a-z0-9_]*)*")


@dataclass(frozen=True, order=True)
class Need:
    """A package, a system user or a Puppet class, for the nodes of a `type`; empty: for all nodes."""

    kind: Kind
    name: str
    type: str = ""


@dataclass(frozen=True, kw_only=True)
class KeptEntry:
    """A file, a folder or a symbolic link on the nodes.

    content  the checksum of a file, or the target of a link
    """

    path: str
    kind: Literal["file", "folder", "link"]
    mode: int
    content: str = ""


@dataclass(frozen=True, kw_only=True)
class KeptFile:
    """A file or folder of this host that Puppet keeps at `path` on the nodes of a `type`, or on all.

    sudo     whether it belongs to root, and not to the account that this tool logs in with
    entries  its content at the time when it was read from `source`
    """

    path: str
    source: str
    sudo: bool = False
    type: str = ""
    entries: tuple[KeptEntry, ...] = ()


@dataclass(frozen=True, kw_only=True)
class Software:
    """Everything that Puppet adds to the nodes for the user.

    code         the folder of this host with the user's Puppet modules and Hiera data
    code_sha256  the checksum of its archive
    """

    needs: tuple[Need, ...] = ()
    files: tuple[KeptFile, ...] = ()
    code: str = ""
    code_sha256: str = ""

    def __bool__(self) -> bool:
        return bool(self.needs or self.files or self.code)


def problems(software: Software) -> list[Problem]:
    """Every problem of names and paths."""
    found = []
    for need in software.needs:
        if expected := _expected_name(need):
            found.append(Problem("", need.kind, f"{shown(need.name)} is not the name of {expected}"))

    entries = [entry for kept in software.files for entry in kept.entries]
    if len(entries) > MOST_ENTRIES:
        text = (
            f"the nodes would keep {len(entries)} files, folders and links, but the limit is {MOST_ENTRIES}."
            " Deliver a program as the source of its service"
        )
        found.append(Problem("", "files", text))
    for entry in entries:
        # Hiera would replace what follows "%{".
        if not limits.is_path(entry.path) or "%{" in entry.path + entry.content:
            found.append(
                Problem("", "files", f"Puppet cannot manage the path {shown(entry.path)}: rename it")
            )
    return found + _overlaps(software.files)


def _expected_name(need: Need) -> str:
    """What the name should be, if it is invalid; else empty."""
    if need.kind == "package" and not _PACKAGE.fullmatch(need.name):
        return "a Debian package, such as memcached"
    if need.kind == "user" and not is_new_user(need.name):
        return "a user: use lower-case letters, digits, '_' and '-', such as app"
    if need.kind == "class" and not _CLASS.fullmatch(need.name):
        return "a Puppet class, such as profile::web"
    return ""


def _overlaps(files: tuple[KeptFile, ...]) -> list[Problem]:
    """Kept files within others, which some node would get twice."""
    found = []
    for outer in files:
        for inner in files:
            on_the_same_node = outer.type == inner.type or not (outer.type and inner.type)
            if inner is not outer and on_the_same_node and f"{inner.path}/".startswith(f"{outer.path}/"):
                text = f"{inner.path} would be kept twice, also as a part of {outer.path}: keep one of them"
                found.append(Problem("", "files", text))
    return found

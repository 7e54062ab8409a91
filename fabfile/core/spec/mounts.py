"""The writable folders of a service: `VOLUME:PATH[:ro]`, and `PATH[:MODE]` of `scratch`.

The checks return problems as predicates of their option, like those in service_checks.py.
"""

import posixpath
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from ...node.shared.contract import REDIS_FOLDER, RELEASES_FOLDER, VOLUMES_FOLDER
from ..errors import shown

VOLUME_NAME: Final = r"[a-z][a-z0-9_-]{0,30}"
# The volumes and scratch folders of one service, whose paths systemd gets in one argument.
MOST: Final = 1000
# systemd separates paths by spaces and colons.
PATH = re.compile(r"[A-Za-z0-9._@+/-]{1,200}")
# Commas cannot join modes, since they separate the mounts of a flag.  Every mount is `direct`.
_MODES = ("", "ro", "rw", "direct", "ro:direct", "rw:direct", "direct:ro", "direct:rw")
# No mount may hide these folders.
_SYSTEM = ("/etc", "/home", "/root", "/usr/local", "/usr/share", "/var/cache", "/var/log")
# Nor anything in these.
_CLOSED = (
    *("/bin", "/boot", "/dev", "/lib", "/lib64", "/proc", "/run", "/sbin", "/sys", "/var/run"),
    *("/usr/bin", "/usr/lib", "/usr/lib64", "/usr/sbin", "/etc/sirikata-cluster", RELEASES_FOLDER),
    *(VOLUMES_FOLDER, REDIS_FOLDER, "/var/lib/sirikata-etcd"),
)
_CLOSED_PREFIXES = tuple(f"{folder}/" for folder in _CLOSED)
_PROTECTED_PREFIXES = tuple(f"{folder}/" for folder in (*_SYSTEM, *_CLOSED))


@dataclass(frozen=True)
class Mount:
    """A volume in a service.  `path` is absolute, or relative to its release."""

    volume: str
    path: str
    is_read_only: bool = False


def parse(text: str) -> Mount:
    """The parts of an item of `volumes`, which need not be valid."""
    volume, _, rest = text.partition(":")
    path, _, mode = rest.partition(":")
    return Mount(volume, posixpath.normpath(path), "ro" in mode.split(":"))


def volume_problems(texts: tuple[str, ...], *, in_container: bool = False) -> list[str]:
    """The problems of the items of `volumes`, each by itself."""
    problems = []
    for text in texts:
        volume, _, rest = text.partition(":")
        path, _, mode = rest.partition(":")
        if volume.startswith((".", "/", "~")):
            problems.append(_host_folder_problem(text, path or volume, is_read_only=mode == "ro"))
        elif not re.fullmatch(VOLUME_NAME, volume) or not path or mode not in _MODES:
            problems.append(f"must be VOLUME:PATH or VOLUME:PATH:ro, as in media:./media, got {shown(text)}")
        else:
            problems += path_problems((path,), in_container=in_container)
    return problems


def _host_folder_problem(text: str, path: str, *, is_read_only: bool) -> str:
    """For a bind mount or an anonymous volume of Compose."""
    if is_read_only:
        remedy = "Name each file in 'configs', or keep them on all nodes by 'files:'"
    else:
        remedy = f"Declare a volume at the top of the file, as 'volumes: {{data: }}', and write data:{path}"
    return f"must start with the name of a volume, since a service moves, got {shown(text)}. {remedy}"


def scratch_path(text: str) -> str:
    """The path in an item of `scratch`, which need not be valid."""
    return posixpath.normpath(text.partition(":")[0])


def scratch_problems(texts: tuple[str, ...], *, in_container: bool = False) -> list[str]:
    """The problems of the items of `scratch`, each by itself."""
    problems = []
    for text in texts:
        path, colon, mode = text.partition(":")
        if colon and not re.fullmatch("[01]?[0-7]{3}", mode):
            problems.append(f"must be PATH or PATH:MODE, as in /srv/cache:755, got {shown(text)}")
        else:
            problems += path_problems((path,), in_container=in_container)
    return problems


def path_problems(paths: tuple[str, ...], *, in_container: bool = False) -> list[str]:
    """Why something cannot be mounted at these paths."""
    problems = []
    for text in paths:
        path = posixpath.normpath(re.sub("/+", "/", text))
        if not PATH.fullmatch(text) or text.startswith("WORKDIR"):
            wanted = "a path of letters, digits and . _ @ + - /, without placeholders"
            problems.append(f"must have {wanted}, got {shown(text)}")
        elif path == "." or path.split("/")[0] == "..":
            problems.append(f"must have a folder inside the release, such as ./media, got {shown(text)}")
        elif _hides_kernel(path) if in_container else _hides_system(path):
            problems.append(f"would hide a system folder at {text}: choose one such as /srv/media")
    return problems


def container_path_problems(path: str) -> list[str]:
    if not path.startswith("/"):
        return [f"must be an absolute path in the container, got {shown(path)}"]
    return path_problems((path,), in_container=True)


def _hides_kernel(path: str) -> bool:
    return path in ("/", "/dev") or contains("/proc", path) or contains("/sys", path)


def _hides_system(path: str) -> bool:
    prefix = path.rstrip("/") + "/"
    covers = any(folder.startswith(prefix) for folder in _PROTECTED_PREFIXES)
    return covers or prefix.startswith(_CLOSED_PREFIXES)


def contains(folder: str, path: str) -> bool:
    """Whether a path is that folder, or below it."""
    return f"{posixpath.normpath(path)}/".startswith(posixpath.normpath(folder).rstrip("/") + "/")


def overlaps(paths: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Each path that lies in another one, paired with the outermost such folder, which comes first."""
    outer = ""
    # In this order, a folder is followed by all that it contains.
    for path in sorted(paths, key=lambda path: path.split("/")):
        if outer and contains(outer, path):
            yield outer, path
        else:
            outer = path

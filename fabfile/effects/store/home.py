"""The folder of all local files, and the clusters in it."""

import os
import pwd
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from ...core.errors import UsageError, shown
from ...core.spec.cluster import name_problems
from .. import changes
from ..files.text import expanded

HOME_VARIABLE = "SIRIKATA_CLUSTER_HOME"
_WAIT_VARIABLE = "SIRIKATA_CLUSTER_LOCK_WAIT"


def home() -> Path:
    """The folder of all local files; in a dry run, a copy of it."""
    run, real = changes.current(), own()
    if run is None or real in run.homes:
        return run.homes[real] if run else real
    # Links to the files, which stay there when the links are replaced or removed.
    copy = Path(tempfile.mkdtemp(prefix="sirikata-cluster-dry-run-"))
    for folder, _, files in os.walk(real / "clusters"):
        there = copy / Path(folder).relative_to(real)
        there.mkdir(parents=True, mode=0o700)
        for file in files:
            (there / file).symlink_to(Path(folder) / file)
    for document in real.glob("*.json"):
        (copy / document.name).symlink_to(document)
    run.homes[real] = copy
    return copy


def own() -> Path:
    """SIRIKATA_CLUSTER_HOME, else the user's data directory."""
    chosen = os.environ.get(HOME_VARIABLE)
    return expanded(chosen).absolute() if chosen else _user_folder("XDG_DATA_HOME", ".local/share")


def lock_wait(default: int = 0) -> int:
    """The seconds for which a command waits for a lock.  Raises UsageError if the variable is no number."""
    text = os.environ.get(_WAIT_VARIABLE) or str(default)
    if not (text.isascii() and text.isdecimal() and len(text) < 10):
        raise UsageError(f"{_WAIT_VARIABLE} must be a number of seconds, such as 600, got {shown(text)}")
    return int(text)


def log_path() -> Path:
    """The file of what nobody expected: in the same folder, else in the user's state directory."""
    chosen = os.environ.get(HOME_VARIABLE)
    return (own() if chosen else _user_folder("XDG_STATE_HOME", ".local/state")) / "log"


def _user_folder(variable: str, usual: str) -> Path:
    """Our folder in a directory of the user's (XDG Base Directory Specification; macOS has one for all)."""
    chosen, user = os.environ.get(variable, ""), os.environ.get("HOME", "")
    if not os.path.isabs(chosen):
        if not os.path.isabs(user):
            user = pwd.getpwuid(os.getuid()).pw_dir
        chosen = os.path.join(user, "Library/Application Support" if sys.platform == "darwin" else usual)
    return Path(chosen, "sirikata-cluster")


def full_folders() -> list[Path]:
    """The folders that this tool writes to and that have no space left."""
    found = []
    for folder in dict.fromkeys((own(), Path(tempfile.gettempdir()), Path.cwd())):
        with suppress(OSError):
            nearest = next(each for each in (folder, *folder.parents) if each.exists())
            space = os.statvfs(nearest)
            if not (space.f_bavail and (space.f_favail or not space.f_files)):
                found.append(folder)
    return found


def names() -> list[str]:
    """The sorted names of all clusters with a specification.  Raises UsageError if the folder is a file."""
    if own().exists() and not own().is_dir():
        raise UsageError(f"{own()} is not a folder: set {HOME_VARIABLE} to one")
    found = (path.parent.name for path in (home() / "clusters").glob("*/spec.json"))
    return sorted(name for name in found if not name_problems(name))

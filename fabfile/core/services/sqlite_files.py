"""The SQLite databases that the settings of a container name, and that none of its mounts keeps."""

import posixpath
import re
from collections.abc import Collection, Iterable

from ..spec.mounts import contains

_FILE = re.compile(r"(?<![\w./-])[\w./-]+\.(?:db|sqlite3?)(?![\w./-])")
# Other programs call their files .db, too, and so may a host be called.
_SIGN = re.compile(r"(?i)sqlite|=file:|data source=|(db|database)_?(path|file)=")
_URL = re.compile(r"(?i)sqlite[\w+]*:///")


def unkept(settings: Iterable[tuple[str, str]], folders: Collection[str]) -> dict[str, str]:
    """The path of each such database outside those folders, by the name of its setting."""
    paths = {}
    for name, value in settings:
        if not _SIGN.search(f"{name}={value}"):
            continue
        for path in _FILE.findall(_URL.sub(" ", value)):
            if not (contains("/tmp", path) or any(may_contain(folder, path) for folder in folders)):
                paths[name] = path
    return paths


def may_contain(folder: str, path: str) -> bool:
    """A path may be relative to a working folder that only the image knows, or have a URL's slashes."""
    parts = [part for part in posixpath.dirname(path).split("/") if part not in ("", ".", "..")]
    if contains(folder, "/" + "/".join(parts)):
        return True
    if path.startswith("/"):
        return False
    return not parts or any(folder.endswith("/" + "/".join(parts[: end + 1])) for end in range(len(parts)))

"""Gives each unchanged file of a build the time that it had in the build before.

Buildah repeats a step with `RUN --mount=type=bind` if a mounted file has another time.  Changed files still
get the present time, by which web servers and browsers notice them.
"""

import hashlib
import json
import os

from .. import files


def keep(context: str, record: str) -> None:
    """Set the times in a folder from the file `record`, and bring that up to date."""
    former: dict[str, int] = json.loads(files.read_text(record) or "{}")
    times = {}
    for folder, subfolders, names in os.walk(context):
        for name in (".", *subfolders, *names):
            path = os.path.normpath(f"{folder}/{name}")
            key = _checksum(path, context)
            times[key] = former.get(key, os.lstat(path).st_mtime_ns)
            os.utime(path, ns=(times[key], times[key]), follow_symlinks=False)
    files.replace(record, json.dumps(times).encode())


def _checksum(path: str, context: str) -> str:
    """Covers the path within the context, which is elsewhere in each build, and the content of a file."""
    digest = hashlib.sha256(os.fsencode(os.path.relpath(path, context)) + b"\0")
    if os.path.isfile(path) and not os.path.islink(path):
        with open(path, "rb") as file:
            hashlib.file_digest(file, lambda: digest)
    return digest.hexdigest()

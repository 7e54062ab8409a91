"""Keeps the files of a current release newer than those that they replace.

Web servers answer `If-Modified-Since` by the time of a file (RFC 9110, section 13.1.3).  After a rollback, or
a deployment that brings old content back, browsers would otherwise keep the files of the release before.
"""

import filecmp
import os
import stat
from collections.abc import Sequence

from ..shared.releases import layout
from ..shared.releases.messages import Release
from . import archives


def refresh(release: Release) -> None:
    """Give the present time to each file for which another release has a newer one with other content."""
    service = release["service"]
    names = archives.names_in(f"{layout.ROOT}/releases/{service}")
    ids = [name.removesuffix(".ready") for name in names if name.endswith(".ready")]
    if release["id"] not in ids or len(ids) == 1 or release.get("is_image"):
        return
    # A build may have very many files.  They are copies, so those of the latest build are the newest.
    latest = max(ids, key=lambda release_id: os.path.getmtime(layout.ready_file(service, release_id)))
    if release["build"] and latest == release["id"]:
        return

    folder = layout.release_folder(service, release["id"])
    others = [layout.release_folder(service, other) for other in ids if other != release["id"]]
    for parent, _, files in os.walk(folder):
        for name in files:
            path = f"{parent}/{name}"
            if _is_outdated(path, [other + path.removeprefix(folder) for other in others]):
                os.utime(path, follow_symlinks=False)
    os.utime(layout.ready_file(service, release["id"]))


def _is_outdated(path: str, rivals: Sequence[str]) -> bool:
    own = os.lstat(path)
    if not stat.S_ISREG(own.st_mode):
        return False
    for rival in rivals:
        is_newer = os.path.isfile(rival) and os.path.getmtime(rival) > own.st_mtime
        if is_newer and not filecmp.cmp(path, rival, shallow=False):
            return True
    return False

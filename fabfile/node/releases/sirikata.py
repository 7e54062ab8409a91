"""Sirikata's release: an unpacked archive, to which the link `current` leads."""

import os

from .. import files
from ..shared.releases import layout
from . import archives


def install(url: str, sha256: str, previous: str) -> None:
    """Put a version into use, and remove all others but the previous one.  Raises Rejected, OSError."""
    versions = f"{layout.SIRIKATA}/versions"
    current = f"{layout.SIRIKATA}/current"
    archives.install(url, sha256, f"{versions}/{sha256}", required="bin")

    # Renamed over the old link: there always is one, so services can start meanwhile.
    if os.path.realpath(current) != os.path.realpath(f"{versions}/{sha256}"):
        files.remove(f"{current}.new")
        os.symlink(f"{versions}/{sha256}", f"{current}.new")
        os.replace(f"{current}.new", current)

    # Since when each version is in use, and so which one a running service was started from.
    uses = f"{layout.SIRIKATA}/uses"
    if not files.read_text(uses).endswith(f" {sha256}\n"):
        line = f"{int(os.lstat(current).st_ctime)} {sha256}\n"
        files.replace(uses, files.read_bytes(uses) + line.encode())

    for name in archives.names_in(versions):
        if name not in (sha256, previous):
            archives.discard(f"{versions}/{name}")
    # Nodes of earlier versions keep their downloads there.
    archives.remove(f"{layout.SIRIKATA}/archives")

"""The check of a folder that was saved from a node, before the node is deleted."""

import gzip
import tarfile
import zlib
from pathlib import Path


def damage(archive: Path) -> str:
    """Why a compressed tar does not hold a whole folder; empty if it does, or if it has no entries."""
    try:
        with gzip.open(archive) as stream:
            with tarfile.open(fileobj=stream, mode="r|") as entries:
                top = entries.next()
            while stream.read(1 << 20):  # gzip compares its checksum at the end (RFC 1952)
                pass
    except (OSError, EOFError, tarfile.TarError, zlib.error) as error:
        return str(error)
    return "it holds no folder" if top and not top.isdir() else ""

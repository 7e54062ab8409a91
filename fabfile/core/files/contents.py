"""The files that a node should have."""

import io
import tarfile
from collections.abc import Mapping

from . import transfer

# Text and mode of each file, by its path.
Files = Mapping[str, tuple[str, int]]


def packed(files: Files) -> bytes:
    """The files as a tar, whose paths are relative to /."""
    written = io.BytesIO()
    with tarfile.open(mode="w", fileobj=written, format=tarfile.GNU_FORMAT) as tar:
        for path, (content, mode) in files.items():
            transfer.add(tar, path.removeprefix("/"), content.encode(), mode=mode)
    return written.getvalue()

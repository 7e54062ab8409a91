"""Staging an image: its missing blobs are fetched, and umoci(1) applies its layers."""

import json
import os
from collections.abc import Mapping

from .. import files
from ..commands import run
from ..releases.archives import Rejected
from . import blobs, packages


def unpack(description_sha256: str, sizes: Mapping[str, int], unpacked_bytes: int, folder: str) -> None:
    """Make the folder that containers/image.py reads.  `sizes`: of its blobs.  Raises Rejected, OSError."""
    packages.install(packages.RUNNING)
    blobs.begin_work()
    missing = blobs.missing(sizes)
    blobs.require_space(sum(sizes[sha256] for sha256 in missing) + unpacked_bytes)
    blobs.fetch(missing)

    description: blobs.Description = json.loads(files.read_bytes(blobs.path(description_sha256)))
    blobs.require_architecture(description["architecture"])
    blobs.make_layout(description["manifest"])
    # Images have programs with the setuid bit, and files of users whose ids mean others here.
    os.makedirs(folder, mode=0o700)
    result = run("umoci", "raw", "unpack", f"--image={blobs.LAYOUT}:{blobs.TAG}", f"{folder}/rootfs")
    if not result.ok:
        raise Rejected(f"the image cannot be unpacked: {result.reason}")
    files.replace(f"{folder}/image.json", json.dumps(description["settings"]).encode())

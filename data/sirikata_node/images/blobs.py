"""The blobs of this node, each of which is complete and on the disk.  OCI Image Format, "Image Layout"."""

import json
import os
import shutil
from collections.abc import Iterable
from typing import Any, TypedDict

from .. import files
from ..actions import must
from ..guard import disk
from ..releases import archives
from ..releases.archives import NoSpace, Rejected
from ..releases.layout import ROOT, blob_folder

HOME = f"{ROOT}/images"
FOLDER = blob_folder()
# Belongs to the holder of the lock of releases.
WORK = f"{HOME}/work"
LAYOUT = f"{WORK}/layout"
TAG = "image"
# The architectures whose names differ between Debian and images.
_ARCHITECTURES = {"armhf": "arm", "i386": "386", "ppc64el": "ppc64le"}


class Description(TypedDict):
    """`manifest` is an entry for index.json.  `settings` has Docker's additions, too, such as Healthcheck."""

    manifest: dict[str, Any]
    architecture: str
    settings: dict[str, Any]


def path(sha256: str) -> str:
    return f"{FOLDER}/{sha256}"


def begin_work() -> None:
    archives.remove(WORK)
    os.makedirs(ROOT, exist_ok=True)
    for folder in (HOME, FOLDER, WORK):
        os.makedirs(folder, mode=0o700, exist_ok=True)


def make_layout(*manifests: dict[str, Any]) -> None:
    """Make an OCI layout with all blobs.  They are links, so an interrupted program damages none of them."""
    os.makedirs(f"{LAYOUT}/blobs/sha256")
    for sha256 in os.listdir(FOLDER):
        os.link(path(sha256), f"{LAYOUT}/blobs/sha256/{sha256}")
    files.replace(f"{LAYOUT}/oci-layout", b'{"imageLayoutVersion": "1.0.0"}')
    files.replace(f"{LAYOUT}/index.json", json.dumps({"schemaVersion": 2, "manifests": manifests}).encode())


def adopt(folder: str, names: list[str]) -> None:
    """Move blobs here, once they are on the disk."""
    archives.flush(folder)
    for sha256 in names:
        os.replace(f"{folder}/{sha256}", path(sha256))


def missing(names: Iterable[str]) -> list[str]:
    return [sha256 for sha256 in names if not os.path.exists(path(sha256))]


def fetch(names: list[str]) -> None:
    """Download blobs, after begin_work().  Raises Rejected."""
    for sha256 in names:
        archives.download(f"{archives.SERVED}{sha256}", sha256, f"{WORK}/{sha256}")
    adopt(WORK, names)


def require_space(needed: int) -> None:
    """Raise NoSpace unless that many bytes fit beside the node's reserve."""
    needed += disk.space().reserve
    free = shutil.disk_usage(ROOT).free
    if free < needed:
        raise NoSpace(f"the image needs {needed >> 20} MiB in {ROOT}, but {free >> 20} MiB are free")


def own_architecture() -> str:
    debian = must("dpkg", "--print-architecture").strip()
    return _ARCHITECTURES.get(debian, debian)


def require_architecture(architecture: str) -> None:
    """Raise Rejected unless this node can run such an image."""
    own = own_architecture()
    if architecture != own:
        raise Rejected(
            f"the image is for {architecture}, but the node is {own}. Use an image for linux/{own}"
        )

"""The blobs of this node, each of which is complete and on the disk.  OCI Image Format, "Image Layout"."""

import hashlib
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
from ..shared.contract import SERVED_ARCHIVES
from ..shared.releases.layout import ROOT, blob_folder

HOME = f"{ROOT}/images"
FOLDER = blob_folder()
_WORKS = f"{HOME}/work"
WORK = f"{_WORKS}/{os.getpid()}"
LAYOUT = f"{WORK}/layout"
LAYOUT_BLOBS = f"{LAYOUT}/blobs/sha256"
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


def checksum(descriptor: dict[str, Any]) -> str:
    return str(descriptor["digest"]).removeprefix("sha256:")


def document(descriptor: dict[str, Any], folder: str = FOLDER) -> dict[str, Any]:
    """A manifest or a configuration among this node's blobs, or in that folder."""
    return dict(json.loads(files.read_bytes(f"{folder}/{checksum(descriptor)}")))


def unpacked_size(layer: dict[str, Any]) -> int:
    """A file of gzip ends with the size of its content, modulo 4 GiB: RFC 1952, section 2.3.1."""
    with open(path(checksum(layer)), "rb") as file:
        packed = file.seek(-4, os.SEEK_END)
        return max(int.from_bytes(file.read(), "little"), packed)


def end_work() -> None:
    """Delete the folder of this process, and those that killed ones have left."""
    for name in archives.names_in(_WORKS):
        if name == str(os.getpid()) or not os.path.exists(f"/proc/{name}"):
            archives.remove(f"{_WORKS}/{name}")


def begin_work() -> None:
    """Give this process an empty folder."""
    end_work()
    os.makedirs(ROOT, exist_ok=True)
    for folder in (HOME, FOLDER, _WORKS, WORK):
        os.makedirs(folder, mode=0o700, exist_ok=True)


def make_layout() -> None:
    """Make an OCI layout with all blobs.  They are links, so an interrupted program damages none of them."""
    os.makedirs(LAYOUT_BLOBS)
    for sha256 in os.listdir(FOLDER):
        if not sha256.startswith("."):  # an upload under way
            os.link(path(sha256), f"{LAYOUT_BLOBS}/{sha256}")
    files.replace(f"{LAYOUT}/oci-layout", b'{"imageLayoutVersion": "1.0.0"}')
    _write_index([])


def add_to_layout(kind: str, content: dict[str, Any]) -> dict[str, Any]:
    """Add a `config` or a `manifest`, spelled as skopeo does.  Returns its descriptor."""
    text = json.dumps(content, separators=(",", ":")).encode()
    sha256 = hashlib.sha256(text).hexdigest()
    files.replace(f"{LAYOUT_BLOBS}/{sha256}", text)
    media_type = f"application/vnd.oci.image.{kind}.v1+json"
    return {"mediaType": media_type, "digest": f"sha256:{sha256}", "size": len(text)}


def tag_in_layout(manifest: dict[str, Any]) -> dict[str, Any]:
    """Make a manifest the layout's only image.  Returns its entry in index.json."""
    entry = add_to_layout("manifest", manifest)
    entry["annotations"] = {"org.opencontainers.image.ref.name": TAG}
    _write_index([entry])
    return entry


def _write_index(manifests: list[dict[str, Any]]) -> None:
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
        archives.download(f"{SERVED_ARCHIVES}{sha256}", sha256, f"{WORK}/{sha256}")
    adopt(WORK, names)


def require_space(needed: int, folder: str = ROOT) -> None:
    """Raise NoSpace unless that many bytes fit beside the node's reserve."""
    needed += disk.space().reserve
    free = shutil.disk_usage(folder).free
    if free < needed:
        raise NoSpace(f"the image needs {needed >> 20} MiB in {folder}, but {free >> 20} MiB are free")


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

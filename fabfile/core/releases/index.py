"""The index of a release, and the archives that carry its files.

An archive holds objects: contents of files, each named by its checksum.  The index is an object, too, and
maps paths to objects.  So a release needs a new archive only for objects that no earlier archive has.
"""

import hashlib
import json
from collections.abc import Mapping, Sequence

from ...node.shared.contract import ACCOUNT_PREFIX
from ..spec.release import Image
from ..spec.service import Service
from .entries import Entry

# The sizes of objects in bytes, by their names.
Objects = Mapping[str, int]


def object_name(sha256: str, *, executable: bool) -> str:
    """Nodes make hard links to objects, and these share their mode."""
    return f"{sha256}.x" if executable else sha256


def index_of(entries: Sequence[Entry], names: Mapping[str, str]) -> bytes:
    """The index for node/releases/tree.py.  `names`: the object of each file, by its path."""
    rows = [[entry.kind, entry.path, names.get(entry.path, entry.target)] for entry in entries]
    return json.dumps(rows, separators=(",", ":")).encode()


def image_release_id(image: Image) -> str:
    """The start of its digest in the registry.  Other images get their id when a node has acquired them."""
    if image.origin.startswith("sha256:"):
        return image.origin.removeprefix("sha256:")[:12]
    if not image.digest:
        return "(new)"
    # Two origins may yield the same image, and two builds of one origin different images.
    return hashlib.sha256(f"{image.origin} {image.digest}".encode()).hexdigest()[:12]


def release_id(index_sha256: str, service: Service) -> str:
    """The name of a release's folder.  It changes with the files and with the way that they are built."""
    # A restore learns only later whether a service gets its own account.
    builder = service.user if service.build and not service.user.startswith(ACCOUNT_PREFIX) else ""
    parts: list[object] = [index_sha256, service.build, builder]
    if service.build_env:
        parts.append(sorted(service.build_env))
    text = json.dumps(parts)
    return hashlib.sha256(text.encode()).hexdigest()[:12]


def choose_archives(needed: Objects, archives: Mapping[str, Objects]) -> tuple[list[str], set[str]]:
    """The existing archives to use, and the objects that they lack.

    An archive is used only if at least half of its bytes are needed, which bounds the space for old files.
    """
    missing = set(needed)
    chosen = []
    for sha256 in sorted(archives, key=lambda sha256: (-sum(archives[sha256].values()), sha256)):
        objects = archives[sha256]
        useful = missing.intersection(objects)
        if useful and 2 * sum(objects[name] for name in useful) >= sum(objects.values()):
            chosen.append(sha256)
            missing -= useful
    return chosen, missing

"""Spares an import or a build the compression of the layers that this node has already.

images.reuse   prints the digests of their uncompressed archives

skopeo and Buildah skip a layer if their target has a file with that digest as its name.  So the layout gets
such a name for each compressed layer, and the new manifest is corrected afterwards.
"""

import os
from contextlib import suppress
from typing import Any

from ..containers import layers
from . import blobs


def known_layers() -> dict[str, dict[str, Any]]:
    """Their entries for a manifest, by the digests of their uncompressed archives."""
    known = {}
    for layer in layers.in_use():
        if os.path.exists(blobs.path(blobs.checksum(layer["blob"]))):
            known[layer["diff_id"]] = layer["blob"]
    return known


def offer_in_layout() -> None:
    for diff_id, blob in known_layers().items():
        with suppress(FileExistsError):  # a layer without compression
            os.link(blobs.path(blobs.checksum(blob)), f"{blobs.LAYOUT}/blobs/{diff_id.replace(':', '/')}")


def corrected(manifest: dict[str, Any]) -> dict[str, Any]:
    known = known_layers()
    return {**manifest, "layers": [known.get(blob["digest"], blob) for blob in manifest["layers"]]}


def main(_arguments: list[str]) -> int:
    print(*known_layers(), sep="\n")
    return 0

"""Staging an image: its missing blobs are fetched, and umoci(1) unpacks the layers that this node lacks."""

import hashlib
import json
import os
from collections.abc import Mapping, Sequence

from .. import files
from ..commands import run
from ..containers import layers, layout, storage
from ..containers.layers import Layer
from ..releases import archives
from ..releases.archives import Rejected
from . import blobs, packages

# As many as Docker allows layers.  With names of this length, they fit into the options of a mount.
_MAX_FOLDERS = 127
_NAME_LENGTH = 24


def unpack(description_sha256: str, sizes: Mapping[str, int], folder: str) -> None:
    """Make the folder that containers/image.py reads.  `sizes`: of its blobs.  Raises Rejected, OSError."""
    packages.install(packages.RUNNING)
    blobs.begin_work()
    missing = blobs.missing(sizes)
    blobs.require_space(sum(sizes[sha256] for sha256 in missing))
    blobs.fetch(missing)

    description: blobs.Description = json.loads(files.read_bytes(blobs.path(description_sha256)))
    blobs.require_architecture(description["architecture"])
    stack = _layers(description)
    storage.prepare()
    packed = layers.missing(stack)
    blobs.require_space(sum(blobs.unpacked_size(layer["blob"]) for layer in packed), layout.STORAGE)

    blobs.make_layout()
    for name in layers.names(packed):
        own = [layer for layer in stack if layer["name"] == name]
        with archives.staging(name):
            if layers.missing(own):
                _unpack_folder(name, own, below=stack[: stack.index(own[0])])

    os.makedirs(folder, mode=0o700)
    files.replace(f"{folder}/{layers.LIST}", json.dumps(stack).encode())
    files.replace(f"{folder}/image.json", json.dumps(description["settings"]).encode())


def _layers(description: blobs.Description) -> list[Layer]:
    """A name also covers the layers below, whose links and folders decide where a layer's files go."""
    manifest = blobs.document(description["manifest"])
    diff_ids = blobs.document(manifest["config"])["rootfs"]["diff_ids"]
    if len(diff_ids) != len(manifest["layers"]):
        raise Rejected("the image is damaged: its manifest and its configuration list different layers")

    stack = []
    chain = hashlib.sha256()
    for diff_id, blob in zip(diff_ids, manifest["layers"], strict=True):
        chain.update(diff_id.encode())
        stack.append(Layer(name=chain.hexdigest()[:_NAME_LENGTH], diff_id=diff_id, blob=blob))

    # Buildah and Podman allow more layers than Docker.  The highest ones then share the last folder.
    if len(stack) > _MAX_FOLDERS:
        chain.update(b"merged")
        for layer in stack[_MAX_FOLDERS - 1 :]:
            layer["name"] = chain.hexdigest()[:_NAME_LENGTH]
    return stack


def _unpack_folder(name: str, own: Sequence[Layer], below: Sequence[Layer]) -> None:
    """umoci writes through an overlay, so the kernel records which files the folder's layers delete."""
    diff_ids = [layer["diff_id"] for layer in own]
    configuration = blobs.add_to_layout("config", {"rootfs": {"type": "layers", "diff_ids": diff_ids}})
    manifest = {"schemaVersion": 2, "config": configuration, "layers": [layer["blob"] for layer in own]}
    blobs.tag_in_layout(manifest)

    with archives.creating(layers.path(name)) as upper:
        os.mkdir(f"{upper}.work")
        # If umoci fails, it deletes its target, and with that the mount point.
        target = f"{upper}.root"
        os.mkdir(target)
        options = f"volatile,lowerdir={layers.lowerdir(below)},upperdir={upper},workdir={upper}.work"
        with layers.mounted(f"{options},index=off,metacopy=off", target) as root:
            result = run("umoci", "raw", "unpack", f"--image={blobs.LAYOUT}:{blobs.TAG}", root)
        if not result.ok:
            raise Rejected(f"the image cannot be unpacked: {result.reason}")
    files.sync_parent(layers.path(name))


def prune() -> None:
    """Delete the layers that no release has, and the remains of interruptions."""
    kept = {layers.EMPTY, *(layer["name"] for layer in layers.in_use())}
    for name in archives.names_in(layout.IMAGE_LAYERS):
        if name not in kept and os.path.exists(layers.path(name)):
            archives.discard(layers.path(name))

"""The unpacked layers of images, which releases share.  Linux, Documentation/filesystems/overlayfs.rst."""

import glob
import json
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from subprocess import PIPE, Popen
from typing import Any, TypedDict

from .. import files
from ..shared.releases.layout import release_folder
from . import layout

# In the folder of a release, under a name that no source has.  An image that version 1.1 has staged has no
# layers: all of its files are in `rootfs`.
LIST = ".sirikata-layers.json"
# Lies below each image, since an overlay without an upper layer needs two lower ones.
EMPTY = "empty"


class Layer(TypedDict):
    """A layer of a release.

    name     of its folder in IMAGE_LAYERS, which the highest layers of a very deep image share
    diff_id  the digest of its uncompressed archive
    blob     its entry in the image's manifest
    """

    name: str
    diff_id: str
    blob: dict[str, Any]


def of_release(folder: str) -> list[Layer]:
    """The lowest layer is first."""
    return list(json.loads(files.read_text(f"{folder}/{LIST}") or "[]"))


def in_use() -> list[Layer]:
    return [layer for folder in glob.glob(release_folder("*", "*")) for layer in of_release(folder)]


def path(name: str) -> str:
    return f"{layout.IMAGE_LAYERS}/{name}"


def missing(layers: Sequence[Layer]) -> list[Layer]:
    return [layer for layer in layers if not os.path.isdir(path(layer["name"]))]


def names(layers: Sequence[Layer]) -> list[str]:
    """The names of their folders, each once, in the same order."""
    return list(dict.fromkeys(layer["name"] for layer in layers))


def lowerdir(layers: Sequence[Layer]) -> str:
    """The value of that mount option.  Its paths are relative, since all options must fit into 4 KiB."""
    return ":".join([*reversed(names(layers)), EMPTY])


def mount_command(options: str, target: str) -> list[str]:
    # The newer system calls, which Debian 13 prefers, take only 256 bytes for an option.
    environment = ["env", f"--chdir={layout.IMAGE_LAYERS}", "LIBMOUNT_FORCE_MOUNT2=always"]
    return [*environment, "mount", "--types=overlay", f"--options=nodev,{options}", "overlay", target]


@contextmanager
def mounted(options: str, target: str) -> Iterator[str]:
    """Yields the path of an overlay that covers an existing folder for nobody else.  Raises OSError.

    The mount belongs to a child that ends with this process, so a kill leaves nothing behind.
    """
    # A node that version 1.2.0 has set up may have lost this folder.
    with suppress(FileExistsError):
        os.mkdir(path(EMPTY))

    script = '"$@" && echo mounted && exec cat'
    command = ["unshare", "--mount", "--propagation=slave", "sh", "-c", script, "sh"]
    mount_point = os.path.realpath(target)
    command += mount_command(options, mount_point)
    with Popen(command, stdin=PIPE, stdout=PIPE, stderr=PIPE, text=True) as holder:
        assert holder.stdout is not None
        if not holder.stdout.readline():
            _, errors = holder.communicate()
            raise OSError(f"the layers of the image cannot be mounted: {errors.strip()}")
        yield f"/proc/{holder.pid}/root{mount_point}"

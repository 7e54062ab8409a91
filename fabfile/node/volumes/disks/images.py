"""A new image is filled beside its volume, and then replaces its files or its image by one rename."""

import os
import shutil
from contextlib import AbstractContextManager, nullcontext

from ...actions import Failure, must
from ...shared.volumes import layout
from .. import bulk
from . import lock, use

# Source trees have many small files.  The image consists of zeros, and must keep its blocks.
_FORMAT = ("-b", "4096", "-i", "8192", "-m", "0", "-E", "nodiscard,lazy_itable_init,lazy_journal_init")


def create_incoming(volume: str, size: int) -> None:
    """Make an empty file system of that many bytes.  Raises Failure."""
    free = shutil.disk_usage(layout.MOUNT).free
    if size > free:
        raise Failure(
            f"a new image of {size >> 20} MiB for {volume} does not fit into the {free >> 20} MiB that are"
            " left for volumes. Choose a smaller 'disk', or free some space"
        )
    image = layout.image(volume + layout.INCOMING)
    must("fallocate", f"--length={size}", "--", image)
    must(*bulk.command("mkfs.ext4", "-q", *_FORMAT, image))


def locked(disk: str) -> AbstractContextManager[object]:
    """Wait until no node has an image, if there is one, and keep it so for a block.  Raises Failure."""
    return lock.held(layout.image(disk)) if use.size(disk) else nullcontext()


def await_unused(disk: str) -> None:
    with locked(disk):
        pass


def remove(disk: str) -> None:
    """Delete an image, if there is one, once no node has it.  Raises Failure."""
    if use.size(disk):
        with locked(disk):
            os.remove(layout.image(disk))

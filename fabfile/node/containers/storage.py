"""The writable layers of containers, each of which is deleted when its container has ended."""

import fcntl
import glob
import os
import tempfile

from .. import files, locks
from ..actions import must
from ..commands import run
from . import layers, layout

_LOCK = f"{layout.STORAGE}/lock"


def prepare() -> None:
    """Make the folders.  A local machine that an earlier version has booted keeps them in memory."""
    os.makedirs(layout.STORAGE, mode=0o700, exist_ok=True)
    with locks.held(_LOCK):
        if must("stat", "--file-system", "--format=%T", layout.STORAGE).strip() == "overlayfs":
            must("mount", "--types=tmpfs", "--options=mode=0700", "tmpfs", layout.STORAGE)
    os.makedirs(layout.WRITABLE_LAYERS, exist_ok=True)
    # Images have programs with the setuid bit, and files of users whose ids mean others here.
    os.makedirs(layout.IMAGE_LAYERS, mode=0o700, exist_ok=True)
    os.makedirs(layers.path(layers.EMPTY), exist_ok=True)


def mount(image_root: str, target: str) -> None:
    """Mount the files of an image below a new layer, which lasts as long as this process."""
    with locks.held(_LOCK):
        layer = tempfile.mkdtemp(dir=layout.WRITABLE_LAYERS)
        fcntl.flock(os.open(layer, os.O_RDONLY), fcntl.LOCK_EX)
    # In a unit of its own, so that it survives a kill, and a stop does not wait for it.
    description = "--description=Delete the writable layer of a container after its end"
    must("systemd-run", "--quiet", "--collect", "--no-block", description, "flock", layer, "rm", "-rf", layer)

    for folder in (f"{layer}/upper", f"{layer}/work", target):
        os.mkdir(folder)
    options = f"volatile,lowerdir={image_root},upperdir={layer}/upper,workdir={layer}/work"
    must(*layers.mount_command(options, target))


def create_volume(folder: str, original: str) -> None:
    """Make a folder unless it exists, as a copy of one in an image if that has it.  Raises Failure."""
    os.makedirs(os.path.dirname(folder), exist_ok=True)
    with locks.held(f"{folder}.lock"):
        if os.path.exists(folder):
            return
        unfinished = f"{folder}.unfinished"
        must("rm", "-rf", unfinished)
        os.makedirs(unfinished)
        if os.path.isdir(original):
            must("cp", "--archive", "--no-target-directory", original, unfinished)
        must("sync", "--file-system", unfinished)
        os.rename(unfinished, folder)
        files.sync_parent(folder)


def sweep() -> None:
    """Delete the layers that a power cut has left."""
    if not os.path.isdir(layout.WRITABLE_LAYERS):
        return
    with locks.held(_LOCK):
        left = glob.glob(f"{layout.WRITABLE_LAYERS}/*")
    for layer in left:
        run("flock", "--nonblock", layer, "rm", "-rf", layer)

"""What EC2's machines have beyond an image of the local provider: packages, installed once for each image.

Machines without an archive cannot install them, and an image without them is enough for local machines.
"""

import fcntl
import hashlib
import shutil
import subprocess
from pathlib import Path

from .stock import IMAGES, image_bash

SCRIPT = Path(__file__).with_name("layer.sh")
# What Puppet installs on nodes that are EC2 instances, and on no others.
PACKAGES = ("python3-boto3",)


def layer(suite: str, image: Path) -> Path:
    """The directory to put above that image, made first where there is none.  As root.

    Raises RuntimeError with apt's last lines.
    """
    digest = hashlib.sha256(f"{SCRIPT.read_text()} {PACKAGES}".encode()).hexdigest()[:8]
    target = IMAGES / f"ec2-{image.name}-{digest}"
    with (IMAGES / f".lock-ec2-{suite}").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not target.is_dir():
            # The holder of the lock is the only builder.
            work = IMAGES / f".build-ec2-{suite}"
            shutil.rmtree(work, ignore_errors=True)
            work.mkdir()
            _install(suite, image, work)
            (work / "upper").rename(target)
            shutil.rmtree(work)
            _expire(suite, target)
    return target


def _install(suite: str, image: Path, work: Path) -> None:
    settings = [*image_bash(f"image_mirrors {suite}"), "", *image_bash("image_apt_options")]
    done = subprocess.run(
        ["unshare", "--mount", "sh", str(SCRIPT), str(image), str(work), *PACKAGES],
        input="\n".join([*settings, ""]),
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        check=False,
    )
    if done.returncode:
        last = "\n".join(done.stdout.splitlines()[-20:])
        raise RuntimeError(f"{', '.join(PACKAGES)} could not be installed in {image}:\n{last}")


def _expire(suite: str, keep: Path) -> None:
    """Remove the layers of older images that no machine uses."""
    used = "".join(path.read_text() for path in Path("/var/lib/sirikata-cluster/clusters").glob("*/*/layer"))
    for old in IMAGES.glob(f"ec2-{suite}-*"):
        if old != keep and old.name not in used:
            shutil.rmtree(old)

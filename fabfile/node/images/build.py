"""Building an image with buildah-build(1).  Each service has a store of its own, which is only a cache."""

import json
import os
import shlex
import shutil
from collections.abc import Sequence
from typing import Any

from .. import files
from ..containers import layout, podman, storage
from ..guard import disk
from ..releases import archives, jobs
from ..releases.archives import Rejected
from ..service import environment
from . import blobs, times

# As Docker does, take a name without a registry for one of Docker Hub: containers-registries.conf(5).
_REGISTRIES = b'unqualified-search-registries = ["docker.io"]\n'
_NAME = "localhost/built"


class Failed(Rejected):
    """A build has ended with an error."""


def build(service: str, context: str, own_options: Sequence[str]) -> dict[str, Any]:
    """Build a folder into the layout.  Returns its configuration in Docker's format.  Raises Failed."""
    storage.prepare()
    cache = f"{layout.BUILD_CACHES}/{service}"
    # A store that was interrupted or has lost its power may have incomplete layers.
    intact = f"{cache}/intact"
    if not os.path.exists(intact):
        archives.remove(cache)
    os.makedirs(cache, exist_ok=True)
    files.remove(intact)
    times.keep(context, f"{cache}/times.json")

    settings = f"{blobs.WORK}/.config/containers/registries.conf.d"
    os.makedirs(settings)
    files.replace(f"{settings}/search.conf", _REGISTRIES)
    files.replace(f"{blobs.WORK}/build.sh", _script(cache, own_options).encode())
    variables = {"TMPDIR": blobs.WORK, "HOME": blobs.WORK}
    job = jobs.Job(f"build-{service}", f". {blobs.WORK}/build.sh", "root", context, variables, is_shown=True)
    result = jobs.run_job(job, {"PrivateMounts": "yes", **environment.without_metadata()})

    if disk.space().is_short or not os.path.exists(f"{blobs.WORK}/ended"):
        archives.remove(cache)
    else:
        archives.flush(cache)
        files.replace(intact, b"")
    if not result.ok:
        raise Failed(f"the build exited with {result.code}:\n{result.out}")
    report = json.loads(files.read_bytes(f"{blobs.WORK}/built"))
    return dict(json.loads(report["Config"]))


def _script(cache: str, own_options: Sequence[str]) -> str:
    buildah = f"buildah --root={cache}/store --runroot={blobs.WORK}/run --storage-driver=overlay"
    # Only Docker's format has a health check.  With chroot, the steps stay in the build's unit.
    options = ["--layers", "--force-rm", "--format=docker", "--isolation=chroot", f"--tag={_NAME}"]
    options += ["--pull=true", *own_options]
    options += [f"--ulimit={limit}" for limit in podman.limits()]
    # Pruning also deletes the steps of all stages but the last, so it waits until space is needed.
    usage = shutil.disk_usage(cache)
    pruning = f"{buildah} rmi --prune >/dev/null" if usage.free < usage.total / 2 else ""
    return f"""
        trap '[ $? -gt 128 ] || touch {blobs.WORK}/ended' EXIT
        {buildah} build {shlex.join(options)} .
        {buildah} push --quiet --disable-compression=false {_NAME} oci:{blobs.LAYOUT}:{blobs.TAG}
        {buildah} inspect --type=image {_NAME} >{blobs.WORK}/built
        {pruning}
    """

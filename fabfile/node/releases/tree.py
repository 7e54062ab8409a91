"""Staging a release: its folder is made from the objects of its archives, and then built."""

import json
import os
import shutil

from .. import accounts, files
from ..commands import run
from ..containers import layers
from ..guard import disk
from ..images import blobs, unpack
from ..shared.releases import layout
from ..shared.releases.messages import Release
from . import archives, jobs
from .archives import NoSpace, Rejected

# Bytes that stay free: a full disk stops the database and Pacemaker.
RESERVE = 100 << 20


def stage(release: Release) -> bool:
    """Make a release ready, unless it is.  Returns whether it was missing.  Raises Rejected, OSError."""
    if _is_ready(release):  # without the lock, which a build of the service's next release may hold
        return False
    with archives.staging(f"service.{release['service']}"):
        if not _is_ready(release):
            _make(release)
    return True


def _is_ready(release: Release) -> bool:
    ready = layout.ready_file(release["service"], release["id"])
    folder = layout.release_folder(release["service"], release["id"])
    # The layers of an image may have been in memory: containers/storage.py.
    return os.path.exists(ready) and os.path.isdir(folder) and not layers.missing(layers.of_release(folder))


def _make(release: Release) -> None:
    ready = layout.ready_file(release["service"], release["id"])
    folder = layout.release_folder(release["service"], release["id"])
    files.remove(ready)
    archives.remove(folder)
    try:
        if release.get("is_image"):
            unpack.unpack(release["index"], release["archives"], folder)
        else:
            _make_from_source(release, folder)
    except (Rejected, OSError):
        archives.remove(folder)
        raise
    archives.flush(folder)
    files.replace(ready, b"")


def _make_from_source(release: Release, folder: str) -> None:
    # Only through a release can other users read the objects.
    os.makedirs(f"{layout.ROOT}/archives", mode=0o700, exist_ok=True)
    _require_space(release)
    packed = [sha256 for sha256 in release["archives"] if not os.path.isdir(layout.archive_folder(sha256))]
    # The packed archives stay among the blobs, for the other nodes.
    blobs.begin_work()
    blobs.fetch(blobs.missing(packed))
    for sha256 in packed:
        with archives.staging(sha256):
            if not os.path.isdir(layout.archive_folder(sha256)):
                with archives.creating(layout.archive_folder(sha256)) as content:
                    archives.unpack(blobs.path(sha256), content)

    assemble(release, folder)
    if release["build"]:
        _build(release, folder)


def needed_space(release: Release, present: set[str]) -> int:
    """The free bytes that staging needs on a node with those archives."""
    missing = [size for sha256, size in release["archives"].items() if sha256 not in present]
    copy = release["bytes"] if release["build"] else 0
    packed_and_unpacked = 2 * sum(missing)
    return packed_and_unpacked + copy + RESERVE


def _require_space(release: Release) -> None:
    needed = needed_space(release, set(archives.names_in(f"{layout.ROOT}/archives")))
    free = shutil.disk_usage(layout.ROOT).free
    if free < needed:
        raise NoSpace(f"the release needs {needed >> 20} MiB in {layout.ROOT}, but {free >> 20} MiB are free")


def assemble(release: Release, folder: str) -> None:
    """Create what the index lists.  Files are hard links, unless a build could change them."""
    objects = {}
    for sha256 in release["archives"]:
        archive = layout.archive_folder(sha256)
        for name in os.listdir(archive):
            objects[name] = f"{archive}/{name}"

    os.makedirs(folder)
    # The index lists each folder before its content, and nothing below a link.
    for kind, name, content in json.loads(files.read_bytes(objects[release["index"]])):
        path = f"{folder}/{name}"
        if kind == "folder":
            os.mkdir(path)
        elif kind == "link":
            os.symlink(content, path)
        elif release["build"]:
            shutil.copy(objects[content], path)
        else:
            _link(objects[content], path)


def _link(source: str, path: str) -> None:
    try:
        os.link(source, path)
    except OSError:  # ext4 allows 65,000 links, which the empty files of several releases can reach
        shutil.copy(source, path)


def _build(release: Release, folder: str) -> None:
    """Run the build as the service's user, who owns the folder for that long."""
    try:
        accounts.provide(release["user"])
    except accounts.Unavailable as error:
        raise Rejected(str(error)) from error
    _give(folder, release["user"])
    cache = layout.build_cache(release["service"])
    variables = {"HOME": "/tmp", "XDG_CACHE_HOME": cache, "npm_config_cache": f"{cache}/npm"}
    variables |= {"SIRIKATA_RELEASE": release["id"], **release.get("build_env", {})}
    name = f"build-{release['service']}"
    job = jobs.Job(name, release["build"], release["user"], folder, variables, is_shown=True)
    # systemd makes the cache, and gives it to the user.
    cache_properties = {"CacheDirectory": cache.removeprefix("/var/cache/"), "CacheDirectoryMode": "0700"}
    result = jobs.run_job(job, {"PrivateTmp": "yes", **cache_properties})
    if not result.ok:
        if disk.space().is_short:
            archives.remove(cache)
        raise Rejected(f"the build of {release['service']} exited with {result.code}:\n{result.out}")
    _give(folder, "root:root")
    run("chmod", "-R", "go=u,go-w", "--", folder)


def _give(folder: str, owner: str) -> None:
    result = run("chown", "-R", "--no-dereference", "--", owner, folder)
    if not result.ok:
        raise Rejected(result.reason)

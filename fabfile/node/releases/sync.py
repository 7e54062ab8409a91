"""Stages what the newest manifest lists for this node, and prunes the rest.

Prints the failures as JSON, by their subjects, and exits with 1 if there are any.

--keep      prunes nothing, since the deployments of other applications are under way
--prepare   only stages the releases of the manifest on standard input, beside any other deployment
"""

import fcntl
import json
import os
import re
import sys
from collections.abc import Collection
from contextlib import ExitStack, suppress
from dataclasses import asdict
from typing import Any

from .. import files, locks, master
from ..commands import run
from ..containers import storage
from ..containers.layout import BUILD_CACHES as IMAGE_CACHES
from ..depot import refresh, store
from ..images import blobs, unpack
from ..shared.contract import RELEASES_DOCUMENT, SIRIKATA_ENTRY
from ..shared.releases import layout
from ..shared.releases.messages import Failure, Release
from . import archives, freshness, sirikata, tree
from .archives import Rejected

MANIFEST = RELEASES_DOCUMENT
SIRIKATA = SIRIKATA_ENTRY


def main(arguments: list[str]) -> int:
    os.umask(0o022)
    settings = master.agent_settings()
    if settings is None:
        print("this node has no certificate of the Puppet master yet", file=sys.stderr)
        return 0

    node = settings["certname"].partition(".")[0]
    if "--prepare" in arguments:
        return _report(_stage_releases(json.load(sys.stdin)["releases"], node)[1])

    is_delivered = refresh.DELIVERED in arguments
    former = store.read(MANIFEST)
    try:
        if not is_delivered:
            refresh.refresh(settings, [MANIFEST])
    except OSError as error:
        print(error, file=sys.stderr)
        return 1

    # Read under the lock, so that an older manifest never prunes what a newer one has staged.
    with locks.held(layout.MANIFEST_LOCK):
        text = store.read(MANIFEST)
        if not text:
            return _report({})
        # Without a new manifest, an archive that it lacks may belong to a deployment that has just begun.
        may_prune = (is_delivered or text != former) and "--keep" not in arguments
        return _report(synchronize(json.loads(text), node, may_prune=may_prune))


def _report(failures: dict[str, Failure]) -> int:
    print(json.dumps({subject: asdict(failure) for subject, failure in failures.items()}))
    return 1 if failures else 0


def _stage_releases(releases: list[Release], node: str) -> tuple[set[str], dict[str, Failure]]:
    """Stage the releases of this node.  Returns the services that have got a new one, and the failures."""
    failures: dict[str, Failure] = {}
    staged = set()
    arrived = set()
    for release in releases:
        subject = f"{release['service']}/{release['id']}"
        if node not in release["nodes"] or subject in failures:
            continue
        try:
            if tree.stage(release):
                staged.add(subject)
        except (Rejected, OSError) as error:
            failures[subject] = Failure(str(error), no_space=isinstance(error, archives.NoSpace))
        if subject in staged:
            arrived.add(release.get("follower", release["service"]))
    blobs.end_work()
    return arrived, failures


def synchronize(manifest: dict[str, Any], node: str, *, may_prune: bool) -> dict[str, Failure]:
    """Stage everything that can be staged.  Returns the failures."""
    with_new_secrets = _write_secrets(manifest["secrets"])
    arrived, failures = _stage_releases(manifest["releases"], node)
    storage.sweep()
    _refresh_current(manifest["releases"])

    if manifest["sirikata"]["url"]:
        try:
            sirikata.install(**manifest["sirikata"])
        except (Rejected, OSError) as error:
            failures[SIRIKATA] = Failure(str(error))

    # Without Pacemaker, it is unknown what is in use.
    cib = run("cibadmin", "--query", timeout=20)
    if cib.ok:
        if may_prune:
            # A program that is staging needs files which the manifest lacks.  The next deployment prunes.
            with suppress(BlockingIOError), locks.held(layout.LOCK, waits=False):
                prune(manifest, cib.out)
        for service in arrived | with_new_secrets:
            # Pacemaker would not try this node again for a minute.
            for resource in set(re.findall(f'name="fail-count-({service}(?::[0-9]+)?)#start_0"', cib.out)):
                run("crm_resource", "--cleanup", "--resource", resource, "--node", node, timeout=20)
    return failures


def _refresh_current(releases: list[Release]) -> None:
    """A service with two releases is being switched, and either of them may stay."""
    for release in releases:
        ids = {other["id"] for other in releases if other["service"] == release["service"]}
        if len(ids) == 1:
            freshness.refresh(release)


def _write_secrets(secrets: dict[str, dict[str, str]]) -> set[str]:
    """Returns the services that have got a new file."""
    services = set()
    for name, variables in secrets.items():
        os.makedirs(layout.SECRETS, mode=0o700, exist_ok=True)
        if files.replace(f"{layout.SECRETS}/{name}", json.dumps(variables).encode(), 0o600):
            services.add(name.partition(".")[0])
    return services


def is_unused(name: str, version: str, kept: Collection[str], cib: str) -> bool:
    """Whether a release or a file of secrets can go.  Pacemaker may use one that the manifest lacks."""
    return name not in kept and f'value="{version}"' not in cib


def prune(manifest: dict[str, Any], cib: str) -> None:
    for name in archives.names_in(layout.SECRETS):
        if is_unused(name, name.partition(".")[2], manifest["secrets"], cib):
            files.remove(f"{layout.SECRETS}/{name}")

    for service in archives.names_in(f"{layout.ROOT}/releases"):
        folder = f"{layout.ROOT}/releases/{service}"
        for release in {name.removesuffix(".ready") for name in archives.names_in(folder)}:
            if is_unused(f"{service}/{release}", release, manifest["kept_releases"], cib):
                _remove_unless_held(service, release)
        if not archives.names_in(folder):
            os.rmdir(folder)
    unpack.prune()
    archives.remove(layout.locks_folder())

    for caches in (layout.BUILD_CACHES, IMAGE_CACHES):
        for service in set(archives.names_in(caches)).difference(_built(manifest)):
            archives.remove(f"{caches}/{service}")

    for name in set(archives.names_in(blobs.FOLDER)).difference(manifest["kept_archives"]):
        files.remove(blobs.path(name))

    for name in archives.names_in(f"{layout.ROOT}/archives"):
        if name not in manifest["kept_archives"] and os.path.exists(layout.archive_folder(name)):
            archives.discard(layout.archive_folder(name))


def _built(manifest: dict[str, Any]) -> set[str]:
    """The services that have a release."""
    return {release.partition("/")[0] for release in manifest["kept_releases"]}


def _remove_unless_held(service: str, release: str) -> None:
    """A command or a job that runs from a release holds a lock on its folder: service/once.py."""
    folder = layout.release_folder(service, release)
    with ExitStack() as stack:
        if os.path.isdir(folder):
            descriptor = os.open(folder, os.O_RDONLY)
            stack.callback(os.close, descriptor)
            try:
                fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return
        files.remove(layout.ready_file(service, release))
        archives.remove(folder)

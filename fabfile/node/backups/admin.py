"""backups.admin ACTION: what the operator's commands do to backups on this node: see actions.py."""

import os
from collections.abc import Mapping, Sequence
from typing import Any

from .. import actions, files
from ..actions import must
from ..commands import run
from ..shared.backups import SETTINGS_FILE, TIMER, Repository
from ..shared.contract import INSTALL_OWN_PACKAGES
from . import documents, places, restic, settings
from .s3 import Bucket


def install_restic() -> None:
    if not os.path.exists(restic.PROGRAM):
        must(*INSTALL_OWN_PACKAGES, "restic")


def configure(wanted: Mapping[str, Sequence[Any]]) -> None:
    actions.install(wanted)
    if SETTINGS_FILE in wanted:
        files.remove(settings.PROBLEMS)
        must("systemctl", "daemon-reload")
        must("systemctl", "enable", "--quiet", "--no-reload", "--now", TIMER)


def uninstall() -> None:
    """End the hourly backups.  The package stays."""
    run("systemctl", "disable", "--quiet", "--now", *settings.UNITS)
    for unit in settings.UNITS:
        files.remove(f"/etc/systemd/system/{unit}")
    files.remove(SETTINGS_FILE)
    files.remove(settings.PROBLEMS)
    must("systemctl", "daemon-reload")


def try_bucket(repository: Repository, authority: Mapping[str, Sequence[Any]], *, writes: bool) -> None:
    """Raise Failure unless this node can read a bucket, and write to it if it `writes`."""
    actions.install(authority)
    bucket = Bucket(repository)
    bucket.is_empty()
    if writes:
        name = f"trial-{os.urandom(4).hex()}"
        bucket.write(name, b"trial")
        bucket.delete(name)


def is_empty(repository: Repository) -> bool:
    return places.files_of(repository).is_empty()


def has_plain_backups(repositories: Mapping[str, Repository]) -> bool:
    """Whether one of those repositories, by name, exists and can be read without the user's key."""
    for name, repository in repositories.items():
        bucket = Bucket(repository)
        # pgBackRest encrypts in the format of openssl-enc(1).
        catalog = bucket.read(f"archive/{name}/archive.info")
        if catalog and not catalog.startswith(b"Salted__"):
            return True
        if bucket.read("config"):
            install_restic()
            if restic.accepts_password(repository):
                return True
    return False


def main(arguments: list[str]) -> int:
    os.umask(0o022)
    setup = (install_restic, configure, uninstall, try_bucket)
    of_any = (is_empty, has_plain_backups, places.successor, places.take_over)
    of_restic = (restic.create, restic.identity, restic.snapshots, documents.put, documents.get)
    return actions.dispatch((*setup, *of_any, *of_restic), arguments)

"""Keeps this node's /etc/hosts and server maps up to date with the places that services publish.

    names                as sirikata-names.service: updates them whenever Pacemaker writes its configuration
    names KEY=VALUE...   publishes these values, and updates them once

A systemd unit that watches the file (systemd.path(5)) would be shorter, but misses a change while it handles
the one before.  Checking two files five times a second takes no measurable time.
"""

import os
import sys
import time

from .. import hosts_file
from . import places

CONFIGURATION = "/var/lib/pacemaker/cib/cib.xml"
POLL_INTERVAL = 0.2  # seconds
RETRY_INTERVAL = 5


def _version(path: str) -> tuple[int, int] | None:
    """A value that changes when a file does."""
    try:
        status = os.stat(path)
    except FileNotFoundError:
        return None
    return status.st_ino, status.st_mtime_ns


def watch() -> None:
    handled_versions = None
    while True:
        # Before reading, so that no change is missed; writing /etc/hosts ourselves costs one more round.
        versions = (_version(CONFIGURATION), _version(places.HOSTS))
        if versions != handled_versions:
            hosts_file.keep()
            try:
                if os.path.exists(CONFIGURATION):
                    places.update_files()
                handled_versions = versions
            except places.Unavailable:  # Pacemaker is starting or stopping
                time.sleep(RETRY_INTERVAL)
        time.sleep(POLL_INTERVAL)


def main(arguments: list[str]) -> int:
    if not arguments:
        watch()
    try:
        for argument in arguments:
            key, _, value = argument.partition("=")
            places.publish(key, value)
        places.update_files()
    except places.Unavailable as error:
        sys.exit(f"names: {error}")
    return 0

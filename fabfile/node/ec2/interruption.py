"""Moves the services off this node when EC2 is about to reclaim its spot instance.

    interruption [URL]      URL: the instance metadata service

EC2 gives two minutes' notice in the instance's metadata, and advises to poll every five seconds (EC2 User
Guide, "Spot Instance interruption notices").  The node is then in standby until its next boot: the instance
that replaces it has its name, and must run services.
"""

import json
import time

from ..commands import run
from .metadata import Metadata

POLL_INTERVAL = 5  # seconds
# Applies to this node, whatever its host name is: crm_attribute(8)
STANDBY = ("crm_attribute", "--name=standby", "--update=on", "--lifetime=reboot")


def _read(metadata: Metadata, path: str) -> str:
    while True:
        try:
            return metadata.get(path)
        except OSError as error:
            print(f"the metadata service did not respond: {error}", flush=True)
        time.sleep(POLL_INTERVAL)


def _wait_for_notice(metadata: Metadata) -> str:
    """What EC2 is about to do, and when."""
    while True:
        text = _read(metadata, "spot/instance-action")
        if text:
            notice = json.loads(text)
            return f"{notice.get('action')} at {notice.get('time')}"
        time.sleep(POLL_INTERVAL)


def main(arguments: list[str]) -> int:
    metadata = Metadata(*arguments[:1])
    if _read(metadata, "instance-life-cycle") != "spot":
        return 0

    while True:
        notice = _wait_for_notice(metadata)
        print(f"EC2 is about to reclaim this instance ({notice}): its services move", flush=True)
        result = run(*STANDBY)
        if result.ok:
            return 0
        print(f"this node cannot be put into standby: {result.reason}", flush=True)
        time.sleep(1)

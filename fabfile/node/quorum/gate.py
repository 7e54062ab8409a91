"""Lets a service whose command is `systemd:UNIT` wait for its turn, like one of our resource agent.

Pacemaker starts such a unit directly, so a drop-in gives it this program as a condition: systemd.service(5).
"""

import glob
import os
import sys
import time
from collections.abc import Iterable

from .. import files
from ..commands import run
from ..shared.contract import LAUNCH
from . import returns, standing, takeover

_FOLDER = "/run/systemd/system"
_NAME = "50-sirikata-quorum.conf"
# With `+`, it runs as root and outside the unit's sandbox.
_DROP_IN = f"[Service]\nExecCondition=+/usr/bin/env -i PATH=/usr/sbin:/usr/bin {LAUNCH} quorum.gate\n"
# The other kinds of units that Pacemaker runs.  They have no condition.
_OTHER_KINDS = (".mount", ".path", ".socket", ".timer")
_FAILED = 255  # any lower code skips the start without an error
_TIMEOUT = 30  # seconds


def place_before(units: Iterable[str], folder: str = _FOLDER) -> bool:
    """Give those units the drop-in, and take it from all others.  Returns whether anything has changed."""
    services = [unit.removesuffix(".service") for unit in units if not unit.endswith(_OTHER_KINDS)]
    wanted = {f"{folder}/{service}.service.d/{_NAME}" for service in services}
    present = set(glob.glob(f"{folder}/*.service.d/{_NAME}"))
    for path in present - wanted:
        files.remove(path)

    has_changed = bool(present - wanted)
    for path in wanted:
        os.makedirs(os.path.dirname(path), exist_ok=True)
        has_changed |= files.replace(path, _DROP_IN.encode())
    return has_changed


def reload_systemd() -> None:
    run("systemctl", "daemon-reload", timeout=_TIMEOUT)


def main(_arguments: list[str]) -> int:
    time.sleep(max(takeover.seconds_left(), returns.seconds_left()))
    if reason := standing.denial():
        print(reason, file=sys.stderr)
        return _FAILED
    return 0

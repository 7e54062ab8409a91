"""Pausing services by the kernel's freezer: "Control Group v2", cgroup.freeze.

service.pause ID...   ends their pause

`systemctl freeze` is avoided, since systemd refuses to stop such a unit, and a failed stop fences the node.
"""

import os
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress

from .. import files
from ..commands import run
from .parameters import Service

_POLL_INTERVAL = 0.005  # seconds


class TooLong(Exception):
    """A pause has reached its limit, and is over."""


def was_paused(service: Service, since: float) -> bool:
    """Whether a service was paused at any time since a moment of the monotonic clock."""
    return float(files.read_text(service.pause_file) or "-inf") >= since


@contextmanager
def paused(names: Sequence[str], limit: int) -> Iterator[float]:
    """Pause those services that run, for `limit` seconds at most.  Raises TooLong, OSError.

    Yields the end of that time, on the monotonic clock.
    """
    groups = {name: group for name in names if (group := _control_group(Service(name)))}
    deadline = time.monotonic() + limit
    timer = _arm_timer(names, limit)
    try:
        for name, group in groups.items():
            _note_end(Service(name), deadline)
            _switch(group, "1")
        while not all(map(_is_frozen, groups.values())):
            if time.monotonic() > deadline:
                raise TooLong
            time.sleep(_POLL_INTERVAL)
        yield deadline
    finally:
        for name, group in groups.items():
            _switch(group, "0")
            _note_end(Service(name), time.monotonic())
        run("systemctl", "stop", "--no-block", timer)
    if time.monotonic() > deadline:
        raise TooLong


def _arm_timer(names: Sequence[str], limit: int) -> str:
    """The timer that ends the pause if this process is killed.  Raises OSError."""
    unit = f"sirikata-pause-{os.urandom(4).hex()}"
    options = ["--quiet", "--collect", f"--unit={unit}", f"--on-active={limit + 1}"]
    options.append("--timer-property=AccuracySec=100ms")
    result = run("systemd-run", *options, "/usr/lib/sirikata-cluster/launch", "service.pause", *names)
    if not result.ok:
        raise OSError(f"systemd-run has failed: {result.reason}")
    return f"{unit}.timer"


def _control_group(service: Service) -> str:
    """The folder of the control group of a service; empty if it does not run."""
    group = run("systemctl", "show", "--property=ControlGroup", "--value", "--", service.unit).out.strip()
    return f"/sys/fs/cgroup{group}" if group else ""


def _note_end(service: Service, moment: float) -> None:
    files.replace(service.pause_file, str(moment).encode())


def _switch(group: str, value: str) -> None:
    # The service may have ended.
    if os.path.isdir(group):
        with suppress(FileNotFoundError), open(f"{group}/cgroup.freeze", "w") as file:
            file.write(value)


def _is_frozen(group: str) -> bool:
    return "frozen 0" not in files.read_text(f"{group}/cgroup.events")


def main(names: list[str]) -> int:
    for name in names:
        if group := _control_group(Service(name)):
            _switch(group, "0")
    return 0

"""Pausing services by the kernel's freezer: "Control Group v2", cgroup.freeze.

service.pause END GROUP=PID,...  guards a pause until END, a moment of the monotonic clock

`systemctl freeze` is avoided, since systemd refuses to stop such a unit, and a failed stop fences the node.
"""

import os
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress

from .. import files
from ..commands import run
from ..polling import wait_until
from ..shared.contract import LAUNCH
from .parameters import Service

# All in seconds.
_POLL_INTERVAL = 0.005
_GUARD_INTERVAL = 0.05
_GUARD_MARGIN = 1  # after the limit, at which the guard ends a pause


class TooLong(Exception):
    """A pause has reached its limit, and is over."""


def was_paused(service: Service, since: float) -> bool:
    """Whether a service was paused at any time since a moment of the monotonic clock."""
    return float(files.read_text(service.pause_file) or "-inf") >= since


def end(service: Service) -> None:
    """Let a paused service go on, so that it can handle its stop."""
    if was_paused(service, time.monotonic() - _GUARD_MARGIN) and (group := _control_group(service)):
        _switch(group, "0")


@contextmanager
def paused(names: Sequence[str], limit: int) -> Iterator[float]:
    """Pause those services that run, for `limit` seconds at most.  Raises TooLong, OSError.

    Yields the end of that time, on the monotonic clock.  The pause of a service ends early if that service
    is stopped or killed, so the caller must check that no file has changed.
    """
    groups = {name: group for name in names if (group := _control_group(Service(name)))}
    deadline = time.monotonic() + limit
    guard = _start_guard(groups, deadline + _GUARD_MARGIN)
    try:
        for name, group in groups.items():
            _note_end(Service(name), deadline)
            _switch(group, "1")
        rest = deadline - time.monotonic()
        if not wait_until(lambda: all(map(_has_settled, groups.values())), timeout=rest, poll=_POLL_INTERVAL):
            raise TooLong
        yield deadline
    finally:
        for name, group in groups.items():
            _switch(group, "0")
            _note_end(Service(name), time.monotonic())
        run("systemctl", "stop", "--no-block", guard)
    if time.monotonic() > deadline:
        raise TooLong


def _start_guard(groups: Mapping[str, str], until: float) -> str:
    """The unit that runs main(), and so ends the pause even if this process is killed.  Raises OSError."""
    unit = f"sirikata-pause-{os.urandom(4).hex()}"
    watched = [f"{group}={','.join(_leaders(Service(name), group))}" for name, group in groups.items()]
    guard = [LAUNCH, "service.pause", str(until), *watched]
    result = run("systemd-run", "--quiet", "--collect", "--service-type=exec", f"--unit={unit}", *guard)
    if not result.ok:
        raise OSError(f"systemd-run has failed: {result.reason}")
    return unit


def _leaders(service: Service, group: str) -> set[str]:
    """The processes with whose end systemd ends a service."""
    main_pid = run("systemctl", "show", "--property=MainPID", "--value", "--", service.unit).out.strip()
    return {main_pid} if int(main_pid or 0) else _processes(group)


def _processes(group: str) -> set[str]:
    return set(files.read_text(f"{group}/cgroup.procs").split())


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


def _has_settled(group: str) -> bool:
    """Whether a control group is frozen, or its pause is over already."""
    is_freezing = files.read_text(f"{group}/cgroup.freeze").strip() == "1"
    return not is_freezing or "frozen 0" not in files.read_text(f"{group}/cgroup.events")


def main(arguments: list[str]) -> int:
    """Thaw each group at the end, and as soon as its service has ended.

    systemd then starts ExecStopPost in that group, and from version 256 on, process 1 hangs until the thaw
    (systemd/systemd#33117).  So this is no timer, and asks systemd nothing.
    """
    until, *watched = arguments
    leaders = dict(word.rsplit("=", 1) for word in watched)
    while time.monotonic() < float(until):
        for group, pids in leaders.items():
            if _processes(group).isdisjoint(pids.split(",")):
                _switch(group, "0")
        time.sleep(_GUARD_INTERVAL)
    for group in leaders:
        _switch(group, "0")
    return 0

"""The processes of a service, as the kernel shows them."""

import os
import re

from ..files import read_text
from .state import State

_CGROUP_ROOTS = ("/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd")


def pids(state: State) -> set[str]:
    """The processes in the unit's control group."""
    members = set()
    if state.control_group:
        for root in _CGROUP_ROOTS:
            members |= set(read_text(f"{root}{state.control_group}/cgroup.procs").split())
    return members


def is_stale(pidfile: str, state: State) -> bool:
    """Whether a service has a PID file that names none of its processes.

    systemd does not get the PID file: it trusts one that root wrote, whatever process it names, and would
    kill that process.
    """
    if not pidfile:
        return False
    match = re.match(r"\s*([0-9]+)(\s|$)", read_text(pidfile))
    # A zombie has no executable.
    if not match or not os.path.exists(f"/proc/{match[1]}/exe"):
        return True
    return not state.contains(read_text(f"/proc/{match[1]}/cgroup"))


def kernel_limits_memory(state: State) -> bool:
    return any(os.path.exists(f"{root}{state.control_group}/memory.max") for root in _CGROUP_ROOTS)


def used_megabytes(state: State) -> int:
    """The service's proportional share of the resident memory."""
    kilobytes = 0
    for pid in pids(state):
        match = re.search(r"^Pss:\s+([0-9]+)", read_text(f"/proc/{pid}/smaps_rollup"), re.MULTILINE)
        if match:
            kilobytes += int(match[1])
    return kilobytes // 1024

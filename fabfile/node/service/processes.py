"""The processes of a service, as the kernel shows them."""

import os
import re
import time
from glob import glob

from ..files import read_text
from ..shared.crm_mon import without_instance
from ..shared.units import CGROUP_ROOTS, JOB_TIMERS, SERVICE_GROUPS, resource_ids
from .state import State

# What a service does in half a second at least, if it is at work: clock ticks, or bytes read and written.
_BUSY_TICKS = 3
_BUSY_BYTES = 16_000


def pids(state: State) -> set[str]:
    """The processes in the unit's control group."""
    members = set()
    if state.control_group:
        for root in CGROUP_ROOTS:
            members |= set(read_text(f"{root}{state.control_group}/cgroup.procs").split())
    return members


def services_with_units() -> list[str] | None:
    """The services that have processes on this node, and the jobs that have their timer; None if unknown."""
    for root in CGROUP_ROOTS:
        if os.path.isdir(f"{root}/system.slice"):
            resources = resource_ids([*glob(f"{root}/{SERVICE_GROUPS}"), *glob(JOB_TIMERS)])
            return sorted({without_instance(resource) for resource in resources})
    return None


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


def is_busy(state: State) -> bool:
    """Whether a service computes or copies, as opposed to waiting.  Takes half a second."""
    ticks_before, bytes_before = _work_done(state)
    time.sleep(0.5)
    ticks, transferred = _work_done(state)
    return ticks - ticks_before >= _BUSY_TICKS or transferred - bytes_before >= _BUSY_BYTES


def _work_done(state: State) -> tuple[int, int]:
    """The ticks and bytes of its processes and their ended children: proc_pid_stat(5), proc_pid_io(5)."""
    ticks = 0
    transferred = 0
    for pid in pids(state):
        fields = read_text(f"/proc/{pid}/stat").rpartition(")")[2].split()
        ticks += sum(map(int, fields[11:15]))
        transferred += sum(
            map(int, re.findall(r"^[rw]char: (\d+)", read_text(f"/proc/{pid}/io"), re.MULTILINE))
        )
    return ticks, transferred


def kernel_limits_memory(state: State) -> bool:
    return any(os.path.exists(f"{root}{state.control_group}/memory.max") for root in CGROUP_ROOTS)


def used_megabytes(state: State) -> int:
    """The service's proportional share of the resident memory."""
    kilobytes = 0
    for pid in pids(state):
        match = re.search(r"^Pss:\s+([0-9]+)", read_text(f"/proc/{pid}/smaps_rollup"), re.MULTILINE)
        if match:
            kilobytes += int(match[1])
    return kilobytes // 1024

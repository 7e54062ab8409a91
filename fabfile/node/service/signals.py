"""The stop signal for the main programs of a service, before their children get it.

A worker such as Celery lets its children finish their jobs, but drops a job whose process gets the signal.
systemd's KillMode=mixed does not suit all programs: it kills the children of a shell without any signal.
"""

import os
import re
import signal
from contextlib import suppress

from ..files import read_text
from ..polling import wait_until
from . import processes
from .state import State

_SHELLS = ("bash", "dash", "zsh")
_POLL_INTERVAL = 0.02  # seconds


def number(name: str) -> int:
    """The number of a signal such as TERM, SIGQUIT, RTMIN+3 or 15; 0 if this node has no such signal."""
    name = name.upper().removeprefix("SIG")
    if name.isdecimal():
        return int(name)
    match = re.fullmatch(r"(\w+)([+-][0-9]+)?", name)
    if not match or f"SIG{match[1]}" not in signal.Signals.__members__:
        return 0
    return signal.Signals[f"SIG{match[1]}"] + int(match[2] or 0)


def end_main_programs(state: State, stop_signal: int, seconds: float) -> bool:
    """Signal each process that only shells have started.  Returns whether these have ended in time.

    A shell passes no signal on.  Its end would make systemd signal all processes, and the end of its child
    would let it go on with its script.  So it is paused until the stop of the unit, unless it has a trap.
    """
    parents = {pid: _status(pid, "PPid") for pid in processes.pids(state)}
    shells, programs = _main_programs(parents)
    if programs.isdisjoint(parents.values()):  # without children, the stop of the unit does the same
        return True

    for pid in shells:
        _send(pid, stop_signal if _catches(pid, stop_signal) else signal.SIGSTOP)
    for pid in programs:
        _send(pid, stop_signal, signal.SIGCONT)

    return wait_until(lambda: not programs & processes.pids(state), timeout=seconds, poll=_POLL_INTERVAL)


def _main_programs(parents: dict[str, str]) -> tuple[set[str], set[str]]:
    """The shells at the top of a tree of processes, and the first other programs below them."""
    shells = set()
    programs = set()
    waiting = [pid for pid, parent in parents.items() if parent not in parents]
    while waiting:
        pid = waiting.pop()
        if _is_shell(pid):
            shells.add(pid)
            waiting += [child for child, parent in parents.items() if parent == pid]
        else:
            programs.add(pid)
    return shells, programs


def _status(pid: str, field: str) -> str:
    """A field of proc_pid_status(5); empty if the process has ended."""
    match = re.search(rf"^{field}:\s*(\w+)", read_text(f"/proc/{pid}/status"), re.MULTILINE)
    return match[1] if match else ""


def _is_shell(pid: str) -> bool:
    try:
        program = os.readlink(f"/proc/{pid}/exe")
    except OSError:  # it has ended
        return False
    return os.path.basename(program).removesuffix(" (deleted)") in _SHELLS


def _catches(pid: str, signal_number: int) -> bool:
    caught = int(_status(pid, "SigCgt") or "0", 16)
    return bool(caught >> (signal_number - 1) & 1)


def _send(pid: str, *signal_numbers: int) -> None:
    with suppress(ProcessLookupError):
        for signal_number in signal_numbers:
            os.kill(int(pid), signal_number)

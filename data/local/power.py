"""The machines of a cluster and their power, for the listener that fences them (fencing.py)."""

import contextlib
import glob
import os
import select
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

MASTER = "puppet"  # is not a member, so no member may cut it
TURN = 10  # seconds that a request waits for those before it
CUT = 20  # seconds that `machine` may take until the power is off
LOG = 1_000_000  # bytes; the log before it is kept as well


class Refused(Exception):
    """A request that is not carried out: why, in a sentence."""


class Failed(Exception):
    """A request that could not be carried out: why, in a sentence."""


class Request(NamedTuple):
    """The words of a request, as they were sent."""

    cluster: str
    asker: str
    action: str
    target: str
    nonce: str
    signature: str

    def summary(self) -> tuple[str, str, str]:
        return self.asker, self.action, self.target


class Log:
    """Who requested what, and what came of it: a line each, of bounded size."""

    def __init__(self, path: Path) -> None:
        self._path = path
        self._lock = threading.Lock()

    def write(self, *fields: str) -> None:
        now = time.time()
        stamp = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(now)) + f".{int(now % 1 * 1000):03}Z"
        # A full disk must not keep a machine from being cut.
        with self._lock, contextlib.suppress(OSError):
            with open(self._path, "a") as file:
                file.write("\t".join((stamp, *fields)) + "\n")
                full = file.tell() > LOG
            if full:
                os.replace(self._path, self._path.with_suffix(".1"))


class Machines:
    """The machines of the cluster, as the kernel and their folders say."""

    def __init__(self, folder: Path, cluster: str, cgroup: str) -> None:
        self._folder = folder
        self._cgroup = cgroup
        self._machines = folder.parent.parent / "clusters" / cluster

    def names(self) -> list[str]:
        """Those that exist, and those that were removed: they have no power, which is as good as cut."""
        removed = (path.suffix[1:] for path in self._folder.glob("removed.*"))
        existing = (path.name for path in self._machines.glob("*") if path.is_dir())
        return sorted({*removed, *existing} - {MASTER})

    def at(self, address: str) -> str | None:
        """The name of the machine with that address, or None."""
        for path in self._machines.glob("*/address"):
            with contextlib.suppress(OSError):  # it is just being removed
                if path.read_text().strip() == address:
                    return path.parent.name
        return None

    def run(self, name: str) -> int | None:
        """What tells this run of a machine from others: the inode of its cgroup.  None: it does not run."""
        directory = self._cgroup.replace("*", name)
        try:
            return os.stat(directory).st_ino if _populated(directory) else None
        except OSError:
            return None

    def any_runs(self) -> bool:
        return any(_populated(path) for path in glob.glob(self._cgroup) if not self._ours(path))

    def any_restarts(self) -> bool:
        """Whether systemd is between two runs of a machine that reboots: it has no processes then."""
        if not os.path.isdir("/run/systemd/system"):
            return False
        pattern = os.path.basename(self._cgroup)
        command = ["systemctl", "list-units", "--all", "--plain", "--no-legend", pattern]
        listed = subprocess.run(command, capture_output=True, text=True, check=False)
        units = (line.split() for line in listed.stdout.splitlines())
        states = {unit[0]: unit[2] for unit in units if len(unit) > 2 and not self._ours(unit[0])}
        return listed.returncode != 0 or not {*states.values()} <= {"inactive", "failed"}

    def _ours(self, path: str) -> bool:
        """Whether that is not a machine, but a program for them: its name begins with an underscore."""
        return os.path.basename(path).startswith(os.path.basename(self._cgroup).partition("*")[0] + "_")


def _populated(directory: str) -> bool:
    try:
        with open(f"{directory}/cgroup.events") as file:
            return "populated 1\n" in file.readlines()
    except OSError:
        return False


class Power:
    """Switches machines, by `machine`, one at a time."""

    def __init__(self, program: Path, cluster: str, machines: Machines, log: Log) -> None:
        self._program = program
        self._cluster = cluster
        self._machines = machines
        self._log = log
        self._turn = threading.Lock()

    def status(self, target: str) -> str:
        """Returns `on` or `off`.  Raises Failed."""
        process = self._start("status", target)
        state = self._first_line(process)
        self._end(process)
        return state

    def switch(self, request: Request, still_asks: Callable[[], bool]) -> tuple[str, Callable[[], None]]:
        """Carries out off, on or reboot.

        Returns the new state, once it is proven, and what waits for the rest: the boot, if it reboots.
        """
        if not self._turn.acquire(timeout=TURN):
            raise Failed(f"other machines were being fenced for {TURN} s")
        try:
            if not still_asks():
                raise Refused(f"{request.asker} was cut, or hung up, before its turn")
            process = self._start(request.action, request.target)
            state = self._first_line(process)
        finally:
            self._turn.release()
        return state, lambda: self._rest(request, process)

    def _start(self, action: str, target: str) -> subprocess.Popen[str]:
        command = [str(self._program), "fence", self._cluster, target, action]
        try:
            return subprocess.Popen(
                command, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE
            )
        except OSError as error:
            raise Failed(f"cannot run {self._program}: {error.strerror}") from error

    def _first_line(self, process: subprocess.Popen[str]) -> str:
        """The state that is proven, `on` or `off`.  Raises Failed."""
        assert process.stdout
        readable, _, _ = select.select([process.stdout], [], [], CUT)
        state = process.stdout.readline().strip() if readable else ""
        if state in ("on", "off"):
            return state
        process.kill()
        raise Failed(self._end(process) if readable else f"the power was not off after {CUT} s")

    def _end(self, process: subprocess.Popen[str]) -> str:
        _, errors = process.communicate()
        return " ".join(errors.split())[-500:] or f"machine exited with {process.returncode}"

    def _rest(self, request: Request, process: subprocess.Popen[str]) -> None:
        errors = self._end(process)
        if process.returncode:
            self._log.write(request.asker, request.action, request.target, f"failed after that: {errors}")

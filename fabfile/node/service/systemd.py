"""Requests to systemd within the time limit of an operation.

Connections break whenever systemd re-executes itself, as during its upgrade.  That is not an answer, so
requests are repeated.
"""

import os
import time

from .. import ocf
from ..commands import run
from ..shared.units import TRANSIENT_UNITS
from . import processes
from .state import PROPERTIES, State

POLL_INTERVAL = 0.2


class Deadline:
    """The end of an operation's work.  A `margin` is left before its time limit, to clean up and report."""

    def __init__(self, limit: float, at_most: float = float("inf")) -> None:
        self.margin = min(max(limit / 5, 2), 10)
        self.seconds = min(limit - self.margin, at_most)
        self.at = time.monotonic() + self.seconds

    def remaining(self) -> float:
        return max(self.at - time.monotonic(), 0)


class Unit:
    """A transient unit.  Methods raise Failed if systemd does not respond in time."""

    def __init__(self, name: str, deadline: Deadline) -> None:
        self.name = name
        self._deadline = deadline

    def may_exist(self) -> bool:
        """False if systemd has no file for it.  Much cheaper than `state`."""
        return not os.path.isdir(TRANSIENT_UNITS) or os.path.exists(f"{TRANSIENT_UNITS}/{self.name}")

    def state(self) -> State:
        return State(self._show(PROPERTIES, "--", self.name))

    def reloaded_since(self, moment: float) -> bool:
        """Whether systemd has loaded all units since a monotonic time, as it does to re-execute itself."""
        name = "UnitsLoadTimestampMonotonic"
        microseconds = int(self._show((name,))[name])
        return microseconds / 1e6 >= moment

    def reset_failed(self) -> None:
        run("systemctl", "reset-failed", "--", self.name)

    def kill(self) -> bool:
        """Send SIGKILL to all of its processes.  Returns whether systemd has done so."""
        return run("systemctl", "kill", "--signal=SIGKILL", "--", self.name).ok

    def stop(self, kill_after: float) -> bool:
        """Stop and unload it.  Returns whether none of its processes is left.

        The unit itself kills processes that ignore its signal for stop_timeout; `kill_after` is for when that
        is too long.  A stop that systemd does not answer is requested again, and nothing is killed for it.
        """
        kill_at = time.monotonic() + kill_after
        give_up_at = self._deadline.at + self._deadline.margin
        # When the machine shuts down, the unit would wait for Pacemaker to end, which waits for this.
        command = ["systemctl", "stop", "--job-mode=ignore-dependencies", "--", self.name]
        while True:
            run(*command, timeout=max(kill_at - time.monotonic(), 1))
            state = self.state()
            if state.has_ended:
                break
            now = time.monotonic()
            if now >= give_up_at:
                return False
            if now >= kill_at and self.kill():
                give_up_at = self._deadline.at + self._deadline.margin / 2
            time.sleep(POLL_INTERVAL)

        # systemd gives up on processes that not even SIGKILL ends.
        if processes.pids(state):
            return False
        if state.name == "failed":
            self.reset_failed()
        return True

    def _show(self, names: tuple[str, ...], *arguments: str) -> dict[str, str]:
        command = ["systemctl", "show", f"--property={','.join(names)}", *arguments]
        while True:
            remaining = self._deadline.at + self._deadline.margin / 2 - time.monotonic()
            result = run(*command, timeout=max(remaining / 2, 1))
            if result.ok and result.out.strip():
                break
            if remaining <= 0:
                raise ocf.Failed("systemd does not respond")
            time.sleep(POLL_INTERVAL)

        properties = {}
        for line in result.out.splitlines():
            name, _, value = line.partition("=")
            properties[name] = value
        return properties

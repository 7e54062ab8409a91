"""The jobs of this node: those whose last run has failed, and those that their timer does not wake."""

import os
import time

from ... import ocf
from ...commands import run
from ...schedule import record, timer
from ...shared.jobs import Record
from ...shared.messages import Danger


class Jobs:
    """A failure lasts until a run has succeeded, also while the next one is in progress."""

    def __init__(self) -> None:
        self._failures: dict[str, str] = {}

    def dangers(self, node: str) -> list[Danger]:
        files = os.listdir(timer.FOLDER) if os.path.isdir(timer.FOLDER) else []
        names = [file.removesuffix(".json") for file in files if file.endswith(".json")]
        self._failures = {name: text for name in names if (text := self._failure(name, node))}
        return [Danger("job", name, node, text) for name, text in self._failures.items()]

    def _failure(self, name: str, node: str) -> str:
        try:
            last = record.read(name)
        except ocf.Failed:
            return self._failures.get(name, "")
        if _needs_waking(last, node):
            run("systemctl", "start", "--no-block", f"sirikata-job@{name}.service", timeout=5)
        if last.result != "failed":
            return self._failures.get(name, "") if last.result == "running" else ""
        started = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(last.started))
        return f"the run of {name} at {started} on {last.node} has failed: {last.reason}"


def _needs_waking(last: Record, node: str) -> bool:
    if last.result == "running":
        # The job has moved here during that run.  Its program notices if the other node is lost.
        return last.node != node
    # When the clocks change, systemd passes over times of the schedule.
    return 0 < last.next <= time.time()

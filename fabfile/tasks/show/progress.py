"""Progress on stderr: a live display on a terminal, plain lines elsewhere."""

import os
import sys
import threading
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager

lazy from rich.console import Console
lazy from rich.progress import Progress, SpinnerColumn, TaskID, TextColumn, TimeElapsedColumn
lazy from rich.text import Text

from ...console import streams
from ...core.printable import PROBLEM, PROGRESS, bounded, printable, printable_line
from ...core.report import Report

VERBOSE = "SIRIKATA_CLUSTER_VERBOSE"
# Seconds after which a step is announced, so that a log shows what a long command waits for.
_LONG_STEP = 60.0
_KEPT_LINES = 30


class PlainReport:
    """A line for each finished step.  The last activities of the nodes follow only if a step fails.

    `verbose`: also a line when a step begins, and each activity at once.
    """

    def __init__(self, *, verbose: bool = False) -> None:
        self._verbose = verbose
        self._last: dict[str, str] = {}
        self._held: deque[str] = deque(maxlen=_KEPT_LINES)
        self._open_steps = 0
        self._lock = threading.RLock()

    @contextmanager
    def step(self, title: str) -> Iterator[None]:
        started = time.monotonic()
        with self._holding_activities(), self._announcing(title):
            yield
        self.note(f"{title}: done in {time.monotonic() - started:.1f} s")

    @contextmanager
    def _holding_activities(self) -> Iterator[None]:
        with self._lock:
            if not self._open_steps:
                self._held.clear()
            self._open_steps += 1
        try:
            yield
        except Exception, KeyboardInterrupt:
            with self._lock:
                while self._held:
                    self.note(self._held.popleft())
            raise
        finally:
            with self._lock:
                self._open_steps -= 1

    @contextmanager
    def _announcing(self, title: str) -> Iterator[None]:
        if self._verbose:
            self.note(f"{title} ...")
            yield
            return
        timer = threading.Timer(_LONG_STEP, self.note, [f"{title} ..."])
        timer.daemon = True
        timer.start()
        try:
            yield
        finally:
            timer.cancel()

    def node(self, name: str, text: str) -> None:
        line = f"  {name}: {bounded(text, PROGRESS)}"
        with self._lock:
            if self._last.get(name) == text:
                return
            self._last[name] = text
            if self._verbose:
                self.note(line)
            else:
                self._held.append(line)

    def note(self, text: str) -> None:
        with self._lock:
            streams.err(bounded(text, PROBLEM))

    def warn(self, text: str) -> None:
        self.note(f"warning: {text}")


class LiveReport:
    """The current steps and the activity of each node, redrawn in place; finished steps leave a line."""

    def __init__(self, console: Console) -> None:
        self._console = console
        self._is_unicode = console.encoding.startswith("utf")
        self._done = "✓" if self._is_unicode else "done:"
        self._shown = self._new_display()
        self._lock = threading.Lock()
        self._steps: list[TaskID] = []
        self._nodes: dict[str, TaskID] = {}

    def _new_display(self) -> Progress:
        spinner = SpinnerColumn("dots" if self._is_unicode else "line")
        columns = (spinner, TextColumn("{task.description}", markup=False), TimeElapsedColumn())
        # Results that are printed beside a step appear above it, unless they go to a file.
        return Progress(*columns, console=self._console, transient=True, redirect_stdout=sys.stdout.isatty())

    @contextmanager
    def step(self, title: str) -> Iterator[None]:
        title = _fit(title)
        started = time.monotonic()
        with self._lock:  # several threads may run steps at once
            step = self._shown.add_task(title, total=None)
            self._steps.append(step)
            self._shown.start()
        try:
            yield
            taken = f"{time.monotonic() - started:.1f} s"
            self._console.print(Text.assemble((self._done, "green"), f" {title} ", (taken, "dim")))
        finally:
            with self._lock:
                self._steps.remove(step)
                self._shown.remove_task(step)
                if self._steps:
                    # The activities may be those of this step, and another step may go on for long.
                    for activity in self._nodes.values():
                        self._shown.remove_task(activity)
                else:
                    self._shown.stop()
                    # A display that is started again erases as many lines as it had, whatever they say now.
                    self._shown = self._new_display()
                self._nodes.clear()

    def node(self, name: str, text: str) -> None:
        said = f"  {name}  {_fit(text)}"
        with self._lock:
            if name not in self._nodes:
                self._nodes[name] = self._shown.add_task(said, total=None)
            self._shown.update(self._nodes[name], description=said)

    def note(self, text: str) -> None:
        self._say(text)

    def warn(self, text: str) -> None:
        self._say(f"warning: {text}", "yellow")

    def _say(self, text: str, style: str = "") -> None:
        self._console.print(Text(printable(bounded(streams.named(text), PROBLEM)), style=style))


def _fit(text: str) -> str:
    """The first line, shortened to fit beside a node's name."""
    return printable_line(text.partition("\n")[0])[:90]


def reporter() -> Report:
    """The report for stderr: live on a terminal, else plain.  The variable VERBOSE asks for every line."""
    if os.environ.get(VERBOSE, "") not in ("", "0"):
        return PlainReport(verbose=True)
    if not sys.stderr.isatty():
        return PlainReport()
    # The terminal wraps long lines, so that commands and URLs can be copied.
    return LiveReport(Console(stderr=True, soft_wrap=True))

"""Runs parts beside each other, each in a pytest of its own, and repeats the tests that fail."""

import os
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from xml.etree import ElementTree

import pytest

from .results import Result, Results, Run


class Runner:
    def __init__(self, results: Results) -> None:
        self.results = results
        # Why it has stopped early; empty until then.
        self.stop_reason = ""
        self._processes: set[subprocess.Popen[bytes]] = set()

    def run_all(self, runs: Sequence[Run], *, jobs: int) -> None:
        """Save a result for each run that has not passed yet, until stop()."""
        waiting = [run for run in runs if not self.results.has_passed(run)]
        with ThreadPoolExecutor(jobs) as pool:
            list(pool.map(self._run, waiting))

    def stop(self, reason: str) -> None:
        """Interrupt each pytest, but only once: a second signal would cut off the removal of its machines."""
        if self.stop_reason:
            return
        self.stop_reason = reason
        for process in list(self._processes):
            process.send_signal(signal.SIGINT)

    def _run(self, run: Run) -> None:
        if self.stop_reason:
            return
        print(f"{run}: started", flush=True)
        with TemporaryDirectory(prefix="sirikata-proof-") as folder:
            result = self._pytest(run, Path(folder))
            # Saved before the repetition, so that no interruption hides a failure.
            self._save(run, result)
            if result.failed and not self.stop_reason:
                repeated = self._pytest(run, Path(folder), "--last-failed")
                self._save(run, replace(result, failed=repeated.failed))

        saved = self.results.get(run)
        if saved and not self.stop_reason:
            print(f"{run}: {saved.verdict} after {saved.minutes:.1f} minutes", flush=True)

    def _save(self, run: Run, result: Result) -> None:
        """A test that has ever failed with this content, and passes now, is flaky."""
        if not self.results.is_current():
            self.stop("the checkout has changed. To edit during a run, start it in a second clone")
        if self.stop_reason:
            return
        earlier = self.results.get(run) or Result(0)
        flaky = {*earlier.failed, *earlier.flaky}.difference(result.failed)
        self.results.save(run, replace(result, flaky=sorted(flaky)))

    def _pytest(self, run: Run, folder: Path, *options: str) -> Result:
        report = folder / "report.xml"
        report.unlink(missing_ok=True)
        command = [sys.executable, "-m", "pytest", "-n0", "-vv", "--durations=0", *run.options, *options]
        command += [f"--junit-xml={report}", f"--override-ini=cache_dir={folder / 'cache'}"]
        # With CI, a host that cannot boot machines is a failure.
        environment = {**os.environ, "CI": "1"}

        started = time.monotonic()
        with self.results.log(run).open("ab") as log:
            process = subprocess.Popen(
                command,
                cwd=self.results.root,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self._processes.add(process)
        code = process.wait()
        self._processes.remove(process)
        minutes = (time.monotonic() - started) / 60

        if code not in (pytest.ExitCode.OK, pytest.ExitCode.TESTS_FAILED) or not report.exists():
            return Result(minutes, failed=[f"pytest ended with exit code {code}"])
        return Result(
            minutes,
            failed=_tests(report, "failure", "error"),
            skipped=_tests(report, "skipped"),
            seconds=_seconds(report),
        )


def _tests(report: Path, *outcomes: str) -> list[str]:
    """The tests of a JUnit report that have one of those outcomes."""
    names = set()
    for test in ElementTree.parse(report).iter("testcase"):
        if any(detail.tag in outcomes for detail in test):
            names.add(_name(test))
    return sorted(names)


def _seconds(report: Path) -> dict[str, float]:
    """The duration of each test of a JUnit report."""
    return {_name(test): float(test.attrib["time"]) for test in ElementTree.parse(report).iter("testcase")}


def _name(test: ElementTree.Element) -> str:
    return f"{test.get('classname')}::{test.get('name')}"

"""The table of a run."""

from collections.abc import Sequence

from rich import box
from rich.console import Console
from rich.table import Table

from .results import Results, Run


def show(results: Results, runs: Sequence[Run]) -> None:
    """Print a row for each run, then each test that did not pass at once, with its log."""
    table = Table("part", "release", "result", box=box.SIMPLE_HEAD, show_edge=False, pad_edge=False)
    table.add_column("minutes", justify="right")
    lines = []
    for run in runs:
        result = results.get(run)
        if result is None:
            table.add_row(run.part, run.release, "not run")
            continue
        table.add_row(run.part, run.release, result.verdict, f"{result.minutes:.1f}")
        if result.verdict != "passed":
            lines.append(f"\n{run}: {results.log(run)}")
        lines += [f"  failed: {test}" for test in result.failed]
        lines += [f"  flaky: {test}" for test in result.flaky]
        lines += [f"  skipped: {test}" for test in result.skipped]

    print()
    Console().print(table)
    for line in lines:
        print(line)
    passed = sum(results.has_passed(run) for run in runs)
    print(f"\n{passed} of {len(runs)} have passed for the content {results.digest}")

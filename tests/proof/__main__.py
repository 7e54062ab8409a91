"""Run every part of the integration tests that has not yet passed for the content of this checkout."""

import argparse
import signal
import sys
from collections.abc import Sequence
from pathlib import Path

from tests import parts
from tests.paths import ROOT

from . import selection, table
from .results import Results, Run
from .runner import Runner


def parse(arguments: Sequence[str], root: Path) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.proof", description=__doc__)
    parser.add_argument("parts", nargs="*", metavar="PART", help="run only these parts")
    parser.add_argument(
        "--changed",
        nargs="?",
        const="main",
        metavar="BASE",
        help=f"run up to {selection.LIMIT} minutes of parts for the changes since BASE (default: main)",
    )
    parser.add_argument("--jobs", type=int, default=2, help="parts at a time (default: 2)")
    action = parser.add_mutually_exclusive_group()
    action.add_argument("--forget", action="store_true", help="first delete the results of those parts")
    action.add_argument("--show", action="store_true", help="run nothing, and print the results so far")
    options = parser.parse_args(arguments)

    problems = []
    if unknown := [part for part in options.parts if part not in parts.PARTS]:
        problems.append(f"there is no part {', '.join(unknown)}: choose from {', '.join(parts.PARTS)}")
    if options.jobs < 1:
        problems.append(f"--jobs={options.jobs} would run nothing: give 1 or more")
    if options.changed is not None and options.parts:
        problems.append("--changed selects the parts itself: leave out either it or their names")
    try:
        options.files = [] if options.changed is None else selection.changed_files(root, options.changed)
    except ValueError as error:
        problems.append(f"--changed={options.changed} needs a branch or a commit of this clone ({error})")
    if problems:
        parser.error("\n".join(problems))
    return options


def chosen_runs(options: argparse.Namespace) -> list[Run]:
    if options.changed is None:
        names = dict.fromkeys(options.parts or parts.PARTS)
        return [Run(part, release) for part in names for release in parts.releases(part)]

    runs, left_out = selection.select(options.files)
    print(f"about {selection.duration(runs)} minutes, two at a time: {', '.join(map(str, runs))}")
    if left_out:
        names = dict.fromkeys(run.part for run in left_out)
        print(f"The changes also concern these, which do not fit: python -m tests.proof {' '.join(names)}")
    return runs


def main(arguments: Sequence[str], root: Path = ROOT) -> int:
    """Returns 0 if all have passed."""
    options = parse(arguments, root)
    runs = chosen_runs(options)
    results = Results(root, runs)
    runner = Runner(results)

    def interrupt(*_: object) -> None:
        runner.stop("it was interrupted. The same command resumes it")
        print("waiting until the machines are removed", flush=True)

    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, interrupt)

    if options.forget:
        for run in runs:
            results.forget(run)
    if not options.show:
        print(f"logs: {results.folder}", flush=True)
        runner.run_all(selection.longest_first(runs) if options.jobs > 1 else runs, jobs=options.jobs)

    table.show(results, runs)
    if runner.stop_reason:
        print(f"The run has stopped, since {runner.stop_reason}.")
        return 1
    return 0 if all(results.has_passed(run) for run in runs) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))

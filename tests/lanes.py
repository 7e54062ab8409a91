"""Tests beside each other: which share machines and so follow each other in one process, and which run alone.

`pytest` runs in three processes (pytest-xdist), also on two cores, since machines that form a cluster wait
more than they compute.
Tests are in lanes: a lane runs in one process, one test after the other, and goes to whichever process is
free.  A lane is a module of fast tests, a part of the integration tests, or a campaign.  Within a lane, a
group is whatever shares a cluster, which is removed after it.  Benchmarks wait until nothing else runs.
`pytest -n 0` does all of it in one process and in the same order, as a debugger needs it.
"""

import fcntl
import json
import os
import signal
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from types import FrameType
from typing import IO, Any

import pytest

from . import parts
from .paths import ROOT

# Folders of tests with machines that run only where they are named, in their order; the last one's run alone.
NAMED = ("integration", "campaign", "benchmarks")
# The fixtures whose cluster the modules of a part share, also with the next part of their process.
_SHARED = ("trixie", "bookworm", "debian")
# Seconds for a test with machines, with its fixtures: the first one builds the image and boots a cluster.
TIME_LIMIT = 1200
# Seconds for which an interrupted run waits until its machines are gone.
_ENDING = 180

_lock: list[IO[str]] = []


def place(item: pytest.Item) -> int:
    """0 for a fast test, -1 for the README's application, which takes longest, then the place in NAMED."""
    folders = Path(os.path.relpath(item.path, ROOT)).parts
    return -1 if "readme" in folders else next((n + 1 for n, name in enumerate(NAMED) if name in folders), 0)


def _has_machines(item: pytest.Item) -> bool:
    return "real_machines" in getattr(item, "fixturenames", ())


def lane(item: pytest.Item) -> str:
    """The name of the tests with which a test runs in one process.

    A part is one lane, since several clusters at once keep two cores so busy that commands time out.
    """
    if _has_machines(item) and (part := parts.part_of(item.path)):
        return part
    return group(item)


def group(item: pytest.Item) -> str:
    """What a test shares with others: a cluster, or else its module, with one parameter where those are
    clusters."""
    where = place(item)
    if not where:
        return item.nodeid.partition("::")[0]
    if mark := item.get_closest_marker("xdist_group"):
        return str(mark.args[0])
    if where == len(NAMED):
        return NAMED[-1]
    parameters = getattr(getattr(item, "callspec", None), "params", {})
    if "node" in parameters:
        return f"agent-{parameters['node']}"
    for fixture in _SHARED:
        if fixture in getattr(item, "fixturenames", ()):
            return fixture
    module = Path(item.path).stem
    return f"{module}-{parameters['cluster']}" if "cluster" in parameters else module


def time_limit(item: pytest.Item) -> int | None:
    """Seconds that a test may take; 0: any time; None: the limit in pyproject.toml."""
    if place(item) > NAMED.index("integration") + 1:
        return 0  # the user chooses the length of a campaign, and benchmarks wait for all other tests
    return TIME_LIMIT if _has_machines(item) else None


def mark(item: pytest.Item) -> None:
    """Give a test the mark `machines`, and its time limit unless it or `--timeout` states one."""
    if _has_machines(item):
        item.add_marker("machines")

    limit = time_limit(item)
    is_stated = item.get_closest_marker("timeout") or item.config.getoption("timeout") is not None
    if limit is not None and not is_stated:
        item.add_marker(pytest.mark.timeout(limit))


def _ranks(names: Iterable[str]) -> dict[str, int]:
    """The position of each name, by its first occurrence."""
    return {name: position for position, name in enumerate(dict.fromkeys(names))}


def arrange(items: list[pytest.Item], factory: pytest.TempPathFactory) -> None:
    """Sort the tests: the README's, fast ones, lane by lane, then what runs alone.  Write the lanes down."""
    lanes = {item.nodeid: lane(item) for item in items}
    lane_ranks = _ranks([*parts.PARTS, *lanes.values()])
    declared = sorted(items, key=lambda item: parts.position(item.path))
    group_ranks = _ranks(map(group, declared))
    module_ranks = _ranks(str(item.path) for item in declared)

    def position(item: pytest.Item) -> tuple[int, ...]:
        return (
            place(item),
            lane_ranks[lanes[item.nodeid]],
            group_ranks[group(item)],
            module_ranks[str(item.path)],
            # Several tests with that mark keep the order of their lines.
            (item.location[1] or 0) if item.get_closest_marker("last") else 0,
        )

    items.sort(key=position)
    new = factory.getbasetemp() / "lanes"
    new.write_text(json.dumps(lanes))
    new.replace(_shared(factory, "lanes"))


def uncollected() -> str:
    """A sentence that counts the test functions that run only where they are named."""
    places = {f"the part {parts.SLOW}": parts.paths(parts.SLOW)}
    places |= {f"tests/{name}": [ROOT / "tests" / name] for name in NAMED}
    counts = []
    for name, paths in places.items():
        sources = [module.read_text() for path in paths for module in parts.modules(path)]
        functions = sum(source.count("\ndef test_") for source in sources)
        counts.append(f"{functions} in {name}")
    return f"test functions that run only on request: {', '.join(counts)} (see CONTRIBUTING.md)"


def scheduler(config: pytest.Config, log: Any) -> Any:
    """Gives each process whole lanes, in their order.

    xdist's own way to say so, in the tests' ids, fails with pytest 9.2.
    """
    from xdist.scheduler import LoadScopeScheduling

    class Lanes(LoadScopeScheduling):
        def _split_scope(self, nodeid: str) -> str:
            return lanes()[nodeid]

    @cache
    def lanes() -> dict[str, str]:
        factory = config._tmp_path_factory  # type: ignore[attr-defined]
        return dict(json.loads(_shared(factory, "lanes").read_text()))

    return Lanes(config, log)


def _shared(factory: pytest.TempPathFactory, name: str) -> Path:
    """A file that all processes of a run have."""
    base = factory.getbasetemp()
    return (base.parent if "PYTEST_XDIST_WORKER" in os.environ else base) / f"{name}.all"


@contextmanager
def one_at_a_time(factory: pytest.TempPathFactory) -> Iterator[None]:
    """Within the block this process is alone among those of its run."""
    with _shared(factory, "turn").open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def beside(factory: pytest.TempPathFactory) -> Iterator[None]:
    """From here on this process has machines.

    The lock is shared by those that have, and held alone by what measures.
    """
    with _shared(factory, "machines").open("a") as lock:
        lock.write(f"{os.getpid()}\n")
        lock.flush()
        fcntl.flock(lock, fcntl.LOCK_SH)
        _lock.append(lock)
        try:
            yield
        finally:
            _lock.remove(lock)


def alone() -> None:
    """Wait until no other process of this run has machines any more."""
    for lock in _lock:
        fcntl.flock(lock, fcntl.LOCK_EX)


# --- Ctrl-C: the first ends the tests, and no other cuts off what takes the machines away ---


def interrupt_once() -> None:
    """In a process that runs tests: whatever comes after the first interruption is ignored."""

    def end(number: int, frame: FrameType | None) -> None:
        signal.signal(signal.SIGINT, signal.SIG_IGN)
        raise KeyboardInterrupt

    signal.signal(signal.SIGINT, end)


def see_machines_end(factory: pytest.TempPathFactory) -> None:
    """In the process that runs no tests: interrupt the others, which it would end at once, and wait for
    them."""
    path = _shared(factory, "machines")
    if not path.exists():
        return
    with path.open() as lock:
        for pid in {int(line) for line in lock}:
            with_machines = Path(f"/proc/{pid}/cmdline")
            if with_machines.exists():
                os.kill(pid, signal.SIGINT)
        end = time.monotonic() + _ENDING
        while time.monotonic() < end:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                time.sleep(0.2)
            else:
                return

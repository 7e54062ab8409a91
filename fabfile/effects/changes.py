"""The changes of a command, announced by begin() right before the first one, where a dry run ends.

Until then the command saves to a copy of the home (store/home.py), in which later commands of the dry run
find its results; the copy is deleted in the end.
"""

import shutil
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path

from ..core.preview import Preview, Step
from ..core.spec.node import Node
from ..core.spec.service import Service

_current: ContextVar[DryRun | None] = ContextVar("dry_run", default=None)
_journal: ContextVar[list[Step] | None] = ContextVar("journal", default=None)


class Ended(Exception):
    """The end of a command in a dry run, before its first change."""


class DryRun:
    """Commands previewed one after the other: each finds what the earlier ones would have left.

    homes      the copies of the home, by the folder that each stands for
    steps      of the command that is previewed
    machines   of the clusters that earlier commands would have changed; None: they are not known yet
    services   that they would have left in a cluster, by id; None: removed
    restarted  clusters whose machines would have been given another lifetime
    """

    def __init__(self) -> None:
        self.homes: dict[Path, Path] = {}
        self.steps: list[Step] = []
        self.machines: dict[str, Sequence[Node] | None] = {}
        self.services: defaultdict[str, dict[str, Service | None]] = defaultdict(dict)
        self.restarted = set[str]()

    def preview(self, call: Callable[[], object]) -> Preview:
        """The changes that the call would make.  Raises what it raises before its first change."""
        self.steps = []
        token = _current.set(self)
        try:
            with suppress(Ended):
                call()
        finally:
            _current.reset(token)
        return Preview(tuple(dict.fromkeys(self.steps)))

    def text(self, text: str) -> str:
        """A text about the copy of the home as one about the home."""
        for home, copy in self.homes.items():
            text = text.replace(str(copy), str(home))
        return text

    def close(self) -> None:
        for copy in self.homes.values():
            shutil.rmtree(copy, ignore_errors=True)
        self.homes.clear()


def current() -> DryRun | None:
    """The dry run that this is part of, or None."""
    return _current.get()


def active() -> bool:
    return current() is not None


def announce(*steps: Step) -> None:
    """Steps that come next, and change nothing but the home."""
    shown = [step.shown() for step in steps]
    if run := current():
        run.steps += shown
    if (entries := _journal.get()) is not None:
        entries += shown


@contextmanager
def journal() -> Iterator[list[Step]]:
    """The steps that the block announces, also in a real run.  An outer journal gets none of them."""
    entries: list[Step] = []
    token = _journal.set(entries)
    try:
        yield entries
    finally:
        _journal.reset(token)


def begin(*steps: Step | Callable[[], Iterable[Step]]) -> None:
    """The steps that are left: from here on the command changes machines.  Raises Ended in a dry run.

    What it costs to find steps out, as a function, is spent in dry runs alone.
    """
    for step in steps:
        if isinstance(step, Step):
            announce(step)
        elif active():
            announce(*step())
    if active():
        raise Ended


def do[T](act: Callable[[], T], *steps: Step) -> T | None:
    """Announce steps after which the command continues, even in a dry run, which only lists them: None."""
    announce(*steps)
    return None if active() else act()


def guard(deed: str, *, looks: bool) -> None:
    """Let through what only looks.  In a dry run anything else is a bug: raises AssertionError."""
    if not looks and active():
        raise AssertionError(f"a dry run was about to make a change: {deed}")


# What the commands of a dry run leave for those after them.


def leave(cluster: str, machines: Sequence[Node] | None) -> None:
    """The machines that the steps leave; None: they are not known yet."""
    if run := current():
        run.machines[cluster] = machines


def machines(cluster: str, look: Callable[[], Sequence[Node]]) -> Sequence[Node]:
    """A cluster's machines as earlier commands leave them, else what `look` returns."""
    run = current()
    if run is None or cluster not in run.machines:
        return look()
    found = run.machines[cluster]
    if found is None:
        begin(Step(cluster, "the rest depends on its machines, which an earlier command boots first"))
    return found or ()


def has_left_machines(cluster: str) -> bool:
    """Whether earlier commands change which machines a cluster has."""
    run = current()
    return run is not None and cluster in run.machines


def booted(cluster: str) -> bool:
    """Whether earlier commands leave machines of a cluster."""
    run = current()
    return run is not None and run.machines.get(cluster, ()) != ()


def leave_services(cluster: str, gone: Iterable[str], new: Iterable[Service] = ()) -> None:
    """The ids of services that the steps remove, and those that they add or change."""
    if run := current():
        run.services[cluster] |= {**dict.fromkeys(gone), **{service.id: service for service in new}}


def services(cluster: str, found: Mapping[str, Service]) -> dict[str, Service]:
    """A cluster's services as earlier commands leave those that were `found`."""
    left = {**found, **run.services[cluster]} if (run := current()) else found
    return {id: each for id, each in left.items() if each is not None}


def restart_lifetime(cluster: str) -> None:
    """The steps give the machines of a cluster another lifetime."""
    if run := current():
        run.restarted.add(cluster)


def restarted(cluster: str) -> bool:
    """Whether earlier commands have given a cluster another lifetime."""
    run = current()
    return run is not None and cluster in run.restarted

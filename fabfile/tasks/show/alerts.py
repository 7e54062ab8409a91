"""The output about the timeline, the receivers of alerts, and a check."""

import json
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import asdict

from ...console import streams
from ...core.errors import ClusterError
from ...core.printable import plural, printable_line
from .output import document, line, present, table
lazy from ...core.alerts.timeline import TimelineEvent
lazy from ...flows.alerts.views import ReceiverView, Trial
lazy from ...flows.checkup import Checked


def _event(event: TimelineEvent) -> None:
    moment = time.strftime("%Y-%m-%d %H:%M:%S", time.localtime(event.time))
    streams.out(f"{moment}   {event.severity:<8}   {printable_line(event.text)}\n")


def timeline(events: Sequence[TimelineEvent], *, as_json: bool) -> None:
    """One event on each line, in the time zone of this host."""
    if as_json:
        document(events)
        return
    for event in events:
        _event(event)
    if not events:
        line("no events")


def follow(events: Iterator[TimelineEvent], *, as_json: bool) -> None:
    """The same until interrupted; JSON has one object on each line."""
    with suppress(KeyboardInterrupt):
        for event in events:
            if as_json:
                streams.out(f"{json.dumps(asdict(event))}\n")
            else:
                _event(event)
            streams.flush()


def receivers(name: str, views: Sequence[ReceiverView], *, as_json: bool) -> None:
    if as_json:
        document(views)
    elif views:
        rows = [
            (view.id, view.kind, view.target, "?" if view.waiting is None else view.waiting) for view in views
        ]
        present(table(("receiver", "kind", "to", "waiting"), rows, {"error": [view.error for view in views]}))
    else:
        line(f"no receivers yet. To add one: fab alerts.add {name} --webhook=URL")


def trials(results: Sequence[Trial]) -> None:
    """The receivers that work.  Raises ClusterError with the others."""
    failures = []
    for trial in results:
        if trial.sender not in trial.errors:
            line(f"{trial.id}: accepted the test from {trial.sender}")
        failures += [f"{trial.id}: failed on {node}: {error}" for node, error in trial.errors.items()]
    if failures:
        raise ClusterError("\n".join(failures))


def verdict(checked: Checked) -> None:
    """Raise ClusterError with the problems, if there are any."""
    if checked.problems:
        head = f"{checked.status.name} has {plural(len(checked.problems), 'problem')}:"
        raise ClusterError("\n".join([head, *(f"  {problem}" for problem in checked.problems)]))

"""Read the timeline, of which every node has a copy."""

import math
import time
from collections.abc import Iterator

from ...core.alerts import timeline
from ...core.alerts.timeline import TimelineEvent
from ...core.errors import ClusterError, NodeFailures, Problem, UsageError, named, shown
from ...core.look import Question
from ..session import Session

_INTERVAL = 1.0  # seconds between two looks for new events
# More events than a cluster has between two looks.
_RECENT = 500


def read(session: Session, since: float | None = None) -> list[TimelineEvent]:
    """The events of the last `since` seconds, or all, oldest first.  Raises ClusterError without a node."""
    _require_valid(since)
    return _ask(session, timeline.question(since))


def latest(session: Session, count: int) -> list[TimelineEvent]:
    """At most that many of the latest events, oldest first.  Raises ClusterError without a node."""
    return _ask(session, timeline.question(last=count))[-count:]


def follow(session: Session, since: float | None = None) -> Iterator[TimelineEvent]:
    """The same, and then each new event; never ends.  While no node responds, it waits with one warning."""
    started = time.monotonic()
    rounds = session.rounds()
    next(rounds)
    events = read(session, since)
    seen = set()
    is_complete = True
    while True:
        for event in events:
            if event.id not in seen:
                seen.add(event.id)
                yield event

        time.sleep(_INTERVAL)
        next(rounds)
        window = None if since is None else since + time.monotonic() - started
        try:
            events = _ask(session, timeline.question(window, last=_RECENT if is_complete else 0))
            is_complete = True
        except ClusterError as error:
            if is_complete:
                session.report.warn(f"{error}\nThe timeline continues when a node responds")
            is_complete = False


def _require_valid(since: float | None) -> None:
    if since is not None and not (math.isfinite(since) and since >= 0):
        raise UsageError(
            [Problem("", "since", f"{named('since')} must be 0 or more seconds, got {shown(since)}")]
        )


def _ask(session: Session, question: Question[list[TimelineEvent] | None]) -> list[TimelineEvent]:
    answers = session.ask(session.running(), question)
    timelines = [answer for answer in answers.values() if isinstance(answer, list)]
    if timelines:
        return timeline.merged(timelines)

    failures = {name: answer for name, answer in answers.items() if isinstance(answer, ClusterError)}
    if len(failures) == len(answers):
        raise NodeFailures("read the timeline", failures)
    name = session.spec.name
    raise ClusterError(f"the nodes of {name!r} keep no timeline yet. To start it: fab up {name}")

"""The services that keep answering requests with errors, by the figures that logs/keeper.py has written."""

import time
from collections.abc import Iterable, Sequence

from ...files import read_text
from ...logs.store import segments
from ...shared import logs, usage
from ...shared.alerts import Event
from ...shared.messages import Danger
from ...shared.usage import MINUTE, Period
from ..sharing import disk, timeline

# A service fails if it has this share of errors in each of so many whole minutes, and so many in all.
_SHARE = 0.05
_MINUTES = 3
_LEAST = 5
_TIMELINE = f"{disk.FOLDER}/{disk.TIMELINE}"


def dangers(node: str) -> list[Danger]:
    now = time.time()
    since = now - (_MINUTES + 1) * MINUTE
    lines = []
    for segment in segments(f"{logs.FOLDER}/*/{logs.USAGE}/*"):
        if segment.changed > since:
            lines += read_text(segment.path).rsplit("\n", 3 * _MINUTES)[-3 * _MINUTES :]

    found = []
    for service_id, figures in failing(usage.periods(lines), now).items():
        text = (
            f"{service_id} has answered {figures.errors} of {figures.requests} requests with an error in"
            f" {_MINUTES} minutes{last_deployment(service_id, timeline.read(_TIMELINE))}"
        )
        found.append(Danger("errors", service_id, node, text))
    return found


def failing(periods: Sequence[Period], now: float) -> dict[str, usage.Figures]:
    """The figures of those minutes, by the id of each service that fails."""
    # The line of a minute takes some seconds to be written and copied.
    end = int((now - 10) // MINUTE * MINUTE)
    starts = range(end - _MINUTES * MINUTE, end, MINUTE)
    failures = {}
    for service_id in sorted({service_id for period in periods for service_id in period.services}):
        by_minute = usage.by_minute(periods, service_id)
        minutes = [by_minute.get(start, usage.Figures()) for start in starts]
        whole = usage.total(minutes)
        has_failed_throughout = all(part.errors >= max(1, _SHARE * part.requests) for part in minutes)
        if has_failed_throughout and whole.errors >= _LEAST:
            failures[service_id] = whole
    return failures


def last_deployment(service_id: str, events: Iterable[Event]) -> str:
    """A sentence to append; empty if the timeline has none."""
    deployments = [event for event in events if (event.kind, event.subject) == ("deployment", service_id)]
    if not deployments:
        return ""
    last = max(deployments, key=lambda event: event.time)
    when = time.strftime("%Y-%m-%d %H:%M UTC", time.gmtime(last.time))
    return f". Its last deployment was at {when}, by {last.user}: {last.detail}"

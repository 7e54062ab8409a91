"""The dashboard as HTML, from the files in templates/dashboard/.  Every value is escaped."""

import time
from datetime import UTC, datetime
from functools import cache
from typing import Any

from jinja2 import Environment, FileSystemLoader, StrictUndefined
from markupsafe import Markup
from rich.filesize import decimal

from ...core.pacemaker.addresses import bracketed
from ...core.printable import plural, printable
from ...core.templates import ROOT
from ...effects.feed import Reading
from . import charts
from .sources import Snapshot

# Each is a template, and the element with that id.
_SECTIONS = (
    "summary",
    "incidents",
    "problems",
    "nodes",
    "services",
    "databases",
    "storage",
    "releases",
    "timeline",
    "usage",
    "logs",
    "log",
)
# Seconds after which data is stale: several queries have been missed.
STALE_AFTER = 10.0
_BACKUPS_STALE_AFTER = 120.0

# The colour of each state of a node, a service, a database, a release or an event; any other is a warning.
_TONES = {
    "good": ("online", "running", "primary", "streaming", "current", "protected", "replica"),
    "bad": (
        "lost",
        "unclean",
        "offline",
        "failed",
        "blocked",
        "missing",
        "stopped",
        "not ready",
        "read-only",
        "unavailable",
        "critical",
    ),
    "plain": ("superseded", "rolled back", "info"),
}


def frame(name: str) -> str:
    """The page of the cluster of that name, with empty sections."""
    return _environment().get_template("page.html").render(name=name)


def update(snapshot: Snapshot, now: float) -> dict[str, object]:
    """What the page's script needs, for JSON.

    time      when the status was read, in seconds since 1970; 0: not yet
    stale     why the page does not show the present state; empty: it does
    verdict   the state of the cluster in a word
    sections  their HTML, by id; none before the first status
    """
    status = snapshot.status.value
    if status is None:
        error = snapshot.status.error
        stale = printable(f"The cluster cannot be queried: {error}") if error else ""
        return {"time": 0, "stale": stale, "verdict": "", "sections": {}}

    stale = staleness(snapshot.status, now)
    if status.quorate is None and not snapshot.status.error:
        stale = "No node responds, so the state of the cluster is unknown."
    values = {
        "snapshot": snapshot,
        "spec": snapshot.spec,
        "status": status,
        "verdict": _verdict(snapshot),
        "staleness": lambda reading: staleness(reading, now),
        "backups_staleness": staleness(snapshot.backups, now, _BACKUPS_STALE_AFTER),
        "usages": _usages(snapshot),
        "now": now,
    }
    sections = {name: _environment().get_template(f"{name}.html").render(values) for name in _SECTIONS}
    return {
        "time": snapshot.status.time,
        "stale": printable(stale),
        "verdict": values["verdict"],
        "sections": sections,
    }


def staleness(reading: Reading[Any], now: float, limit: float = STALE_AFTER) -> str:
    """A sentence about data that is not current; empty if it is, or if its first query still runs."""
    if reading.value is None:
        return f"Not available: {reading.error}" if reading.error else ""
    if not reading.error and now - reading.time <= limit:
        return ""
    return f"Stale since {_moment(reading.time, now)}: {reading.error or 'waiting for an answer'}"


def _usages(snapshot: Snapshot) -> list[dict[str, object]]:
    """The charts of each service, with the numbers and the positions of its deployments."""
    spec = snapshot.spec
    usages: list[dict[str, object]] = []
    for service in spec.services:
        usage = (snapshot.usage.value or {}).get(service.id)
        if usage is None:
            continue
        now = usage.minutes[-1].start
        deployments = [
            (release.number, charts.position(_seconds(release.live), now))
            for release in spec.releases
            if release.live and release.service.id in (service.id, service.extends)
        ]
        usages.append(
            {
                "id": service.id,
                "starts": usage.last_hour.starts,
                "charts": charts.of(usage, now),
                "deployments": [(number, position) for number, position in deployments if position >= 0],
            }
        )
    return usages


def _verdict(snapshot: Snapshot) -> str:
    """healthy, degraded, down or unknown."""
    status = snapshot.status.value
    if status is None or status.quorate is None:
        return "unknown"
    if not status.quorate:
        return "down"
    servers = (snapshot.databases.value or {}).values()
    backups = (snapshot.backups.value or {}).values()
    if status.missing or status.problems or status.holds or snapshot.dangers.value:
        return "degraded"
    is_healing = any(view.state == "healing" for view in status.volumes)
    if is_healing or any(service.degraded for service in status.services):
        return "degraded"
    if any(view.behind or not view.complete for view in servers) or any(view.warnings for view in backups):
        return "degraded"
    return "healthy"


def _tone(state: str) -> str:
    return next((tone for tone, states in _TONES.items() if state in states), "warn")


def _moment(seconds: float, now: float) -> str:
    """A time in this computer's time zone; with its date unless that is today."""
    local = time.localtime(seconds)
    is_today = local[:3] == time.localtime(now)[:3]
    return time.strftime("%H:%M:%S" if is_today else "%Y-%m-%d %H:%M:%S", local)


def _seconds(text: str) -> float:
    """A time in ISO 8601 as seconds since 1970; it is in UTC unless it names a zone."""
    parsed = datetime.fromisoformat(text)
    return (parsed if parsed.tzinfo else parsed.replace(tzinfo=UTC)).timestamp()


def _as_text(value: object) -> object:
    """Make control characters visible, such as those that reverse the direction of a line."""
    return printable(value) if isinstance(value, str) and not isinstance(value, Markup) else value


@cache
def _environment() -> Environment:
    environment = Environment(
        loader=FileSystemLoader(ROOT / "templates/dashboard"),
        autoescape=True,
        finalize=_as_text,
        undefined=StrictUndefined,
        trim_blocks=True,
        lstrip_blocks=True,
        auto_reload=False,
    )
    environment.filters.update(
        tone=_tone, moment=_moment, seconds=_seconds, size=decimal, plural=plural, bracketed=bracketed
    )
    return environment

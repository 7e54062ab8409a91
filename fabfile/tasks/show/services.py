"""The output about services and their logs."""

import time
from collections.abc import Callable, Sequence
from dataclasses import asdict

from invoke.exceptions import Exit
lazy from rich.console import Group, RenderableType
lazy from rich.filesize import decimal

from ...console import streams
from ...core.printable import plural, printable_line
from ...core.services.logs import merged
from .output import document, fits, line, results, shown, table
lazy from ...core.pacemaker.views import ServiceView
lazy from ...core.services.logs import LogLine
lazy from ...core.services.usage import Totals, Usage, time_text
lazy from ...flows.services.deploy import Deployed, ReleaseView

_LOG_COLUMNS = 80


def listed(found: Sequence[ServiceView], *, is_brief: bool = False) -> RenderableType:
    """A table of services.  If it is wider than the terminal, their commands stand below it.

    `is_brief`: they are left out instead, also where the table would be too wide for a log.
    """
    columns = ("service", "state", "node")
    rows = [(view.id, view.condition, view.node or "-") for view in found]
    addresses = {"address": [view.addresses for view in found]}
    whole = table(columns, rows, addresses | {"command": [view.command for view in found]})
    if is_brief:
        return whole if fits(whole, _LOG_COLUMNS) else table(columns, rows, addresses)
    if fits(whole):
        return whole

    commands = [printable_line(f"{view.id}: {view.command}") for view in found if view.command]
    return Group(table(columns, rows, addresses), *shown(["", *commands]))


def service(found: ServiceView) -> None:
    """One service."""
    where = f" on {found.node}" if found.node else ""
    state = found.state
    if found.running and (found.schedule or found.run_once):
        state = "scheduled" if found.schedule else "completed"
    line(f"{found.id} is {state}{where}{found.address and f': {found.addresses}'}")
    if found.runs:
        line(f"  {found.runs}")
    if found.preview:
        line(f"  on this host, without DNS: {found.preview}")
    for reason in found.reasons:
        line(f"  {reason}")


def status(found: ServiceView, usage: Usage | None, *, as_json: bool) -> None:
    """One service with its figures; exits with 1 unless it runs."""
    if as_json:
        document(asdict(found) | {"usage": usage})
    else:
        service(found)
    if usage and not as_json:
        line(f"  last 5 minutes: {_totals(usage.last_5_minutes)}")
        line(f"  last hour: {_totals(usage.last_hour)}")
        if usage.memory:
            line(f"  memory: {decimal(usage.memory)}")
    if not found.running:
        raise Exit(code=1)


def _totals(totals: Totals) -> str:
    parts = []
    if totals.requests:
        parts += [plural(totals.requests, "request"), plural(totals.errors, "error")]
    if totals.median_ms and totals.p95_ms:
        parts += [f"median {time_text(totals.median_ms)}", f"95th percentile {time_text(totals.p95_ms)}"]
    return ", ".join([*parts, f"{totals.cores:.2f} cores", plural(totals.starts, "start")])


def deployed(result: Deployed) -> None:
    """A service after a deployment or a rollback."""
    outcome = "has" if result.changed else "is unchanged, with"
    line(f"{result.service.id} {outcome} release {result.number}")
    service(result.service)


def releases(found: Sequence[ReleaseView]) -> RenderableType:
    """A table of releases."""
    rows = [
        (
            release.number,
            release.id,
            release.status,
            release.live or "-",
            release.commit or "-",
            release.operator or "-",
            release.source,
        )
        for release in found
    ]
    return table(("release", "id", "status", "went live (UTC)", "commit", "by", "source"), rows)


def logged(read: Callable[[], Sequence[LogLine]]) -> None:
    """The last lines of a log; raises NodeFailures afterwards if nodes are missing."""
    found, error = results(read)
    log(merged([line for lines in found.values() for line in lines]) if error else found)
    if error:
        raise error


def log(lines: Sequence[LogLine]) -> None:
    """Lines of a log, each with its node and, if it has one, its time in the local time zone."""
    for each in lines:
        when = time.strftime("%Y-%m-%d %H:%M:%S ", time.localtime(each.when)) if each.dated else ""
        by = f"{each.source}: " if each.source == "systemd" else ""
        place = f"{each.owner} on {each.node}" if each.owner else each.node
        streams.out(f"{place}: {when}{by}{each.text}\n", flush=True)

"""How busy, slow and faulty each service has been in the last hour, by the figures of all nodes."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from ...node.shared import logs, usage
from ...node.shared.usage import MINUTE, Figures, Period
from ..errors import ClusterError
from ..look import Question
from ..result import Result
from ..templates import script

MINUTES = 60
RECENT_MINUTES = 5
# The seconds after which the memory that a node has reported no longer counts.
_STALE = 30


@dataclass(frozen=True, kw_only=True)
class Totals:
    """What a service has done in some minutes.

    errors     the requests with a status of 500 or more
    median_ms  half of the responses took at most that long, and 95% at most `p95_ms`; None without any
    cores      its processor time, divided by the time that has passed
    starts     of any of its copies, also by a deployment or a failover
    """

    requests: int
    errors: int
    median_ms: int | None
    p95_ms: int | None
    cores: float
    starts: int


@dataclass(frozen=True, kw_only=True)
class Minute(Totals):
    """`start` is in seconds since 1970; `memory` is in bytes, at its end."""

    start: int
    memory: int


@dataclass(frozen=True, kw_only=True)
class Usage:
    """A service on all nodes.  `memory`: its bytes now.  `minutes`: those that any node has measured."""

    memory: int
    last_5_minutes: Totals
    last_hour: Totals
    minutes: tuple[Minute, ...]


@dataclass(frozen=True)
class Measurements:
    """The periods of the last hour.  `time` is now, by the nodes' clocks, in seconds since 1970."""

    time: float
    periods: Sequence[Period]

    def of(self, service_id: str) -> Usage:
        by_minute = usage.by_minute(self.periods, service_id)
        latest = {period.node: period for period in self.periods if period.end > self.time - _STALE}
        minutes = [
            Minute(start=start, memory=figures.memory, **vars(self._totals({start: figures})))
            for start, figures in sorted(by_minute.items())
        ]
        since = self.time - RECENT_MINUTES * MINUTE
        return Usage(
            memory=sum(period.services.get(service_id, Figures()).memory for period in latest.values()),
            last_5_minutes=self._totals({start: part for start, part in by_minute.items() if start >= since}),
            last_hour=self._totals(by_minute),
            minutes=tuple(minutes),
        )

    def _totals(self, by_minute: dict[int, Figures]) -> Totals:
        figures = usage.total(by_minute.values())
        # The last minute is still in progress.
        end = max((period.end for period in self.periods), default=0)
        seconds = sum(min(MINUTE, end - start) for start in by_minute)
        return Totals(
            requests=figures.requests,
            errors=figures.errors,
            median_ms=figures.percentile(50),
            p95_ms=figures.percentile(95),
            cores=round(figures.cpu / max(seconds, 1), 3),
            starts=figures.starts,
        )


def _lines(result: Result) -> list[str]:
    """The node's time, followed by its periods.  Raises ClusterError."""
    lines = result.out.split("\n")
    if not lines[0].isdecimal():
        raise ClusterError("the figures of the services cannot be read")
    return lines


QUESTION = Question(
    script("services/usage.sh", folder=logs.FOLDER, log=logs.USAGE, current=usage.CURRENT, minutes=MINUTES),
    _lines,
)


def measurements(answers: Iterable[Sequence[str]]) -> Measurements:
    """Combine the answers of the nodes to QUESTION."""
    now = 0
    lines: list[str] = []
    for time, *others in answers:
        now = max(now, int(time))
        lines += others
    return Measurements(
        now, [period for period in usage.periods(lines) if period.minute > now - MINUTES * MINUTE]
    )


def time_text(milliseconds: int) -> str:
    return f"{milliseconds} ms" if milliseconds < 1000 else f"{milliseconds / 1000:g} s"

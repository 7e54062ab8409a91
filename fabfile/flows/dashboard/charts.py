"""The geometry of the dashboard's charts.  A unit across is a minute, and a unit up is a percent."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from rich.filesize import decimal

from ...core.services.usage import MINUTES, Usage, time_text
from ...node.shared.usage import MINUTE


@dataclass(frozen=True)
class Bar:
    """A minute.  `part` is the height of the second figure, which is drawn in front."""

    position: float
    height: float
    part: float


@dataclass(frozen=True)
class Chart:
    """`kind` selects its colours.  `value`: the figures of the last minutes.  `top`: that of a full bar."""

    kind: str
    title: str
    value: str
    top: str
    bars: Sequence[Bar]


def position(time: float, now: float) -> float:
    """Where a time is; the minute in progress ends at the right edge."""
    return round((time - now // MINUTE * MINUTE) / MINUTE + MINUTES - 1, 2)


def of(usage: Usage, now: float) -> list[Chart]:
    """The charts of a service; without requests in the last hour, only those of its resources."""
    minutes, recent = usage.minutes, usage.last_5_minutes

    def bars(pairs: Iterable[tuple[float, float]], top: float) -> list[Bar]:
        return [
            Bar(position(minute.start, now), _percent(whole, top), _percent(part, top))
            for minute, (whole, part) in zip(minutes, pairs, strict=True)
            if whole
        ]

    charts = []
    if most := max((minute.requests for minute in minutes), default=0):
        counts = bars(((minute.requests, minute.errors) for minute in minutes), most)
        value = f"{recent.requests:,} / {recent.errors:,}"
        charts.append(Chart("requests", "Requests / errors", value, f"{most:,} a minute", counts))

    if slowest := max((minute.p95_ms or 0 for minute in minutes), default=0):
        times = bars(((minute.p95_ms or 0, minute.median_ms or 0) for minute in minutes), slowest)
        value = " / ".join(time_text(time) if time else "–" for time in (recent.median_ms, recent.p95_ms))
        charts.append(Chart("times", "Median / 95th percentile", value, time_text(slowest), times))

    if largest := max((minute.memory for minute in minutes), default=0):
        sizes = bars(((minute.memory, 0) for minute in minutes), largest)
        charts.append(Chart("memory", "Memory", decimal(usage.memory), decimal(largest), sizes))

    # The noise of an idle service must not fill the chart.
    busiest = max(0.1, *(minute.cores for minute in minutes), 0)
    cores = bars(((minute.cores, 0) for minute in minutes), busiest)
    return [*charts, Chart("cpu", "Processor", f"{recent.cores:.2f} cores", f"{busiest:.2f} cores", cores)]


def _percent(value: float, top: float) -> float:
    """A single error among many requests is still visible."""
    return max(3, round(100 * value / top, 1)) if value else 0

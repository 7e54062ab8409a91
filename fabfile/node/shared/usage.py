"""The requests that services have answered, and the resources that they have used, by the minute."""

import json
from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field, fields

from . import logs

MINUTE = 60  # seconds
# The minute in progress, as a line like those of the log USAGE.
CURRENT = "/run/sirikata-logs/usage"
# The upper bounds of response times, in milliseconds.  The last one stands for all longer times, too.
BOUNDS = (
    *(1, 2, 3, 5, 7, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500, 700),
    *(1000, 1500, 2000, 3000, 5000, 7000, 10_000, 15_000, 30_000, 60_000, 600_000),
)


@dataclass
class Figures:
    """What one service has done in some period.

    errors   the requests with a status of 500 or more
    times    the number of responses by the bound of their time, as text; WebSockets are left out
    waited   the milliseconds of those responses together
    memory   in bytes, without caches, at the end of the period
    cpu      seconds of processor time
    starts   of any of its copies, for any reason
    """

    requests: int = 0
    errors: int = 0
    times: dict[str, int] = field(default_factory=dict)
    waited: int = 0
    memory: int = 0
    cpu: float = 0
    starts: int = 0

    def count_time(self, milliseconds: int) -> None:
        bound = str(BOUNDS[min(bisect_left(BOUNDS, milliseconds), len(BOUNDS) - 1)])
        self.times[bound] = self.times.get(bound, 0) + 1
        self.waited += milliseconds

    def percentile(self, percent: int) -> int | None:
        """The bound within which that share of the responses came; None without any."""
        rank = sum(self.times.values()) * percent / 100
        counted = 0
        for bound in sorted(self.times, key=int):
            counted += self.times[bound]
            if counted >= rank:
                return int(bound)
        return None


def total(parts: Iterable[Figures]) -> Figures:
    """The sum of each figure."""
    result = Figures()
    times = Counter[str]()
    for part in parts:
        result.requests += part.requests
        result.errors += part.errors
        result.waited += part.waited
        result.memory += part.memory
        result.cpu += part.cpu
        result.starts += part.starts
        times.update(part.times)
    result.times = dict(times)
    return result


@dataclass
class Period:
    """A minute on one node, or a part of one.  The times are in seconds since 1970."""

    node: str
    start: float
    end: float
    services: dict[str, Figures] = field(default_factory=dict)

    @property
    def minute(self) -> int:
        """The time at which its minute begins."""
        return int(self.start // MINUTE * MINUTE)

    def of(self, service_id: str) -> Figures:
        return self.services.setdefault(service_id, Figures())

    def as_line(self) -> str:
        services = {
            service_id: {name: value for name, value in vars(figures).items() if value}
            for service_id, figures in self.services.items()
        }
        text = json.dumps({"start": self.start, "services": services}, separators=(",", ":"))
        return logs.as_line(int(self.end * 1e6), self.node, text)


def periods(lines: Iterable[str]) -> list[Period]:
    """The periods in lines from any nodes, each once and in its latest state, by their start."""
    latest: dict[tuple[str, float], Period] = {}
    for line in sorted(set(lines)):
        if period := _period(line):
            latest[period.node, period.start] = period
    return sorted(latest.values(), key=lambda period: period.start)


def _period(line: str) -> Period | None:
    """None for a damaged line.  Figures of later versions are left out."""
    parts = logs.from_line(line)
    if parts is None:
        return None
    microseconds, node, text = parts
    try:
        document = json.loads(text)
    except ValueError:
        return None
    known = {figure.name for figure in fields(Figures)}
    services = {
        service_id: Figures(**{name: values[name] for name in known.intersection(values)})
        for service_id, values in document["services"].items()
    }
    return Period(node, document["start"], microseconds / 1e6, services)


def by_minute(found: Iterable[Period], service_id: str) -> dict[int, Figures]:
    """A service's figures on all nodes, by the start of each minute that a node has measured."""
    counts = defaultdict(list)
    memory: dict[int, dict[str, int]] = defaultdict(dict)
    for period in found:
        figures = period.services.get(service_id, Figures())
        counts[period.minute].append(figures)
        memory[period.minute][period.node] = figures.memory

    minutes = {minute: total(parts) for minute, parts in counts.items()}
    for minute, figures in minutes.items():
        # A node whose keeper has restarted has two periods in that minute.
        figures.memory = sum(memory[minute].values())
    return minutes

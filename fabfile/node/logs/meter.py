"""Measures the services of this node: by the access log of its proxy, and by their control groups.

A request is in the access log of one node only, the one that its client has connected to.
"""

import os
import re

from .. import slices
from ..files import read_text
from ..guard import memory
from ..shared.contract import INSTANCE_SEPARATOR, SERVICE_UNIT_PREFIX
from ..shared.logs import ACCESS_TAG
from ..shared.usage import MINUTE, Figures, Period, total
from .journal import Entry

# Of `log-format` in templates/proxy/haproxy.cfg.j2.  A request whose client has left has no status.
_REQUEST = re.compile(r" (?P<status>-1|\d{3}) \d+ bytes (?P<milliseconds>\d+) ms ")


def service_of(unit: str) -> str:
    return unit.removeprefix(SERVICE_UNIT_PREFIX).removesuffix(".service").partition(INSTANCE_SEPARATOR)[0]


class Meter:
    """The figures of the minute in progress, and their totals since this program has started."""

    def __init__(self, node: str, now: float, root: str = slices.ROOT) -> None:
        self.period = Period(node, now, now)
        self._root = root
        self._earlier: dict[str, Figures] = {}
        self._microseconds = {group: _cpu_microseconds(group) for group in self._groups()}

    def count(self, entry: Entry) -> None:
        if entry.microseconds / 1e6 < self.period.start - MINUTE:
            return  # it is from before this program ran
        if entry.is_start and entry.log.startswith(SERVICE_UNIT_PREFIX):
            self.period.of(service_of(entry.log)).starts += 1
        elif entry.log.startswith(ACCESS_TAG) and (request := _REQUEST.search(entry.text)):
            figures = self.period.of(entry.log.removeprefix(ACCESS_TAG))
            status = int(request["status"])
            figures.requests += 1
            figures.errors += status >= 500
            if status >= 200:
                figures.count_time(int(request["milliseconds"]))

    def sample(self, now: float) -> None:
        """Add the processor time since the last sample, and take the present memory."""
        for figures in self.period.services.values():
            figures.memory = 0
        before = self._microseconds
        self._microseconds = {group: _cpu_microseconds(group) for group in self._groups()}
        for group, microseconds in self._microseconds.items():
            figures = self.period.of(service_of(os.path.basename(group)))
            # After a restart, the group is a new one.
            earlier = before.get(group, 0) if before.get(group, 0) <= microseconds else 0
            figures.cpu = round(figures.cpu + (microseconds - earlier) / 1e6, 3)
            figures.memory += memory.size(group)
        self.period.end = now

    def begin_period(self) -> Period:
        """Returns the period that ends with the last sample."""
        ended = self.period
        self._earlier = self.totals()
        self.period = Period(ended.node, ended.end, ended.end)
        for service_id, figures in ended.services.items():
            if figures.memory:
                self.period.of(service_id).memory = figures.memory
        return ended

    def totals(self) -> dict[str, Figures]:
        """By service; its memory is the present one."""
        totals = {}
        for service_id in {*self._earlier, *self.period.services}:
            present = self.period.services.get(service_id, Figures())
            totals[service_id] = total([self._earlier.get(service_id, Figures()), present])
            totals[service_id].memory = present.memory
        return totals

    def _groups(self) -> list[str]:
        return slices.groups(f"{SERVICE_UNIT_PREFIX}*.service", self._root)


def _cpu_microseconds(group: str) -> int:
    """cgroup-v2.rst in the kernel's documentation."""
    counts = dict(map(str.split, read_text(f"{group}/cpu.stat").splitlines()))
    return int(counts.get("usage_usec", 0))

"""sirikata-logs.service: files the lines of this node's services, copies them to others, and measures."""

import logging
import signal
import threading
import time
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping

from .. import files, master
from ..exposition import Sample, publish
from ..polling import wait_until
from ..shared import logs, usage
from . import copies
from .journal import Entry, Follower
from .meter import Meter
from .store import OwnStore

# In seconds.
_TICK = 5
_PRUNE_EVERY = 600


class Keeper:
    """The loop."""

    def __init__(self, node: str) -> None:
        self.store = OwnStore(node)
        self._follower = Follower(files.read_text(logs.CURSOR))
        self._meter = Meter(node, time.time())
        self._pruned = time.monotonic()
        self._is_ending = False

    def end(self, *_: object) -> None:
        self._is_ending = True

    def run(self) -> None:
        """Raises OSError if the disk is full.  The journal still has the lines then."""
        tick = time.time() // _TICK
        while not self._is_ending:
            self._file(self._follower.read(timeout=1))
            if tick != time.time() // _TICK:
                tick = time.time() // _TICK
                self._save()
        self._save()

    def _file(self, entries: Iterable[Entry]) -> None:
        lines = defaultdict(list)
        for entry in entries:
            lines[entry.log].append(logs.as_line(entry.microseconds, entry.source, entry.text))
            self._meter.count(entry)
        for log, new in lines.items():
            self.store.append(log, "".join(new))

    def _save(self) -> None:
        meter = self._meter
        now = time.time()
        meter.sample(now)
        if self._is_ending or not 0 <= now - meter.period.minute < usage.MINUTE:
            self.store.append(logs.USAGE, meter.begin_period().as_line())
        files.replace(usage.CURRENT, meter.period.as_line().encode())
        publish("services", samples(meter.totals()))

        # The lines first, since readers take only later ones from the journal.
        self.store.sync()
        files.replace(logs.CURSOR, self._follower.cursor.encode())
        if time.monotonic() - self._pruned > _PRUNE_EVERY:
            self.store.prune()
            self._pruned = time.monotonic()


def samples(totals: Mapping[str, usage.Figures]) -> Iterator[Sample]:
    """The figures of services as Prometheus's counters, gauges and histograms."""
    for service_id, figures in totals.items():
        label = f'service="{service_id}"'
        yield f"sirikata_service_memory_bytes{{{label}}}", figures.memory
        yield f"sirikata_service_cpu_seconds_total{{{label}}}", figures.cpu
        yield f"sirikata_service_starts_total{{{label}}}", figures.starts
        yield f"sirikata_service_requests_total{{{label}}}", figures.requests
        yield f"sirikata_service_errors_total{{{label}}}", figures.errors
        if not figures.times:
            continue
        responses = 0
        for bound in usage.BOUNDS:
            responses += figures.times.get(str(bound), 0)
            seconds = "+Inf" if bound == usage.BOUNDS[-1] else bound / 1000
            yield f'sirikata_service_response_seconds_bucket{{{label},le="{seconds}"}}', responses
        yield f"sirikata_service_response_seconds_count{{{label}}}", responses
        yield f"sirikata_service_response_seconds_sum{{{label}}}", figures.waited / 1000


def main(_arguments: list[str]) -> int:
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    wait_until(master.agent_settings, poll=_TICK)
    settings = master.agent_settings() or {}

    keeper = Keeper(settings["certname"].partition(".")[0])
    signal.signal(signal.SIGTERM, keeper.end)
    for rank in range(copies.COPIES):
        threading.Thread(target=copies.keep_copying, args=(keeper.store, settings, rank), daemon=True).start()
    keeper.run()
    return 0

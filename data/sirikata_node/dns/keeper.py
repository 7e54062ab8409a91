"""dns.keeper: makes the records name the nodes whose proxy answers.  Pacemaker runs it on one node.

It stores nothing, and reads a name again before each change.  So any node can take its place at any time.
"""

import logging
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial

from .. import files
from ..actions import Failure
from . import health, layout, node, rules
from .cib import Parameters
from .provider import DnsError
from .zones import AT_ONCE, Zones

# All in seconds.
_ROUND = 2
# Between two readings of the zone while nothing changes.  Providers limit the requests in an hour.
_AUDIT = 60
_AUDIT_PER_NAME = 10
_FIRST_RETRY = 2
_LAST_RETRY = 30
_LONGEST_PAUSE = 600
# After this time, a look at the nodes is too old to act on: this node may have been frozen.
_FRESH = 20

_MOST_SHOWN = 3  # obstacles in one alert


class Keeper:
    def __init__(self) -> None:
        self.problem = ""
        self._zones: Zones | None = None
        self._history = rules.History()
        self._applied: tuple[Parameters, rules.Verdict] | None = None
        self._looked = time.monotonic()
        self._next_audit = 0.0
        self._paused_until = 0.0
        self._retry = _FIRST_RETRY

    def take_round(self) -> None:
        """Look at the nodes, and update the zone if that is due.  Raises Failure."""
        now = time.monotonic()
        if now - self._looked > _FRESH:
            # A node that was frozen needs a moment to learn that the cluster has gone on without it.
            self._paused_until = max(self._paused_until, now + rules.SILENCE)
        self._looked = now

        cluster = node.cluster()
        answering = health.answering(set(cluster.addresses.values()))
        self._history = rules.observed(self._history, cluster, answering, now)
        verdict = rules.verdict(self._history, cluster, now)
        if verdict is None or now < self._paused_until:
            return
        if (cluster.parameters, verdict) != self._applied or now >= self._next_audit:
            self._apply(cluster.parameters, verdict)

    def _apply(self, parameters: Parameters, verdict: rules.Verdict) -> None:
        self._applied = None
        account = node.account(parameters)
        if self._zones is None or self._zones.account != account:
            self._zones = Zones(account)
        keep = partial(self._keep, self._zones, parameters, verdict)
        with ThreadPoolExecutor(AT_ONCE) as pool:
            # A name that fails does not hold up the others.
            attempts = [pool.submit(keep, name) for name in parameters.names]
        try:
            obstacles = [attempt.result() for attempt in attempts]
        except DnsError as error:
            self.problem = str(error)
            self._paused_until = time.monotonic() + min(max(error.pause, self._retry), _LONGEST_PAUSE)
            self._retry = min(2 * self._retry, _LAST_RETRY)
            return

        self.problem = _summary(obstacles)
        self._applied = (parameters, verdict)
        self._next_audit = time.monotonic() + max(_AUDIT, _AUDIT_PER_NAME * len(parameters.names))
        self._retry = _FIRST_RETRY

    def _keep(self, zones: Zones, parameters: Parameters, verdict: rules.Verdict, name: str) -> str:
        """Update one name.  Returns the obstacle to that, if there is one."""
        domain = zones.domain(name)
        if domain.follows(parameters.names):
            return ""
        if obstacle := rules.obstacle(domain, zones.account.cluster, verdict.own):
            return obstacle
        if not verdict.well:
            return "no proxy answers on port 80 of its public address"

        node.require_quorum()
        if time.monotonic() - self._looked > _FRESH:
            raise DnsError(f"{zones.account.provider} answers too slowly")
        addresses = rules.wanted(domain.addresses, verdict)
        zones.point(domain, addresses, verdict.own)
        if addresses != domain.addresses:
            logging.info("%s now has %s", name, ", ".join(sorted(addresses)))
        return ""


def _summary(obstacles: list[str]) -> str:
    distinct = list(dict.fromkeys(filter(None, obstacles)))
    shown = distinct[:_MOST_SHOWN]
    if len(distinct) > _MOST_SHOWN:
        shown.append(f"and {len(distinct) - _MOST_SHOWN} more")
    return "; ".join(shown)


def main(_arguments: list[str]) -> int:
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    keeper = Keeper()
    while True:
        next_round = time.monotonic() + _ROUND
        try:
            keeper.take_round()
            problem = keeper.problem
        except Failure as failure:
            problem = str(failure)
        if files.replace(layout.PROBLEM, problem.encode()):
            logging.info("%s", problem or "the records are kept")
        time.sleep(max(0, next_round - time.monotonic()))

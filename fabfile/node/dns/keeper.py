"""dns.keeper: makes the records name the nodes whose proxy answers.  Pacemaker runs it on one node.

It stores nothing, and reads a name again before each change.  So any node can take its place at any time.
"""

import logging
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from functools import partial

from .. import files
from ..actions import Failure
from ..shared.contract import DNS_PROBLEM, DNS_UNREACHED
from ..shared.dns_cib import Parameters
from ..shared.dns_providers.domain import marker_name
from ..shared.dns_providers.provider import DnsError, Unpublished
from ..shared.dns_providers.zones import AT_ONCE, Zones
from . import health, node, rules
from .agenda import Agenda, Outcome

# All in seconds.
_ROUND = 2
_LONGEST_PAUSE = 600
_PATIENCE = 4  # with a throttled request
# After this time, the remaining names wait for the next look at the nodes.
_LONGEST_ROUND = 8
# After this time, a look at the nodes is too old to act on: this node may have been frozen.
_FRESH = 20
# A change that fails after the provider has accepted it is reported for so long, although it is repeated.
_UNPUBLISHED = 60

_MOST_SHOWN = 3  # problems in one alert


class Keeper:
    def __init__(self) -> None:
        self._zones: Zones | None = None
        self._history = rules.History()
        self._agenda = Agenda(())
        self._looked = time.monotonic()
        self._paused_until = 0.0
        self._unpublished = ""
        self._unpublished_until = 0.0

    @property
    def unreached(self) -> list[str]:
        return rules.unreached(self._history, self._looked)

    @property
    def problem(self) -> str:
        outcomes = self._agenda.outcomes()
        problems = [outcome.problem for outcome in outcomes]
        if self._looked < self._unpublished_until:
            problems.append(self._unpublished)
        for address in self.unreached:
            if any(address in outcome.addresses for outcome in outcomes):
                problems.append(f"port 80 of {address} does not answer, although its node works")
        return _summary(problems)

    def take_round(self) -> None:
        """Look at the nodes, and update the names that are due.  Raises Failure."""
        now = time.monotonic()
        if now - self._looked > _FRESH:
            # A node that was frozen needs a moment to learn that the cluster has gone on without it.
            self._paused_until = max(self._paused_until, now + rules.SILENCE)
            self._agenda.distrust(now)
        self._looked = now

        cluster = node.cluster()
        answering = health.answering(cluster.all_addresses)
        self._history = rules.observed(self._history, cluster, node.name(), answering, now)
        verdict = rules.verdict(self._history, cluster, now)
        if verdict is not None and now >= self._paused_until:
            self._apply(cluster.parameters, verdict)

    def _apply(self, parameters: Parameters, verdict: rules.Verdict) -> None:
        account = node.account(parameters)
        if self._agenda.names != parameters.names or (self._zones and self._zones.account != account):
            self._agenda = Agenda(parameters.names)
            self._zones = None
        is_publishing = self._is_publishing(verdict)

        names = self._agenda.due(verdict, self._looked)
        if not names:
            return
        # A failure may come from a zone that has been created or replaced since it was looked up.
        if self._zones is None or (self._agenda.failed() and not is_publishing):
            try:
                self._zones = Zones(account, _PATIENCE)
            except DnsError as error:
                raise Failure(str(error)) from error
        with ThreadPoolExecutor(AT_ONCE) as pool:
            outcomes = list(pool.map(partial(self._attempt, self._zones, verdict), names))
        for name, outcome in zip(names, outcomes, strict=True):
            if outcome:
                self._agenda.note(name, outcome)

    def _is_publishing(self, verdict: rules.Verdict) -> bool:
        try:
            return self._zones is not None and self._zones.is_publishing()
        except DnsError as error:
            self._unpublished = str(error)
            self._unpublished_until = self._looked + _UNPUBLISHED
            for name in self._agenda.names:
                if isinstance(error, Unpublished) and error.name in (name, marker_name(name)):
                    self._agenda.note(name, Outcome(verdict, self._looked, problem=str(error), failed=True))
            return True

    def _attempt(self, zones: Zones, verdict: rules.Verdict, name: str) -> Outcome | None:
        """None if the name has to wait for another round.  A name that fails does not hold up the others."""
        now = time.monotonic()
        if now - self._looked > _LONGEST_ROUND or now < self._paused_until:
            return None
        try:
            return self._keep(zones, verdict, name)
        except DnsError as error:
            now = time.monotonic()
            self._paused_until = max(self._paused_until, now + min(error.pause, _LONGEST_PAUSE))
            return Outcome(verdict, now, problem=str(error), failed=True)

    def _keep(self, zones: Zones, verdict: rules.Verdict, name: str) -> Outcome:
        outcome = Outcome(verdict, self._looked)
        domain = zones.domain(name)
        if domain.follows(self._agenda.names):
            return outcome
        if obstacle := rules.obstacle(domain, zones.account.cluster, verdict.own):
            return replace(outcome, problem=obstacle)
        if not verdict.well:
            return replace(outcome, problem="no proxy answers on port 80 of its public address")

        node.require_quorum()
        if time.monotonic() - self._looked > _FRESH:
            raise DnsError(f"{zones.account.provider} answers too slowly")
        addresses = rules.wanted(domain.addresses, verdict)
        zones.point(domain, addresses, verdict.own)
        if addresses != domain.addresses:
            logging.info("%s now has %s", name, ", ".join(sorted(addresses)))
        return replace(outcome, addresses=addresses)


def _summary(problems: list[str]) -> str:
    distinct = list(dict.fromkeys(filter(None, problems)))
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
        if files.replace(DNS_PROBLEM, problem.encode()):
            logging.info("%s", problem or "the records are kept")
        files.replace(DNS_UNREACHED, " ".join(keeper.unreached).encode())
        time.sleep(max(0, next_round - time.monotonic()))

"""Which names the keeper reads next.  Providers limit the requests in an hour.  Times are in seconds."""

from dataclasses import dataclass

from . import rules

# Between two readings of a name while nothing changes.
_AUDIT = 60
_AUDIT_PER_NAME = 10
_FIRST_RETRY = 2
_LAST_RETRY = 30


@dataclass(frozen=True)
class Outcome:
    """An attempt to keep a name.

    addresses  those that it has now; none unless it is kept
    failed     whether the `problem` is a failure of the provider
    """

    verdict: rules.Verdict
    time: float
    addresses: frozenset[str] = frozenset()
    problem: str = ""
    failed: bool = False

    def is_outdated(self, verdict: rules.Verdict) -> bool:
        if not self.addresses:
            return verdict != self.verdict
        if verdict.own != self.verdict.own or not verdict.well:
            return True
        return rules.wanted(self.addresses, verdict) != self.addresses


class Agenda:
    """A name that fails is repeated at once.  After that, the failing names take turns."""

    def __init__(self, names: tuple[str, ...]) -> None:
        self.names = names
        self._outcomes: dict[str, Outcome] = {}
        # They have failed at least twice since the provider last recovered.
        self._stubborn: set[str] = set()
        self._trusted_since = 0.0
        self._retry = _FIRST_RETRY
        self._next_retry = 0.0

    def outcomes(self) -> list[Outcome]:
        return [self._outcomes[name] for name in self.names if name in self._outcomes]

    def failed(self) -> list[str]:
        return [name for name, outcome in self._outcomes.items() if outcome.failed]

    def distrust(self, now: float) -> None:
        """Another node may have changed the records."""
        self._trusted_since = now

    def due(self, verdict: rules.Verdict, now: float) -> list[str]:
        """The names to read, the most urgent first."""
        audited_since = max(self._trusted_since, now - max(_AUDIT, _AUDIT_PER_NAME * len(self.names)))
        changes = []
        retries = []
        audits = []
        for name in self.names:
            outcome = self._outcomes.get(name)
            if outcome and outcome.failed:
                if name not in self._stubborn:
                    retries.append(name)
            elif outcome is None or outcome.is_outdated(verdict):
                changes.append(name)
            elif outcome.time <= audited_since:
                audits.append(name)
        if self._stubborn and now >= self._next_retry:
            retries.append(min(self._stubborn, key=lambda name: self._outcomes[name].time))
        return [*changes, *retries, *audits]

    def note(self, name: str, outcome: Outcome) -> None:
        had_failed = name in self.failed()
        self._outcomes[name] = outcome
        if had_failed and outcome.failed:
            if name in self._stubborn:
                self._retry = min(2 * self._retry, _LAST_RETRY)
            self._stubborn.add(name)
            self._next_retry = outcome.time + self._retry
        elif name in self._stubborn:
            self._stubborn.clear()
            self._retry = _FIRST_RETRY

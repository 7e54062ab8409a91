"""The answer to "does this survive the loss of any one machine?"."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal

from .printable import plural

Answer = Literal["yes", "partly", "no", "unknown"]
Kind = Literal[
    "quorum", "fencing", "maintenance", "split-brain", "service", "data", "replica", "dns", "node", "backup"
]

# With these, a loss stops every service, or none is recovered.
_TOTAL: tuple[Kind, ...] = ("quorum", "fencing", "maintenance")
# These matter only if more than one further machine is lost.
_TOLERATED: tuple[Kind, ...] = ("node", "backup")


@dataclass(frozen=True)
class Gap:
    """An exception to the survival.  `subjects`: its nodes, services, stores or domains, if it has any."""

    kind: Kind
    subjects: tuple[str, ...]
    text: str
    remedy: str


@dataclass(frozen=True, kw_only=True)
class Survival:
    """Whether a cluster survives the loss of any one machine.

    answer     `partly`: the cluster continues, but something does not; `unknown`: no node has a status
    unchecked  what the answer relies on without having seen it
    rehearsal  whether all machines are on one computer, whose own loss the answer leaves out
    """

    answer: Answer = "unknown"
    exceptions: tuple[Gap, ...] = ()
    unchecked: tuple[str, ...] = ()
    rehearsal: bool = False

    def lines(self, prefix: str = "") -> list[str]:
        """The answer in a line, then a line for each exception, and one for all that was not checked."""
        headline = f"{prefix}survives the loss of any one machine: {self.answer}"
        if self.answer == "yes" and self.exceptions:
            headline += f", with {plural(len(self.exceptions), 'warning')}"
        is_promise = self.answer in ("yes", "partly")
        if is_promise and self.rehearsal:
            headline += " (a rehearsal: all run on this computer)"

        lines = [headline, *(f"  {gap.text}. {gap.remedy}" for gap in self.exceptions)]
        if is_promise and self.unchecked:
            lines.append(f"  not checked: {'; '.join(self.unchecked)}")
        return lines


def answer_of(gaps: Iterable[Gap]) -> Answer:
    kinds = {gap.kind for gap in gaps}
    if kinds.intersection(_TOTAL):
        return "no"
    return "partly" if kinds.difference(_TOLERATED) else "yes"

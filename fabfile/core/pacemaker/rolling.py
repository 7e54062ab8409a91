"""Rolling work on one node after the other, and the marks of the nodes meanwhile.

A node's attribute ROLL names the work that it is in standby for, and later the time at which it was done.
The next start of the node's Pacemaker removes the attribute.
"""

import hashlib
import shlex
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Literal, get_args

from ..errors import Problem, UsageError, named
from ..spec.node import Node
lazy from .status import ClusterStatus

Kind = Literal["restart", "reboot", "upgrade", "run"]
KINDS: tuple[Kind, ...] = get_args(Kind)

# Seconds for which a node counts as done, so that a repeated command skips it.
RESUMABLE = 3600
_DONE = "."
_TITLES: dict[Kind, str] = {
    "restart": "restart corosync and pacemaker",
    "reboot": "restart the machine",
    "upgrade": "install Debian updates",
}


@dataclass(frozen=True)
class Work:
    """The work on each node; `command` is the shell command line of `run`."""

    kind: Kind
    command: str = ""

    @property
    def title(self) -> str:
        """The work as an imperative."""
        return _TITLES.get(self.kind, f"run {self.command}")

    @property
    def option(self) -> str:
        """The option that the user types for it."""
        return f"--{self.kind}" + (f"={shlex.quote(self.command)}" if self.command else "")

    @property
    def mark(self) -> str:
        """The value of ROLL of a node that is in standby for it; it depends on the command."""
        digest = hashlib.sha256(self.command.encode()).hexdigest()[:8]
        return f"{self.kind}-{digest}" if self.command else self.kind

    def done(self, now: float) -> str:
        """The value of ROLL of a node where it was done at `now`, in epoch seconds."""
        return f"{self.mark}{_DONE}{now:.0f}"


def chosen(kinds: Sequence[Kind], command: str = "") -> Work:
    """The only kind of work among those that were chosen.  Raises UsageError."""
    if len(kinds) != 1:
        text = f"choose one of {', '.join(map(named, KINDS))}"
        raise UsageError(Problem("", kinds[1] if kinds else "", text))
    return Work(kinds[0], command)


def held_for(mark: str) -> str:
    """The work that a node with that value of ROLL is in standby for; empty: none."""
    return "" if _DONE in mark else mark.partition("-")[0]


def finished(found: ClusterStatus, work: Work, now: float) -> set[str]:
    """The nodes where an interrupted command did the work; none if that was long before `now`."""
    times = {
        member.name: int(since)
        for member in found.nodes
        for mark, dot, since in [member.roll.partition(_DONE)]
        if dot and mark == work.mark and since.isdecimal()
    }
    return set(times) if max(times.values(), default=0) > now - RESUMABLE else set()


def begun(node: Node, found: ClusterStatus, work: Work) -> bool:
    """Whether the work was interrupted on a node: it is in standby for it, or not back in the cluster."""
    member = found.member(node.name)
    return member is None or not member.online or member.roll == work.mark


def order(nodes: Sequence[Node], found: ClusterStatus, work: Work) -> list[Node]:
    """The nodes in the order of the work.

    First those where it was interrupted, then those without services: services move to finished nodes, and so
    only once.  The coordinator is last, since its departure causes an election.  Of two nodes the first one
    is last: if corosync breaks ties, only the first node keeps the quorum alone.
    """

    def place(node: Node) -> tuple[bool, bool, bool, int]:
        later, busy = not begun(node, found, work), bool(found.on(node.name))
        if len(found.nodes) == 2:
            return later, False, False, -node.index
        return later, busy, node.name == found.coordinator, node.index

    return sorted(nodes, key=place)

"""When a node must end its single instances, and when it keeps away from the others.  No side effects."""

from collections import deque
from collections.abc import Collection, Mapping

from . import GRACE, SILENCE

# Of the last looks at the other nodes, so many must show a broken link.  A node that joins shows one or two.
# The looks of a minute count, so that the short failures of a flapping link add up.
_LOOKS = 60
_EVIDENCE = 3
# Seconds for which all links must work before a node returns.  They double whenever it returns too early.
SHORTEST_HOLD = 20
_LONGEST_HOLD = 320
_FORGOTTEN = 600


def has_missed_a_majority(before: Mapping[str, int], after: Mapping[str, int]) -> bool:
    """Whether half of the members or more have left this node and joined it again between two looks.

    The mappings say how often each member has joined.
    """
    returned = [name for name in before if after.get(name, before[name]) != before[name]]
    return bool(returned) and 2 * len(returned) >= len(before)


def is_quorum_outdated(members: int, counted: int, nodes: int) -> bool:
    """Whether a minority of the `nodes` still claims the quorum of the `counted` members that it once had."""
    return members < counted and 2 * members < nodes


class Lease:
    """The right of this node to run single instances.  Times are monotonic, in seconds."""

    def __init__(self, now: float) -> None:
        self._confirmed = now
        self._denied: float | None = None

    def silent_until(self, detection: float) -> float:
        """The time at which it ends without a token."""
        return self._confirmed + detection + SILENCE

    def confirm(self, now: float) -> bool:
        """Returns whether the instances must end first, since the others may be about to start theirs."""
        was_denied = self._denied is not None
        self._confirmed = now
        self._denied = None
        return was_denied

    def deny(self, now: float) -> None:
        if self._denied is None:
            self._denied = now

    def has_ended(self, now: float, detection: float) -> bool:
        is_denied = self._denied is not None and now - self._denied >= GRACE
        return is_denied or now >= self.silent_until(detection)


class Exclusion:
    """Whether a node without quorum is to keep away from the majority, and for how long.

    With one broken link, Corosync drops one of its ends, which goes on disturbing the others.  Meanwhile
    etcd, Sentinel and GlusterFS each find a majority of their own, which may include that node.
    """

    def __init__(self) -> None:
        self._looks: deque[bool] = deque(maxlen=_LOOKS)
        self._hold = SHORTEST_HOLD
        self._whole_since: float | None = None
        self._returned = float("-inf")
        self.is_isolated = False

    def review(self, majority: Collection[str], unreached: Collection[str], now: float) -> None:
        """`majority`: the nodes that have quorum without this one, as far as one of them has answered.

        `unreached`: those of them that have not.
        """
        if not self.is_isolated:
            self._looks.append(bool(majority and unreached))
            if self._looks[-1] and sum(self._looks) >= _EVIDENCE:
                self._isolate(now)
        elif not majority:  # they may need this node for their quorum
            self._return(now)
        elif unreached:
            self._whole_since = None
        elif self._whole_since is None:
            self._whole_since = now
        elif now - self._whole_since >= self._hold:
            self._return(now)

    def _isolate(self, now: float) -> None:
        is_relapse = now - self._returned < _FORGOTTEN
        self._hold = min(2 * self._hold, _LONGEST_HOLD) if is_relapse else SHORTEST_HOLD
        self._whole_since = None
        self.is_isolated = True

    def _return(self, now: float) -> None:
        self._looks.clear()
        self._returned = now
        self.is_isolated = False

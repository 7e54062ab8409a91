"""Keeps each write that a queue has acknowledged on the server that follows its primary.  No side effects.

The relay waits for one of the two replicas.  Sentinel knows nothing of that, and could undo it in two ways.

It may promote the replica that lacks a write:

1. Replica A confirms a write, which has not reached B yet.
2. The primary is lost.
3. Sentinel passes over A, which has restarted, does not answer, or has only just caught up.  It promotes B.

So a replica without its primary stays eligible only if it can show that it has every confirmed write:
may_succeed(), or position.py if both have restarted.  If none can, Redis waits for the primary, whose disk
has them all.

And it promotes one replica before it takes the other away from the primary:

1. The primary is silent for 10 s, because it is frozen, cut off, or busy with a long command.
2. Sentinel promotes A.
3. The primary returns, and B confirms its next write.
4. Sentinel makes B a replica of A, which drops that write.

So replicas refuse a silent primary before Sentinel can give it up, and until no failover is under way: Doubt.
"""

from . import rules
from .rules import Info, Opinion

# Seconds of silence after which a replica refuses its primary.  Sentinel may count from a second earlier.
LONGEST_SILENCE = rules.DOWN_AFTER - 3
# Seconds in which a failover is given up or names its successor: `failover-timeout`, and one more.
QUARANTINE = 5


def may_succeed(host: str, own: Info, other: Info, primary: Info, *, is_recent: bool) -> bool:
    """Whether the replica of that host, which has lost its primary, has every confirmed write on its disk.

    other      the other replica; empty if it does not answer
    primary    the last answer of the primary
    is_recent  whether this replica has followed the primary until about its end
    """
    if not rules.is_saved(own):
        return False
    # Of two servers with the same history, one has confirmed each write.  The one ahead has them all.
    if other.get("master_replid") == own["master_replid"]:
        return _offset(own) >= _offset(other)
    return is_recent and _was_alone(host, own, primary)


def _was_alone(host: str, own: Info, primary: Info) -> bool:
    """Whether a replica has all that the primary had at a time when no other replica could confirm."""
    if primary.get("master_replid") != own["master_replid"]:
        return False
    return set(rules.confirmed_offsets(primary)) <= {host} and _offset(own) >= _offset(primary)


def _offset(info: Info) -> int:
    return int(info["master_repl_offset"])


class Doubt:
    """Whether a failover may be under way in the place of the server that a replica is told to follow."""

    def __init__(self) -> None:
        self._primary = ""
        self._followed_since = 0.0
        self._doubted: float | None = None

    def review(self, primary: str, answered: float, elected: Opinion | None, now: float) -> bool:
        """`primary`: its host; empty on a primary.  `answered`: when it last did.  Times are monotonic."""
        if primary != self._primary:
            self._primary = primary
            self._followed_since = now
            self._doubted = None
        if not primary:
            return False

        is_silent = now - max(answered, self._followed_since) > LONGEST_SILENCE
        is_down = elected == Opinion(primary, is_down=True)
        is_elected = elected == Opinion(primary)
        # Another name begins no doubt: a replica can hear of a successor before most Sentinels do.
        if is_silent or is_down or (self._doubted is not None and not is_elected):
            self._doubted = now
        elif self._doubted is not None and now - self._doubted >= QUARANTINE:
            self._doubted = None
        return self._doubted is not None

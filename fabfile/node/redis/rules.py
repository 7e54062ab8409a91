"""Which server gets clients, which may be promoted, and which may start as the primary.  No side effects.

Sentinel compares replicas by their offsets, which a restart resets, and accepts one that has been cut off
for half a minute.  So a server has `replica-priority 0`, which excludes it, unless it is known to be current.
"""

import re
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

# The fields of INFO; empty for a server that does not answer.
Info = Mapping[str, str]

# Seconds after which Sentinel gives up a silent primary: templates/redis/sentinel.conf.j2.
DOWN_AFTER = 10
# Seconds for which a replica stays eligible without its primary.
GRACE = DOWN_AFTER + 4
# Seconds for which a restarted primary waits for its successor.  Sentinel's TILT mode takes 30.
PATIENCE = 45
# Seconds for which a replica must follow to become eligible.  A failover that has begun before the primary
# returned would otherwise promote it, while the primary has clients.
SETTLING = 3
# The primary pings each second.
_LONGEST_SILENCE = 2


class Opinion(NamedTuple):
    """The host of the primary, and whether that does not answer."""

    primary: str
    is_down: bool = False


def majority(opinions: Sequence[Opinion | None]) -> Opinion | None:
    """What more than half of all Sentinels say; None if they name different servers, or do not answer."""
    known = [opinion for opinion in opinions if opinion]
    for primary, votes in Counter(opinion.primary for opinion in known).items():
        if 2 * votes > len(opinions):
            return Opinion(primary, is_down=2 * known.count(Opinion(primary, is_down=True)) > len(opinions))
    return None


def leads(host: str, info: Info, elected: Opinion | None) -> bool:
    """Whether the server of that host gets the clients."""
    return elected is not None and elected.primary == host and info.get("role") == "master"


def is_deposed(host: str, info: Info, elected: Opinion | None) -> bool:
    """Whether the server of that host acts as a primary, although another one is elected."""
    return elected is not None and elected.primary != host and info.get("role") == "master"


def follows(info: Info, elected: Opinion | None) -> bool:
    """Whether a server gets the writes of the elected primary."""
    if elected is None or info.get("master_host") != elected.primary or info["master_link_status"] != "up":
        return False
    return int(info["master_last_io_seconds_ago"]) <= _LONGEST_SILENCE


def is_eligible(info: Info) -> bool:
    """Whether Sentinel may promote a server."""
    return info.get("slave_priority", "0") != "0"


def is_saved(info: Info) -> bool:
    """After a full synchronization, the data is on the disk only when that has been rewritten."""
    return info["aof_rewrite_in_progress"] == info["aof_rewrite_scheduled"] == "0"


def confirmed_offsets(primary: Info) -> dict[str, int]:
    """What each replica that a primary hears has confirmed, by its host."""
    offsets = {}
    for line in primary.values():
        if replica := re.match(r"ip=([^,]+),.*state=online,offset=(\d+),lag=[0-3]$", line):
            offsets[replica[1]] = int(replica[2])
    return offsets


def are_cut_off(replicas: Sequence[Info], elected: Opinion | None) -> bool:
    """Whether all those replicas answer, and none hears the primary, which then takes no writes."""
    if elected is None or not replicas:
        return False
    return all(info.get("role") == "slave" and not follows(info, elected) for info in replicas)


class Currency:
    """Whether one run of a server has the latest writes, apart from those of a few seconds."""

    def __init__(self, host: str) -> None:
        self._host = host
        self._confirmed: float | None = None
        self._follows_since: float | None = None
        self._role = ""
        self._has_led = False

    def review(self, info: Info, elected: Opinion | None, now: float, others: Sequence[Info] = ()) -> bool:
        """`now` is monotonic, in seconds.  `others`: the other replicas, while this one does not follow."""
        self._review_role(info, elected, now)
        was_current = self._confirmed is not None and now - self._confirmed <= GRACE
        if not follows(info, elected):
            self._follows_since = None
        elif self._follows_since is None:
            self._follows_since = now

        has_settled = self._follows_since is not None and now - self._follows_since >= SETTLING
        # For 30 s after a freeze, a Sentinel calls no primary down.
        is_idle = (elected is not None and elected.is_down) or are_cut_off(others, elected)
        misses_nothing = was_current and (follows(info, elected) or is_idle)
        if leads(self._host, info, elected) or (has_settled and is_saved(info)) or misses_nothing:
            self._confirmed = now
            return True
        return was_current

    def _review_role(self, info: Info, elected: Opinion | None, now: float) -> None:
        if (self._role, info["role"]) == ("slave", "master"):
            # Sentinel has chosen it, and the others learn that within seconds.
            self._confirmed = now
            self._has_led = False
        self._role = info["role"]

        if leads(self._host, info, elected):
            self._has_led = True
        elif self._has_led and is_deposed(self._host, info, elected):
            # The clock of a frozen machine may not show for how long its successor has taken writes.
            self._confirmed = None


def may_resume(others: Iterable[Info], *, has_data: bool, waited: float) -> bool:
    """Whether a server that is still the elected one may start as the primary, which the others then copy.

    A replica that has kept running is the better one: a cache's disk may lack the last second, and any disk
    may have lost more than its files show.
    """
    has_successor = any(is_eligible(info) or info.get("role") == "master" for info in others)
    return has_data and (not has_successor or waited >= PATIENCE)

"""A replica that has returned gets the writes of a disk only through a new lock, so its services restart.

A ban has Pacemaker move them as it would for the operator: in good order, and without an alert.
"""

import math
import time
from collections.abc import Collection

from ...commands import run
from . import use

# All in seconds.
_STEADY = 10  # for which a replica must have been back
# A link that was gone for less than _FLAP may soon fail again, so it must be back for longer.
_FLAP = 20
_STEADY_AFTER_FLAP = 60
_RETRY = 600
_TIMEOUT = 10

# It expires in case this node is lost: Pacemaker Explained, "Rules".
_BAN = """<rsc_location id="{id}" rsc="{service}">
  <rule id="{id}.rule" score="-INFINITY" boolean-op="and">
    <expression id="{id}.node" attribute="#uname" operation="eq" value="{node}"/>
    <date_expression id="{id}.end" operation="lt" end="{end}"/>
  </rule>
</rsc_location>"""


class Schedule:
    """When a holder asks for a new lock on `count` replicas.

    `refused`: whether a replica was there, but refused the present lock.
    """

    def __init__(self, now: float, count: int, *, refused: bool) -> None:
        self._count = count
        self._earliest = now + _RETRY if refused else now
        self._was_whole = -math.inf
        self._due = math.inf

    def is_due(self, now: float, locked: Collection[int], reached: Collection[int]) -> bool:
        has_more = set(reached) > set(locked)
        if not has_more:
            self._due = math.inf
        elif self._due == math.inf:
            has_flapped = now - self._was_whole < _FLAP
            self._due = now + (_STEADY_AFTER_FLAP if has_flapped else _STEADY)

        if len(reached) == self._count:
            self._was_whole = now
        return now >= max(self._earliest, self._due)

    def postpone(self, now: float) -> None:
        self._earliest = now + _RETRY


def request(disk: str, node: str) -> bool:
    """Ban the services of a disk from this node, unless a start, a command or a backup is using it."""
    services, has_other_users = use.users(disk)
    if has_other_users:
        return False
    withdraw(disk)
    end = time.strftime("%F %TZ", time.gmtime(time.time() + _RETRY))
    bans = [_BAN.format(id=f"{_prefix(disk)}{name}", service=name, node=node, end=end) for name in services]
    xml = f"<constraints>{''.join(bans)}</constraints>"
    return run("cibadmin", "--create", "--scope=constraints", f"--xml-text={xml}", timeout=_TIMEOUT).ok


def withdraw(disk: str) -> None:
    """Lift the bans of this holder, or of a former one."""
    bans = f"//rsc_location[starts-with(@id,'{_prefix(disk)}')]"
    run("cibadmin", "--delete-all", "--force", f"--xpath={bans}", timeout=_TIMEOUT)


def _prefix(disk: str) -> str:
    return f"sirikata.disk.{disk}.ban."

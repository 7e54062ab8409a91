"""sirikata-quorum.service: ends this node's single instances once another node may start them."""

import os
import time
from contextlib import suppress
from threading import Thread
from typing import NoReturn

from .. import corosync, files
from ..commands import run
from ..proxy.stopped import CONFIGURATION
from ..service.parameters import STATE_FOLDER
from . import TAKEOVER, gate, isolation, returns, rules, singles, standing, takeover, view
from .view import Members, View

# All in seconds.
_INTERVAL = 1
_SHORT_INTERVAL = 0.2
_SHORTEST_TIMEOUT = 2
# After this program has stood still, for which it looks more often whether Corosync has, too.
_AFTER_PAUSE = 3
# After a new membership, by when Pacemaker has noted who is lost.
_LOSS_KNOWN = 5


class Controller:
    """The process by which this node takes part in Pacemaker.  Without it, the others take it for lost."""

    def __init__(self) -> None:
        self._pid = ""

    def has_ended(self) -> bool:
        """Whether the process of the last call is gone."""
        if files.read_text(f"/proc/{self._pid}/cmdline").rstrip("\0").endswith("/pacemaker-controld"):
            return False
        has_ended = bool(self._pid)
        self._pid = run("pidof", "-s", "pacemaker-controld").out.strip()
        return has_ended


class Monitor:
    def __init__(self) -> None:
        now = time.monotonic()
        self.members = Members(own="", first="", joins={}, detection=0, nodes=0)
        self._lease = rules.Lease(now)
        self._controller = Controller()
        self._term = 0
        self._counters = view.Counters()
        self._rings = ""
        self._ring_since: float | None = None
        self._is_alone_by_consent = False
        self._looked = now
        self._woke = float("-inf")
        self._handled_pause = 0.0

    def look(self) -> float:
        """Returns the seconds until the next look."""
        began = time.monotonic()
        if began - self._looked > TAKEOVER:
            self._woke = began
        self._looked = began
        has_just_woken = began - self._woke < _AFTER_PAUSE
        if has_just_woken and self._was_frozen():
            self._end_singles("this node has stood still")
        if self._controller.has_ended():
            self._end_singles("Pacemaker has ended")

        earlier = self._counters
        self._counters = view.counters(self._patience()) or earlier
        has_token = self._counters.tokens != earlier.tokens
        current = view.read(self._patience()) if has_token and self._follow_members() else None
        if current:
            self._judge(current, began - _INTERVAL)

        # If it was this program that has been slow, the next look decides.
        now = began if current and not standing.denial() else time.monotonic()
        if self._lease.has_ended(now, self.members.detection):
            self._end_singles(standing.denial() or "this node hears nothing of the majority")
        self._note_losses()
        is_late = time.monotonic() - began > TAKEOVER
        is_urgent = has_just_woken or is_late or 0 < self._seconds_left() < _INTERVAL
        return _SHORT_INTERVAL if is_urgent else _INTERVAL

    def _seconds_left(self) -> float:
        return self._lease.silent_until(self.members.detection) - time.monotonic()

    def _patience(self) -> float:
        """The seconds for which a busy Corosync may delay its answer."""
        return max(self._seconds_left(), _SHORTEST_TIMEOUT)

    def _was_frozen(self) -> bool:
        """A Corosync that wakes believes in its quorum for some more seconds."""
        end, seconds = view.last_pause(_SHORTEST_TIMEOUT)
        is_new = end != self._handled_pause and time.time() - end < 2 * _AFTER_PAUSE
        self._handled_pause = end
        return is_new and seconds > self.members.detection

    def _follow_members(self) -> bool:
        """Returns whether `members` is that of the present ring."""
        if self._counters.rings == self._rings:
            return True
        members = view.members(_SHORTEST_TIMEOUT)
        if members is None:
            return False
        if rules.has_missed_a_majority(self.members.joins, members.joins):
            self._end_singles("the other nodes have gone on without this one")
        self.members = members
        returns.note(members.joins)
        self._rings = self._counters.rings
        self._ring_since = time.monotonic()
        self._is_alone_by_consent = False
        return True

    def _judge(self, current: View, heard: float) -> None:
        """`heard`: the time since which this node has had a token."""
        is_outdated = rules.is_quorum_outdated(len(self.members.joins), current.size, self.members.nodes)
        if is_outdated or not current.is_quorate:
            reason = standing.NO_QUORUM
        elif current.has_two_nodes and not self._may_go_on_alone():
            cluster = corosync.cluster_name()
            first = self.members.first
            index = first.removeprefix("node")
            reason = f"{first} may still run it. If it is off: fab fencing.confirm {cluster} {index}"
        else:
            if self._lease.confirm(heard):
                self._end_singles("this node has been without quorum")
            standing.confirm(standing.Confirmation(current.ring, sorted(self.members.joins), self._term))
            return
        self._lease.deny(time.monotonic())
        standing.deny(reason)

    def _may_go_on_alone(self) -> bool:
        """Both of two nodes have quorum in a split.  The first goes on; the second only if that is off."""
        if self.members.first in self.members.joins or self._is_alone_by_consent:
            return True
        is_down = f"//node_state[@uname='{self.members.first}' and @expected='down']"
        self._is_alone_by_consent = (
            singles.is_fenced(singles.saved_cib())
            or run("cibadmin", "--query", "--xpath", is_down, timeout=_SHORTEST_TIMEOUT).ok
        )
        return self._is_alone_by_consent

    def _end_singles(self, reason: str) -> None:
        self._term += 1
        cib = singles.saved_cib()
        units = singles.movable_units(cib, self.members.own)
        if ended := singles.end(singles.movable(cib, self.members.own), units):
            print(f"killed {', '.join(ended)}: {reason}", flush=True)

    def _note_losses(self) -> None:
        """So that a start long after a loss does not wait."""
        if self._ring_since is not None and time.monotonic() - self._ring_since > _LOSS_KNOWN:
            self._ring_since = None
            if os.path.isdir(STATE_FOLDER):
                Thread(target=takeover.seconds_left, daemon=True).start()


def _survey(own: str, *, is_isolated: bool) -> tuple[list[str], list[str]]:
    """Like isolation.survey().  A node that the others have dropped may claim its quorum for a long time."""
    if is_isolated:
        return isolation.survey(own)
    unlinked = view.unlinked(_SHORTEST_TIMEOUT) if own and standing.confirmed() is None else []
    return isolation.survey(own, unlinked) if unlinked else ([], [])


def _keep_away_while_a_link_is_broken(monitor: Monitor) -> NoReturn:
    exclusion = rules.Exclusion()
    while True:
        time.sleep(_INTERVAL)
        was_isolated = exclusion.is_isolated
        own = monitor.members.own
        majority, unreached = _survey(own, is_isolated=was_isolated)
        exclusion.review(majority, unreached, time.monotonic())
        if exclusion.is_isolated and not was_isolated:
            print(
                f"this node keeps away from the others: it does not reach {', '.join(unreached)}", flush=True
            )
            isolation.prepare()
        if exclusion.is_isolated:
            isolation.impose(own, unreached)
        elif was_isolated:
            isolation.lift()
            print("this node returns to the others", flush=True)


def _keep_gates_before_units(monitor: Monitor) -> NoReturn:
    handled = None
    while True:
        time.sleep(_INTERVAL)
        own = monitor.members.own
        with suppress(OSError):  # a new node has no configuration
            saved = (own, os.path.getmtime(CONFIGURATION))
            if saved != handled and gate.place_before(singles.movable_units(singles.saved_cib(), own)):
                gate.reload_systemd()
            handled = saved


def main(_arguments: list[str]) -> int:
    """Returns only if a thread has failed; systemd then lifts the isolation, and starts all again."""
    monitor = Monitor()
    # Its last run may have killed them without telling the proxy.
    singles.forget_ended(singles.movable(singles.saved_cib(), monitor.members.own))
    duties = (_keep_away_while_a_link_is_broken, _keep_gates_before_units)
    threads = [Thread(target=duty, args=[monitor], daemon=True) for duty in duties]
    for thread in threads:
        thread.start()
    while all(thread.is_alive() for thread in threads):
        time.sleep(monitor.look())
    return 1

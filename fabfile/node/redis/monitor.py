"""redis.monitor ID: tells the proxy whether this node has the primary, and Sentinel whether it may get it.

After SIGHUP it continues with the newest release of this package.  Unlike a restart, that keeps the route.
"""

import os
import signal
import threading
import time
from contextlib import suppress
from typing import NoReturn

from .. import files
from ..proxy import copies
from ..shared.contract import LAUNCH
from ..shared.redis.settings import REPLICATION_USER
from . import client, position, rules, succession
from .client import Unavailable
from .member import RELEASE, Member
from .rules import Currency, Info, Opinion

# All in seconds.
_INTERVAL = 0.25
# For a current replica that hears the primary.  It has no clients, and a failover takes seconds to begin.
_CALM_INTERVAL = 1.0
# An older answer does not count: a primary that is cut off loses its clients before another one is elected.
_FRESH = 2.0
_PEER_INTERVAL = 0.5
_SYNCED_INTERVAL = 1
_PLANNED = 60
_PLANNED_DOWN_AFTER = 3

_UNKNOWN_USER = "awaiting-failover"


class Sentinels:
    """The latest answer of each Sentinel.  Each has a thread, since a lost one answers late."""

    def __init__(self, member: Member) -> None:
        self._member = member
        self._answers: dict[str, tuple[float, Opinion | None]] = dict.fromkeys(member.hosts, (0, None))
        self._urgent = threading.Event()
        self._urgent.set()
        for host in member.hosts:
            threading.Thread(target=self._follow, args=(host,), daemon=True).start()

    def elected(self) -> Opinion | None:
        oldest = time.monotonic() - _FRESH
        return rules.majority(
            [opinion if asked > oldest else None for asked, opinion in self._answers.values()]
        )

    def set_pace(self, *, is_calm: bool) -> None:
        if is_calm:
            self._urgent.clear()
        else:
            self._urgent.set()

    def await_majority(self) -> None:
        """Wait for the first answers, at most for as long as an answer counts."""
        deadline = time.monotonic() + _FRESH
        while self.elected() is None and time.monotonic() < deadline:
            time.sleep(_INTERVAL / 10)

    def _follow(self, host: str) -> None:
        sentinel = client.sentinel(self._member, host)
        while True:
            asked = time.monotonic()
            if opinion := client.opinion(self._member, sentinel):
                self._answers[host] = (asked, opinion)
            if self._urgent.is_set():
                time.sleep(_INTERVAL)
            else:
                self._urgent.wait(_CALM_INTERVAL)


class Peer:
    """The latest answer of another server, which a thread asks for while this one is a replica."""

    def __init__(self, member: Member, host: str, is_wanted: threading.Event) -> None:
        self.asked = 0.0
        self.last: Info = {}
        self._server = client.server(member, host)
        threading.Thread(target=self._follow, args=(is_wanted,), daemon=True).start()

    def fresh(self) -> Info:
        return self.last if time.monotonic() - self.asked <= _FRESH else {}

    def _follow(self, is_wanted: threading.Event) -> None:
        while is_wanted.wait():
            asked = time.monotonic()
            if info := client.info(self._server):
                self.last = info
                self.asked = asked
            time.sleep(_PEER_INTERVAL)


class Succession:
    """Applies the rules of succession.py to a server of a queue."""

    def __init__(self, member: Member, server: client.Client) -> None:
        self._host = member.host
        self._server = server
        self._is_replica = threading.Event()
        others = [host for host in member.hosts if host != member.host]
        self._peers = {host: Peer(member, host, self._is_replica) for host in others}
        self._doubt = succession.Doubt()
        # The run of the server, and the user by which it replicates.
        self._login = ("", "")

    def review(self, info: Info, elected: Opinion | None, *, is_recent: bool) -> bool:
        """Returns whether the server may be promoted.  `is_recent`: whether a cache's server might."""
        followed = info.get("master_host", "")
        primary = self._peers.get(followed)
        is_doubted = self._doubt.review(followed, primary.asked if primary else 0, elected, time.monotonic())
        with suppress(Unavailable):
            self._set_refusal(info, refuses=is_doubted)
        if primary is None:
            self._is_replica.clear()
            return is_recent

        self._is_replica.set()
        if rules.follows(info, elected):
            return is_recent
        [other] = [peer for peer in self._peers.values() if peer is not primary]
        return succession.may_succeed(self._host, info, other.fresh(), primary.last, is_recent=is_recent)

    def answer_of(self, host: str) -> Info:
        """The recent answer of another server; empty if there is none."""
        return self._peers[host].fresh()

    def _set_refusal(self, info: Info, *, refuses: bool) -> None:
        """A replica that cannot log in confirms nothing.  Unlike REPLICAOF, this cannot undo a promotion."""
        user = _UNKNOWN_USER if refuses else REPLICATION_USER
        if self._login != (info["run_id"], user):
            self._server.call("CONFIG", "SET", "masteruser", user)
            if refuses:
                print(f"this server refuses {info['master_host']}, which may be replaced", flush=True)
            self._login = (info["run_id"], user)
        if refuses and info["master_link_status"] == "up":
            self._server.call("CLIENT", "KILL", "TYPE", "master")


class Monitor:
    def __init__(self, member: Member, sentinels: Sentinels) -> None:
        self._member = member
        self._server = client.server(member, member.host)
        self._peers = {host: client.server(member, host) for host in member.hosts if host != member.host}
        self._sentinels = sentinels
        self._own_sentinel = client.sentinel(member, member.host)
        self._down_after = 0
        self._last: Info = {}
        self._currency = Currency(member.host)
        self._succession = Succession(member, self._server) if member.has_relay else None
        self._priority = ""
        self._leads = copies.is_served(member.id)
        self._synced = 0.0
        # The replication id of the last mark, and its time.
        self._marked = ("", 0.0)

    def review(self) -> bool:
        """Returns whether this server is a current replica that hears the primary."""
        info = client.info(self._server)
        elected = self._sentinels.elected()
        # A primary may be busy with one command; Sentinel decides when that is too long.
        if info or not (elected and elected.primary == self._member.host and not elected.is_down):
            self._route(leads=rules.leads(self._member.host, info, elected))
        self._set_down_after(info)
        if not info:
            return False

        if info["run_id"] != self._last.get("run_id"):
            self._currency = Currency(self._member.host)
            self._priority = ""
        elif self._last["role"] == "slave" and info["role"] == "master":
            self._note_promotion(self._last["master_host"])
        self._last = info

        if self._leads:
            self._mark(info)

        others = self._others(info, elected)
        is_current = self._currency.review(info, elected, time.monotonic(), others)
        if self._succession:
            is_current = self._succession.review(info, elected, is_recent=is_current)
        is_current = is_current or self._has_restarted_ahead(info, others, elected)
        if is_current and (self._leads or rules.follows(info, elected)):
            self._note_synced()
        with suppress(Unavailable):
            self._offer("100" if is_current else "0")
            if elected and not is_current and rules.is_deposed(self._member.host, info, elected):
                self._demote(elected.primary)
        return is_current and rules.follows(info, elected) and not (elected and elected.is_down)

    def _others(self, info: Info, elected: Opinion | None) -> list[Info]:
        """The other replicas, if this one has lost the elected primary."""
        if elected is None or elected.primary == self._member.host or rules.follows(info, elected):
            return []
        hosts = [host for host in self._peers if host != elected.primary]
        if self._succession:
            # Waiting for a lost server would prolong a refusal, and delay the successor's first write.
            return [self._succession.answer_of(host) for host in hosts]
        return [client.info(self._peers[host]) for host in hosts]

    def _has_restarted_ahead(self, info: Info, others: list[Info], elected: Opinion | None) -> bool:
        """Whether both replicas wait for the primary since they started, and this one has all its writes."""
        if elected is None or len(others) != 1:
            return False
        epoch = position.epoch_of(elected.primary, self._member)
        return position.has_all_writes(position.of_waiting(info), position.of_waiting(others[0]), epoch)

    def _mark(self, info: Info) -> None:
        history, marked_at = self._marked
        is_due = history != info["master_replid"] or time.monotonic() - marked_at >= position.INTERVAL
        takes_writes = info.get("min_slaves_good_slaves", "0") != "0"
        epoch = position.epoch_of(self._member.host, self._member) if is_due and takes_writes else None
        if epoch is not None:
            with suppress(Unavailable):
                position.mark(self._server, info, epoch)
                self._marked = (info["master_replid"], time.monotonic())

    def _route(self, *, leads: bool) -> None:
        if leads:
            copies.serve(self._member.id, str(self._member.port))
        elif self._leads:
            copies.end(self._member.id)
            with suppress(Unavailable):
                self._server.call("CLIENT", "KILL", "USER", "default")
        if leads != self._leads:
            print("this server gets the clients" if leads else "this server gets no clients", flush=True)
        self._leads = leads

    def _offer(self, priority: str) -> None:
        if priority != self._priority:
            self._server.call("CONFIG", "SET", "replica-priority", priority)
            self._priority = priority

    def _demote(self, primary: str) -> None:
        """Sentinel sees the priority only of a replica, and would promote this server with its old data."""
        self._server.call("REPLICAOF", primary, str(self._member.port))
        print(f"this server is outdated, and becomes a replica of {primary}", flush=True)

    def _set_down_after(self, info: Info) -> None:
        """A primary that a command has stopped is not merely busy, so Sentinel need not wait as long."""
        has_stopped = info.get("master_link_status") == "down" and self._is_planned(info["master_host"])
        seconds = _PLANNED_DOWN_AFTER if has_stopped else rules.DOWN_AFTER
        if seconds == self._down_after:
            return
        with suppress(Unavailable):
            setting = ("down-after-milliseconds", str(1000 * seconds))
            self._own_sentinel.call("SENTINEL", "SET", self._member.id, *setting)
            self._down_after = seconds

    def _is_planned(self, host: str) -> bool:
        """Whether a command has just announced the restart of that host's server."""
        planned = self._member.planned_file
        return files.read_text(planned) == host and time.time() - os.path.getmtime(planned) <= _PLANNED

    def _note_promotion(self, former: str) -> None:
        if not self._is_planned(former):
            with suppress(OSError):
                files.replace(self._member.promoted_file, str(time.time()).encode())

    def _note_synced(self) -> None:
        if time.monotonic() - self._synced < _SYNCED_INTERVAL:
            return
        self._synced = time.monotonic()
        with suppress(OSError):  # a full disk must not end the route
            files.replace(self._member.synced_file, b"")
            os.utime(self._member.synced_file, follow_symlinks=False)


def main(arguments: list[str]) -> NoReturn:
    outdated = threading.Event()
    signal.signal(signal.SIGHUP, lambda *_: outdated.set())
    member = Member.load(arguments[0])
    sentinels = Sentinels(member)
    sentinels.await_majority()

    monitor = Monitor(member, sentinels)
    monitor.review()
    # Only now, since that review makes a replica ineligible, and `up` must wait for it.
    files.replace(member.release_file, RELEASE.encode())

    is_calm = False
    while not outdated.is_set():
        time.sleep(_CALM_INTERVAL if is_calm else _INTERVAL)
        is_calm = monitor.review()
        sentinels.set_pace(is_calm=is_calm)
    os.execv(LAUNCH, [LAUNCH, "redis.monitor", member.id])

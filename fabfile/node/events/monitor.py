"""sirikata-events.service: keeps the timeline on every node; on one, it also reports incidents.

That one, the sender, reviews Pacemaker's status whenever the alert agent of any node has fired, and now and
then in between.  It sends a message only after all monitors have it, so another one continues if it dies.
"""

import logging
import os
import select
import signal
import sys
import threading
import time
from dataclasses import asdict, replace

from .. import corosync
from ..fencing.wake import wake_daemons
from ..notify import notify
from ..service import background, processes
from ..shared.alerts import Event
from ..shared.contract import QUORUM_ISOLATED
from ..shared.messages import Danger
from ..sirikata import objects
from . import settings, status
from .attributes import Attributes
from .departed import Disconnector
from .incidents import rules
from .probing.probes import Probes
from .review import Report
from .sending.courier import Courier
from .sharing.disk import Disk
from .sharing.group import Disconnected, Group, Membership
from .sharing.replica import Replica
from .sharing.timeline import as_line
from .spool import Spool

# All in seconds.
_IDLE = 5  # between two turns of the loop, if nothing wakes it
_BUSY = 0.1
_PROBE_INTERVAL = 20
_RETRY = 1  # while Corosync or Pacemaker does not answer
# An alert agent may run before Pacemaker's status shows the change, so reviews go on for a while.
_AFTER_NEWS = 3
_SHORTEST_PAUSE = 0.5


class Monitor:
    """The loop."""

    def __init__(self, disk: Disk) -> None:
        self._attributes = Attributes()
        self._disk = disk
        self._replica = Replica(disk)
        self._spool = Spool(os.path.dirname(settings.PATH))
        self._courier = Courier(self._replica.settings)
        self._disconnector = Disconnector()
        self._group: Group | None = None
        self._report = Report("", ready=False, boot=disk.boot, crashed=disk.crashed, dangers=None)
        self._dangers: tuple[Danger, ...] | None = None
        self._objects: dict[str, int] = {}
        self._scenes: dict[str, int] = {}
        self._looked = 0.0
        self._look_took = 0.0

    def run(self) -> None:
        # A thread, since a repository of backups or a file server may hang.
        threading.Thread(target=self._probe, daemon=True).start()
        while True:
            notify("WATCHDOG=1")
            try:
                self._turn()
            except Disconnected as error:
                self._disconnect(error)
            sources = [self._spool.descriptor, self._group.fileno() if self._group else -1]
            select.select([source for source in sources if source >= 0], [], [], self._timeout())

    def _turn(self) -> None:
        news = self._spool.take()
        sent, undelivered = self._courier.collect(time.monotonic())
        self._replica.sent.extend(sent)
        news.events += undelivered
        self._disk.record(news.events)
        for notice in news.notices:
            if notice.startswith("tested "):
                self._courier.clear(notice.removeprefix("tested "))
        group = self._group or self._connect()

        if news.events:
            group.send(events=[as_line(event) for event in news.events])
        if news.notices:
            group.send(notices=news.notices)
        if sent:
            group.send(sent=sent)
        self._share_settings(group)
        self._receive(group)
        self._courier.configure(self._replica.settings)

        if self._is_sender():
            self._lead(group)
        elif not self._report.ready and self._until_look() <= 0:
            self._look(group)
        units = processes.services_with_units()
        self._update_report(
            group, dangers=self._dangers, objects=self._objects, scenes=self._scenes, units=units
        )
        if self._replica.backlog and not group.is_congested:
            group.send(events=self._replica.next_chunk())
        group.flush()

    def _connect(self) -> Group:
        group = Group()
        name = corosync.own_name()
        if not name:
            group.close()
            raise Disconnected("Corosync does not name this node")
        self._report = replace(self._report, node=name, ready=False)
        self._group = group
        logging.info("connected to Corosync as %s", name)
        return group

    def _disconnect(self, error: Disconnected) -> None:
        if self._group:
            logging.info("disconnected from Corosync: %s", error)
            self._group.close()
        self._group = None
        self._replica.disconnect()

    def _receive(self, group: Group) -> None:
        for received in group.receive():
            if isinstance(received, Membership):
                self._replica.change(received)
                self._disconnector.members_changed()
                if received.has_joiners:
                    group.send(**self._replica.greeting(self._report))
            else:
                self._replica.receive(received, group.member)

    def _share_settings(self, group: Group) -> None:
        on_disk = settings.read()
        if on_disk.serial > self._replica.settings.serial:
            self._replica.settings = on_disk
            group.send(settings=on_disk.text)

    def _update_report(self, group: Group, **values: object) -> None:
        report = replace(self._report, **values)  # type: ignore[arg-type]
        if report != self._report:
            self._report = report
            group.send(report=asdict(report))

    def _is_sender(self) -> bool:
        sender = self._replica.peers.sender(self._replica.state.sender)
        return self._report.ready and sender == self._report.node

    def _look(self, group: Group) -> status.Status | None:
        """Pacemaker's status.  Without one, another node becomes the sender."""
        group.flush()
        started = time.monotonic()
        found = status.read()
        self._looked = time.monotonic()
        self._look_took = self._looked - started
        self._update_report(group, ready=found is not None)
        if found:
            self._attributes.restore(found, self._looked)
        return found

    def _lead(self, group: Group) -> None:
        """Review the cluster if that is due, and share the next state; else deliver the messages."""
        replica = self._replica
        if replica.is_pending:
            return
        found = None
        if self._until_look() <= 0 or replica.state.sender != self._report.node:
            found = self._look(group)
            self._receive(group)  # for the notices that belong to this status
            if not self._is_sender():
                return
        if replica.state.sender != self._report.node:
            self._courier.take_over()

        state = replica.state
        events: list[Event] = []
        # A node that keeps away knows that the majority runs, which then tells what happens.
        if found and not os.path.exists(QUORUM_ISOLATED):
            state, events = rules.advance(state, found, time.time(), replica.peers.reports, replica.notices)
        receivers = [receiver.id for receiver in replica.settings.receivers]
        state = rules.with_outbox(state, receivers, replica.sent, self._courier.errors)
        state.sender = self._report.node

        if state == replica.state and not events:
            self._courier.start(state, time.monotonic())
            return
        state.version = state.next_version(time.time())
        lines = [as_line(replace(event, id=os.urandom(6).hex())) for event in events]
        group.send(change={"state": asdict(state), "events": lines})
        replica.is_pending = True

    def _until_look(self) -> float:
        """The seconds until the status is read next."""
        if not self._report.ready:
            pause = float(_RETRY)
        elif self._looked < self._replica.news + _AFTER_NEWS:
            # With many resources, a look takes time that Pacemaker needs more.
            pause = min(max(_SHORTEST_PAUSE, 4 * self._look_took), 2)
        else:
            pause = rules.pause(self._replica.state)
        return self._looked + pause - time.monotonic()

    def _timeout(self) -> float:
        replica = self._replica
        if self._group is None:
            return _RETRY
        if self._group.is_congested or replica.backlog or self._courier.is_busy:
            return _BUSY
        if not self._report.ready or (self._is_sender() and not replica.is_pending):
            longest = _RETRY if replica.state.outbox else _IDLE
            return max(0, min(self._until_look(), longest))
        return _IDLE

    def _probe(self) -> None:
        probes = Probes()
        while True:
            if not self._report.node:
                time.sleep(_RETRY)
                continue
            try:
                wake_daemons()
                background.report_abandoned_stops()
                self._objects = objects.counts()
                self._scenes = objects.scenes()
                self._dangers = tuple(probes.dangers(self._report.node))
            except Exception:
                logging.exception("the checks of this node have failed")
            time.sleep(_PROBE_INTERVAL)


def main(arguments: list[str]) -> int:
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    disk = Disk()

    def stop(*_: object) -> None:
        disk.close()
        sys.stderr.flush()
        os._exit(0)  # an exception would be lost inside a callback of Corosync's library

    signal.signal(signal.SIGTERM, stop)
    Monitor(disk).run()
    return 1

"""The queries behind the dashboard.  Each repeats at its own pace, so that a slow one delays no other."""

import time
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from ...core.alerts.monitor import Incident
from ...core.alerts.timeline import TimelineEvent
from ...core.corosync.status import MemberStatus
from ...core.postgresql.status import DatabaseView
from ...core.printable import bounded
from ...core.services.logs import LogLine
from ...core.services.usage import Usage
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node, members
from ...effects.feed import Feed, Reading
from .. import checkup
from ..alerts import timeline
from ..alerts.views import open_incidents
from ..facts import postgresql
from ..postgresql import views as databases
from ..releases import secrets
from ..services import logs, views
from ..session import Known, Session
from ..status import Status, status
from . import membership

# Seconds between two queries.
_MEMBERSHIP_EVERY = 0.5
_STATUS_EVERY = 2.0
_DETAILS_EVERY = 3.0
_USAGE_EVERY = 5.0
_CHECKS_EVERY = 30.0

_MEMBERSHIP_TIMEOUT = 5.0  # seconds
_LOG_LINES = 200
_LOG_LINE_LENGTH = 2000  # characters
_EVENTS = 200


@dataclass(frozen=True, kw_only=True)
class Snapshot:
    """Everything that the page shows.

    status     corrected by what Corosync already knows
    databases  their servers, by id
    backups    the same with their backups and all warnings, which take longer to read
    dangers    what `cluster.status --check` finds beyond the status, such as a nearly full disk
    usage      the figures of the last hour, by service
    log_id     the service or database whose `log` this is; empty: the cluster has none
    """

    spec: ClusterSpec
    status: Reading[Status]
    databases: Reading[Mapping[str, DatabaseView]] = field(default_factory=Reading)
    backups: Reading[Mapping[str, DatabaseView]] = field(default_factory=Reading)
    dangers: Reading[Sequence[str]] = field(default_factory=Reading)
    incidents: Reading[Sequence[Incident]] = field(default_factory=Reading)
    timeline: Reading[Sequence[TimelineEvent]] = field(default_factory=Reading)
    usage: Reading[Mapping[str, Usage]] = field(default_factory=Reading)
    log_id: str = ""
    log: Reading[Sequence[LogLine]] = field(default_factory=Reading)

    @property
    def log_ids(self) -> list[str]:
        """The services and databases whose logs can be shown."""
        return log_ids(self.spec)


def log_ids(spec: ClusterSpec) -> list[str]:
    return [
        *(service.id for service in spec.services),
        *spec.database_ids,
        *(redis.id for redis in spec.redis),
    ]


class Sources:
    """The latest facts about a cluster.  Nodes are queried only while snapshots are taken."""

    def __init__(self, session: Session) -> None:
        # The query of the status keeps these two current for all others.
        self._session = session
        self._machines: Sequence[Node] = ()

        self._is_closed = False
        self._status = self._feed(self._query_status, every=_STATUS_EVERY)
        self._databases = self._feed(self._query_databases, every=_DETAILS_EVERY)
        self._backups = self._feed(self._query_backups, every=_CHECKS_EVERY)
        self._dangers = self._feed(self._query_dangers, every=_CHECKS_EVERY)
        self._incidents = self._feed(self._query_incidents, every=_DETAILS_EVERY)
        self._timeline = self._feed(self._query_timeline, every=_DETAILS_EVERY)
        self._usage = self._feed(self._query_usage, every=_USAGE_EVERY)
        self._memberships: dict[Node, Feed[MemberStatus]] = {}
        self._logs: dict[str, Feed[Sequence[LogLine]]] = {}
        self._members: tuple[int, ...] = ()

    def snapshot(self, log_id: str) -> Snapshot:
        """The latest facts, at once; with the log of that service or database, or else of the first."""
        reading = self._status.read()
        spec = self._session.spec
        if reading.value is None:
            return Snapshot(spec=spec, status=reading)

        if view := self._read_membership():
            reading = replace(reading, value=membership.corrected(reading.value, view))
        snapshot = Snapshot(
            spec=spec,
            status=reading,
            databases=self._databases.read(),
            backups=self._backups.read(),
            dangers=self._dangers.read(),
            incidents=self._incidents.read(),
            timeline=self._timeline.read(),
            usage=self._usage.read(),
        )

        known = log_ids(spec)
        if not known:
            return snapshot
        if log_id not in known:
            log_id = known[0]
        log = self._logs.setdefault(
            log_id, self._feed(partial(self._query_log, log_id), every=_DETAILS_EVERY)
        )
        return replace(snapshot, log_id=log_id, log=log.read())

    def close(self) -> None:
        """Abandon the queries that still run."""
        self._is_closed = True

    def _feed[T](self, query: Callable[[], T], *, every: float) -> Feed[T]:
        return Feed(query, every=every, is_abandoned=lambda: self._is_closed)

    def _read_membership(self) -> MemberStatus | None:
        """The membership that Corosync reports now.  If it has changed, everything else is queried again."""
        readings = []
        for node in members(self._machines):
            if node.running:
                feed = self._feed(partial(self._query_membership, node), every=_MEMBERSHIP_EVERY)
                readings.append(self._memberships.setdefault(node, feed).read())

        view = membership.decisive(readings, time.time())
        if view and view.members != self._members:
            self._members = view.members
            for outdated in (self._status, self._databases, self._backups, self._dangers, self._timeline):
                outdated.expire()
        return view

    def _query_status(self) -> Status:
        # Other commands may have changed the specification.
        spec = self._session.store.spec()
        session = replace(self._session, known=Known())
        if spec != session.spec:
            session = session.reopen(spec)
        if session.spec.databases != self._session.spec.databases:
            self._backups.expire()
        self._machines = session.machines()
        self._session = session
        return status(session)

    def _fresh_session(self) -> Session:
        """A session without earlier answers, which does not ask the provider for the machines again."""
        return replace(self._session, known=Known(machines=self._machines))

    def _query_membership(self, node: Node) -> MemberStatus:
        [result] = self._session.remote.look(node, [membership.QUESTION.script], timeout=_MEMBERSHIP_TIMEOUT)
        return membership.QUESTION.answer(node.name, result)

    def _query_databases(self) -> Mapping[str, DatabaseView]:
        session = self._fresh_session()
        return {database.id: postgresql.view(session, database) for database in session.spec.databases}

    def _query_backups(self) -> Mapping[str, DatabaseView]:
        session = self._fresh_session()
        return {
            database_id: databases.status(session, database_id) for database_id in session.spec.database_ids
        }

    def _query_dangers(self) -> Sequence[str]:
        session = self._fresh_session()
        current = self._status.read().value
        assert current  # no snapshot reads this feed before
        shown = checkup.status_problems(session.spec, current)
        return [problem for problem in checkup.check(session, current).problems if problem not in shown]

    def _query_incidents(self) -> Sequence[Incident]:
        return open_incidents(self._fresh_session())

    def _query_timeline(self) -> Sequence[TimelineEvent]:
        return timeline.latest(self._fresh_session(), _EVENTS)

    def _query_usage(self) -> Mapping[str, Usage]:
        session = self._fresh_session()
        measured = views.measurements(session)
        return {service.id: measured.of(service.id) for service in session.spec.services if measured.periods}

    def _query_log(self, log_id: str) -> Sequence[LogLine]:
        session = self._fresh_session()
        lines = logs.read(session, views.service_or_database(session, log_id), _LOG_LINES)
        return _masked(session, lines)


def _masked(session: Session, lines: Sequence[LogLine]) -> list[LogLine]:
    """The lines without secrets, since a page is seen by more people than a terminal; and not too long."""
    if not lines:
        return []
    whole = secrets.masked(session, "\n".join(line.text for line in lines), session.spec.services)
    texts = [bounded(text, _LOG_LINE_LENGTH) for text in whole.split("\n")]
    return [replace(line, text=text) for line, text in zip(lines, texts, strict=True)]

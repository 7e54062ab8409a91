"""PostgreSQL as a kind of state."""

from typing import Any

from ...core.backups.places import Entry
from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem
from ...core.preview import Step
from ...core.spec.backup import Restore
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ..facts import patroni
from ..phase import Phase
from ..replicas.kind import Added, Kind
from ..session import Session
from . import dumps, edits, etcd, keeping, leaving, phase, recovery


class Databases(Kind):
    def before_software(self) -> list[Phase[Any]]:
        return [phase.PHASE]

    def before_services(self, wanted: Wanted, added: Added) -> list[Phase[Any]]:
        return [edits.additions(wanted, added)]

    def after_services(self, wanted: Wanted) -> list[Phase[Any]]:
        return [edits.removals(wanted.final.databases if wanted.final else None)]

    def loss(self, session: Session, node: Node, *, for_good: bool) -> str:
        return leaving.loss(session, node, for_good=for_good)

    def wait_after_standby(self, session: Session) -> None:
        leaving.wait(session)

    def warn_after_upgrade(self, session: Session) -> None:
        leaving.warn_of_versions(session)

    def replace_replicas(self, session: Session) -> None:
        if patroni.running(session):
            etcd.reconcile_etcd(session)

    def saving_problems(self, session: Session) -> list[Problem]:
        return keeping.problems(session)

    def saving_steps(self, session: Session) -> list[Step]:
        return [
            Step(database.id, f"stop it, and complete its backups in {database.backup}")
            for database in session.spec.databases
        ]

    def save(self, session: Session) -> None:
        keeping.store(session, session.spec.databases)

    def give_up(self, session: Session) -> None:
        for database in session.spec.databases:
            if not recovery.is_possible(session, database):
                recovery.note_blank(session, database)

    def release_problems(self, session: Session, release: str) -> list[str]:
        return [
            text for database in session.spec.databases for text in dumps.problems(session, database, release)
        ]

    def export_steps(self, session: Session) -> list[Step]:
        action = "stop its clients, and carry a dump to the new machines"
        pause = "it is unavailable until the dump is loaded and checked; the dump stays here until then"
        return [Step(database_id, action, (pause,), "restart") for database_id in session.spec.database_ids]

    def export(self, session: Session) -> None:
        for database in session.spec.databases:
            dumps.export(session, database)

    def for_release(self, spec: ClusterSpec, release: str) -> ClusterSpec:
        return dumps.for_release(spec, release)

    def entries(self, spec: ClusterSpec) -> list[Entry]:
        return [
            Entry(
                subject=database.id,
                repository=database.id,
                place=database.backup,
                created=True,
                command=f"fab postgresql.restore {{name}} {database.id}",
            )
            for database in spec.databases
        ]

    def backup_writer(self, session: Session, entry: Entry, restore: Restore | None) -> str | None:
        return recovery.writer(session, entry, restore)

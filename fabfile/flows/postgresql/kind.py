"""PostgreSQL as a kind of state."""

from typing import Any

from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem
from ...core.preview import Step
from ...core.spec.node import Node
from ..facts import patroni
from ..phase import Phase
from ..replicas import backups as keeping
from ..replicas import databases, etcd
from ..replicas.kind import Added, Kind
from ..session import Session
from . import edits, phase


class Databases(Kind):
    def before_software(self) -> list[Phase[Any]]:
        return [phase.PHASE]

    def before_services(self, wanted: Wanted, added: Added) -> list[Phase[Any]]:
        return [edits.additions(wanted, added)]

    def after_services(self, wanted: Wanted) -> list[Phase[Any]]:
        return [edits.removals(wanted.databases)]

    def loss(self, session: Session, node: Node, *, for_good: bool) -> str:
        return databases.loss(session, node, for_good=for_good)

    def wait_after_standby(self, session: Session) -> None:
        databases.wait(session)

    def warn_after_upgrade(self, session: Session) -> None:
        databases.warn_of_versions(session)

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

"""The data folders of services as a kind of state."""

import time
from typing import Any

from ...core.backups import folders
from ...core.backups.places import Entry
from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ..facts.data import records
from ..phase import Phase
from ..replicas.kind import Added, Condition, Kind
from ..session import Session
from . import backups, save


class DataFolders(Kind):
    """A folder has no replica, so the commands that remove one machine save it first: see save.py."""

    def before_services(self, wanted: Wanted, added: Added) -> list[Phase[Any]]:
        return [backups.restores(wanted)]

    def after_services(self, wanted: Wanted) -> list[Phase[Any]]:
        return [backups.first_backups(wanted)]

    def condition(self, session: Session) -> Condition:
        views = []
        problems = []
        warnings = []
        for data, record in records(session):
            views.append(folders.view(data, record))
            if problem := folders.problem(session.spec.name, data, record, time.time()):
                problems.append(problem)
            if doubt := folders.doubt(data, record):
                warnings.append(doubt)
        return Condition(views, problems, warnings)

    def loss(self, session: Session, node: Node, *, for_good: bool) -> str:
        return ""

    def required_for_joining(self) -> list[Phase[Any]]:
        return [backups.BEFORE_JOINING]

    def replace_replicas(self, session: Session) -> None:
        """A node cannot be removed while a service is bound to it."""

    def saving_problems(self, session: Session) -> list[Problem]:
        return save.problems(session, session.machines())

    def saving_steps(self, session: Session) -> list[Step]:
        return save.check(session, session.machines())

    def save(self, session: Session) -> None:
        save.save(session, session.machines())

    def entries(self, spec: ClusterSpec) -> list[Entry]:
        return [data.entry(spec.backup.to) for data in folders.of(spec.services)]

"""Redis as a kind of state."""

from dataclasses import replace
from typing import Any

from ...core.backups.places import Entry
from ...core.clusterfile.wanted import Wanted
from ...core.errors import Problem
from ...core.look import Question
from ...core.preview import Step
from ...core.redis import state
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ..facts import redis as facts
from ..loop import Loop
from ..phase import Phase
from ..replicas.archives import Archive
from ..replicas.kind import Added, Condition, Kind, unprotected
from ..session import Session
from . import backups, edits, keeping, phase, servers


class RedisServers(Kind):
    def before_services(self, wanted: Wanted, added: Added) -> list[Phase[Any]]:
        return [edits.changes(wanted.redis), phase.PHASE]

    def after_services(self, wanted: Wanted) -> list[Phase[Any]]:
        return [edits.removals(wanted.redis), backups.first_backups(wanted)]

    def status_questions(self, spec: ClusterSpec) -> list[Question[Any]]:
        return [state.question(redis) for redis in spec.redis]

    def condition(self, session: Session) -> Condition:
        spec = session.spec
        views = []
        problems = []
        for redis in spec.redis:
            states = facts.states(session, redis)
            views.append(state.view(spec, redis, states))
            problems += [text for of_node in states.values() for text in of_node.problems]
        return Condition(views, problems, unprotected(spec, spec.redis_ids))

    def loss(self, session: Session, node: Node, *, for_good: bool) -> str:
        return servers.loss(session, node) if len(session.spec.holders) > 1 else ""

    def only_replica(self, session: Session, node: Node) -> str:
        spec = session.spec
        return spec.redis[0].id if spec.redis and spec.holders == (node.index,) else ""

    def hand_over(self, session: Session, node: Node) -> None:
        servers.hand_over(session, node)

    def restart(self, session: Session, node: Node) -> None:
        servers.restart(session, node)

    def wait(self, session: Session) -> None:
        servers.wait(session)

    def replace_replicas(self, session: Session) -> None:
        Loop(session, [phase.PHASE]).take_once()

    def saving_problems(self, session: Session) -> list[Problem]:
        return keeping.problems(session)

    def saving_steps(self, session: Session) -> list[Step]:
        return [keeping.step(redis) for redis in keeping.present(session)]

    def writers(self, session: Session) -> set[str]:
        if not keeping.present(session):
            return set()
        return {service.id for service in session.spec.services if service.redis}

    def save(self, session: Session) -> None:
        for redis in keeping.present(session):
            keeping.save(session, redis)

    def give_up(self, session: Session) -> None:
        for redis in session.spec.redis:
            if not (backups.source(session, redis) or Archive("redis", redis.id).exists(session)):
                servers.save(session, replace(redis, created=False))

    def entries(self, spec: ClusterSpec) -> list[Entry]:
        return [
            Entry(subject=redis.id, repository=redis.repository, place=spec.backup.to, created=redis.created)
            for redis in spec.redis
        ]

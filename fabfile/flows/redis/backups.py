"""The backups of a Redis, at the cluster's place.  The node of its primary makes one each hour."""

from dataclasses import replace
from functools import partial

from ...core.clusterfile.wanted import Wanted
from ...core.errors import ClusterError
from ...core.preview import Step
from ...core.redis import state
from ...core.spec.cluster import ClusterSpec
from ...core.spec.redis import Redis
from ..facts import places
from ..facts import redis as facts
from ..phase import Operation, Phase
from ..replicas import snapshots
from ..replicas.actions import REDIS
from ..session import Session


def place(spec: ClusterSpec) -> str:
    return spec.writable(spec.backup.to)


def source(session: Session, redis: Redis) -> str:
    """The place from which a Redis without data is restored; empty if it has no backup."""
    if not redis.created:
        return session.spec.source(redis.repository)
    own = place(session.spec)
    return own if places.last_made(session, redis.repository) == own else ""


def back_up(session: Session, redis: Redis) -> None:
    """Make and check a backup.  Raises ClusterError."""
    own = place(session.spec)
    primary = state.primary(facts.states(session, redis))
    if not primary:
        raise ClusterError(f"{redis.id} has no primary to back up. To repair it: fab up {session.spec.name}")
    repository = places.repository(session, own, redis.repository)
    with session.report.step(f"back up {redis.id} to {own}, and verify the backup"):
        REDIS.call(session, primary, "back_up", redis_id=redis.id, repository=repository)
    places.note_made(session, redis.repository, own)


def fetch(session: Session, redis: Redis, node: str) -> None:
    """Give a node the backup in source() as its incoming snapshot."""
    restore = session.spec.restore
    moment = restore.moment if restore and not redis.created else None
    repository = places.repository(session, source(session, redis), redis.repository)
    backup = snapshots.choose(snapshots.listing(session, repository), moment, redis.id, repository["place"])
    with session.report.step(f"restore the backup of {redis.id} from {backup.time}"):
        REDIS.call(session, node, "fetch", redis_id=redis.id, repository=repository, snapshot=backup.id)


def _without_backups(session: Session) -> list[Redis]:
    servers = session.spec.redis if place(session.spec) else ()
    return [redis for redis in servers if redis.created and not source(session, redis)]


def _plan(spec: ClusterSpec, servers: list[Redis]) -> list[Operation]:
    return [Operation([Step(redis.id, "make a backup")], partial(back_up, redis=redis)) for redis in servers]


def _forecast(session: Session, final: ClusterSpec) -> list[Operation]:
    own = place(replace(session.spec, backup=final.backup))
    servers = final.redis if own else ()
    return _plan(final, [redis for redis in servers if places.last_made(session, redis.repository) != own])


def first_backups(wanted: Wanted) -> Phase[list[Redis]]:
    phase = Phase(gather=_without_backups, plan=_plan)
    if wanted.final is None or wanted.redis is None:
        return phase
    return replace(phase, forecast=partial(_forecast, final=wanted.final))

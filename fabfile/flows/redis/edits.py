"""The phases for the Redis servers of a file: other options before its services, removals after them."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from ...core.errors import Problem, UsageError, named
from ...core.preview import Step
from ...core.redis.files import settings_text
from ...core.spec.cluster import ClusterSpec
from ...core.spec.redis import REDIS_OPTIONS, Redis
from ..facts import pacemaker, places
from ..facts import redis as facts
from ..phase import UNSTATED, Operation, Phase, edit
from ..replicas.actions import REDIS
from ..replicas.archives import Archive
from ..session import Session
from . import servers


def changes(entries: Sequence[Redis] | None) -> Phase[None]:
    return UNSTATED if entries is None else edit(partial(plan_changes, entries=entries))


def plan_changes(spec: ClusterSpec, entries: Sequence[Redis]) -> list[Operation]:
    operations = []
    for entry in entries:
        known = spec.redis_server(entry.id)
        if known is None:
            continue
        names = tuple(
            option.name for option in REDIS_OPTIONS if option.value_in(known) != option.value_in(entry)
        )
        if names:
            step = Step(entry.id, "change its options", names, "restart" if known.created else "")
            operations.append(Operation([step], partial(_change, entry=entry)))
    return operations


def _change(session: Session, entry: Redis) -> None:
    """Save options that the nodes' Redis accepts.  The phase of Redis applies them."""
    node = pacemaker.responsive(session)[0]
    if refusal := REDIS.call(session, node.name, "refusal", text=settings_text(entry)):
        raise UsageError(Problem(entry.id, "settings", f"Redis refuses its {named('settings')}: {refusal}"))
    servers.save(session, entry)


def removals(entries: Sequence[Redis] | None) -> Phase[None]:
    return UNSTATED if entries is None else edit(partial(plan_removals, entries=entries))


def plan_removals(spec: ClusterSpec, entries: Sequence[Redis]) -> list[Operation]:
    staying = {entry.id for entry in entries}
    operations = []
    for redis in spec.redis:
        if redis.id not in staying:
            action = "stop it, and delete its data on all nodes"
            step = Step(redis.id, action, effect="delete", consent="delete_data")
            operations.append(Operation([step], partial(_remove, redis=redis)))
    return operations


def _remove(session: Session, redis: Redis) -> None:
    with session.report.step(f"delete {redis.id}"):
        REDIS.call_on(session, session.spec.holder_names, "delete", redis_id=redis.id)
    Archive("redis", redis.id).delete(session)
    rest = tuple(other for other in session.spec.redis if other.id != redis.id)
    session.save_spec(replace(session.spec, redis=rest))
    session.store.forget_secret(facts.secret(redis))
    places.note_made(session, redis.repository, "")

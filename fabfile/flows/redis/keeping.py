"""Keep the data of Redis while the cluster has no machines."""

from ...core.errors import ClusterError, Problem, named
from ...core.preview import Step
from ...core.redis import state
from ...core.spec.redis import Redis
from ..facts import redis as facts
from ..replicas.actions import REDIS
from ..replicas.archives import Archive
from ..session import Session
from . import backups


def present(session: Session) -> list[Redis]:
    """Those with a primary, which can deliver their data."""
    return [redis for redis in session.spec.redis if state.primary(facts.states(session, redis))]


def problems(session: Session) -> list[Problem]:
    """Those that may have data which cannot be saved."""
    spec = session.spec
    holders = [node.name for node in session.members() if node.index in spec.holders and not node.gone]
    found = []
    for redis in spec.redis:
        states = facts.states(session, redis)
        is_blank = all(
            name in states and not (states[name].has_data or states[name].damaged) for name in holders
        )
        # With an archive, an interrupted `down` has saved it.
        is_saved = Archive("redis", redis.id).exists(session)
        if redis.created and not (is_blank or is_saved or state.primary(states)):
            text = (
                f"its data cannot be saved, since it has no primary. Repair that first: fab up {spec.name}."
                f" To lose the data, add {named('delete_data')}"
            )
            found.append(Problem(redis.id, "delete_data", text))
    return found


def step(redis: Redis) -> Step:
    return Step(redis.id, "stop its services, and save its data on this computer")


def save(session: Session, redis: Redis) -> None:
    """Save a Redis whose services have stopped."""
    primary = state.primary(facts.states(session, redis))
    if not primary:
        raise ClusterError(f"{redis.id} has just lost its primary. Run the same command again")
    with session.report.step(f"save the data of {redis.id}"):
        folder = REDIS.call(session, primary, "snapshot", redis_id=redis.id)
        Archive("redis", redis.id).download(session, primary, folder)
    # Other operators and `up --restore` do not have that archive.
    if backups.place(session.spec):
        backups.back_up(session, redis)

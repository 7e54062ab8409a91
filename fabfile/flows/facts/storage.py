"""The status of volumes and Redis."""

from dataclasses import dataclass, field

from ...core.redis import state as redis_state
from ...core.redis.state import RedisView
from ...core.volumes import state as volumes_state
from ...core.volumes.state import VolumeView
from ..session import Session
from . import pacemaker, redis, volumes


@dataclass(frozen=True, kw_only=True)
class Stores:
    volumes: list[VolumeView] = field(default_factory=list)
    redis: list[RedisView] = field(default_factory=list)
    problems: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)


def look(session: Session) -> Stores:
    """By one command on each node; nothing for a cluster without running nodes."""
    spec = session.spec
    if not spec.holders or session.key_problem() or not any(node.running for node in session.members()):
        return Stores()
    questions = [redis_state.question(server) for server in spec.redis]
    session.patient().ask(pacemaker.responsive(session), volumes_state.question(), *questions)

    of_volumes = volumes.states(session)
    problems = [text for state in of_volumes.values() for text in state.problems]
    problems += volumes_state.misnumbered(spec.name, of_volumes)
    redis_views = []
    for server in spec.redis:
        states = redis.states(session, server)
        problems += [text for state in states.values() for text in state.problems]
        redis_views.append(redis_state.view(spec, server, states))

    names = [*(f"the {volume.subject}" for volume in spec.volumes), *(server.id for server in spec.redis)]
    unprotected = [f"{name} is not protected: one node has its only replica" for name in names]
    warnings = unprotected if len(spec.holders) == 1 else []
    return Stores(
        volumes=volumes_state.views(spec, of_volumes),
        redis=redis_views,
        problems=list(dict.fromkeys(problems)),
        warnings=warnings + volumes_state.warnings(spec, of_volumes),
    )

"""The phase of Redis: each has a server and a Sentinel on three nodes, and a primary with its data."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from ...core.look import Question
from ...core.preview import Step
from ...core.redis import state
from ...core.redis.files import unit_count
from ...core.redis.state import States
from ...core.report import listed
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.redis import Redis
from ..facts import redis as facts
from ..phase import Operation, Phase
from ..replicas.archives import Archive
from ..session import Session
from . import backups, servers


@dataclass(frozen=True, kw_only=True)
class RedisFacts:
    """One Redis.  `outdated`: the paths of the files that differ, by node.  `source`: of its backups."""

    states: States = field(default_factory=dict)
    outdated: Mapping[str, Sequence[str]] = field(default_factory=dict)
    is_archived: bool = False
    source: str = ""


def questions(session: Session, node: Node) -> list[Question[Any]]:
    is_holder = node.role == "node" and node.index in session.spec.holders
    return [state.question(redis) for redis in session.spec.redis] if is_holder else []


def gather(session: Session) -> dict[str, RedisFacts]:
    by_id = {}
    for redis in session.spec.redis:
        states = facts.states(session, redis)
        by_id[redis.id] = RedisFacts(
            states=states,
            outdated=servers.outdated(session, redis, states),
            is_archived=Archive("redis", redis.id).exists(session),
            source=backups.source(session, redis),
        )
    return by_id


def plan(spec: ClusterSpec, by_id: Mapping[str, RedisFacts]) -> list[Operation]:
    return [operation for redis in spec.redis for operation in _plan_one(spec, redis, by_id[redis.id])]


def _plan_one(spec: ClusterSpec, redis: Redis, found: RedisFacts) -> list[Operation]:
    # A node that does not answer may have the latest data, or know of the latest election.
    if len(found.states) < len(spec.holders):
        return []
    configuring = [Step(node, f"configure its server of {redis.id}") for node in found.outdated]
    operations = [Operation(configuring, partial(servers.configure, redis=redis))]

    has_data = any(node.has_data for node in found.states.values())
    if not has_data:
        operations.append(Operation([_founding_step(redis, found)], partial(servers.found, redis=redis)))
    elif state.needs_election(spec, found.states):
        step = Step(redis.id, "make the server with the latest data its primary", effect="restart")
        operations.append(Operation([step], partial(servers.elect, redis=redis)))
    if has_data and found.is_archived:
        step = Step(redis.id, "keep the data that the nodes have, instead of its archive")
        operations.append(Operation([step], Archive("redis", redis.id).set_aside))

    is_whole = len(state.current(spec, found.states)) == len(spec.holders)
    has_all_units = all(len(node.active) == unit_count(spec, redis) for node in found.states.values())
    has_changed = any(operation.steps for operation in operations)
    if _restarts_server(found):
        steps = [Step(redis.id, "restart its servers, one at a time", effect="restart")]
    elif has_changed or any("sentinel" in node.outdated for node in found.states.values()):
        steps = [Step(redis.id, "start its servers and Sentinels")]
    elif any("monitor" in node.outdated for node in found.states.values()):
        steps = [Step(redis.id, "reload its monitors, one at a time")]
    elif not (redis.created and is_whole and has_all_units):
        steps = [Step(redis.id, "wait for its primary and its replicas")]
    else:
        steps = []
    return [*operations, Operation(steps, partial(_run, redis=redis))]


def _founding_step(redis: Redis, found: RedisFacts) -> Step:
    if not redis.created:
        return Step(redis.id, f"restore it: {found.source}" if found.source else "create it")
    if found.is_archived:
        return Step(redis.id, "restore its data")
    hint = "if another operator's `down` has saved it, let that operator run `up`"
    if damaged := [name for name, node in found.states.items() if node.damaged]:
        hint = (
            f"its files on {listed(damaged)} are damaged:"
            ' see "Damaged files" in docs/reference/redis-servers.md'
        )
    if found.source and damaged:
        return Step(redis.id, f"restore its last backup: {found.source}", (hint,), consent="delete_data")
    if found.source:
        return Step(redis.id, f"restore its last backup: {found.source}")
    return Step(
        redis.id, "create it again, empty, since no node has its data", (hint,), consent="delete_data"
    )


def _restarts_server(found: RedisFacts) -> bool:
    for name, node in found.states.items():
        will_differ = any(path.endswith("/server.conf") for path in found.outdated.get(name, ()))
        if "server" in node.outdated or (will_differ and node.active):
            return True
    return False


def _run(session: Session, redis: Redis) -> None:
    with session.report.step(f"start {redis.id}"):
        servers.start(session, redis)
        servers.save(session, replace(redis, created=True))
        servers.restart_outdated(session, redis)


PHASE = Phase(questions=questions, gather=gather, plan=plan)

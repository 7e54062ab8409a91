"""The servers of a Redis: configure, found, start and restart them, and pass the primary on."""

from collections.abc import Callable, Collection
from dataclasses import replace

from ...core.errors import ClusterError
from ...core.files import answers
from ...core.redis import state
from ...core.redis.state import States
from ...core.report import listed
from ...core.spec import replicas
from ...core.spec.node import Node
from ...core.spec.redis import Redis
from ..facts import redis as facts
from ..replicas import ports
from ..replicas.actions import REDIS
from ..replicas.archives import Archive
from ..session import Session
from . import backups

# Seconds, in which a server may have to load or copy gigabytes.
_TIMEOUT = 180


def save(session: Session, redis: Redis) -> None:
    """Replace the saved Redis of its id."""
    servers = tuple(redis if other.id == redis.id else other for other in session.spec.redis)
    session.save_spec(replace(session.spec, redis=servers))


def outdated(session: Session, redis: Redis, states: States) -> dict[str, list[str]]:
    """The paths of the files that differ, by node."""
    differences = {}
    for node, present in states.items():
        if paths := answers.outdated(present.files, facts.wanted_files(session, redis, node)):
            differences[node] = paths
    return differences


def configure(session: Session, redis: Redis) -> None:
    """Write the files that differ.  Servers that run keep their settings until restart_outdated()."""
    states = facts.states(session, redis)
    wanted = {node: facts.wanted_files(session, redis, node) for node in outdated(session, redis, states)}
    if newcomers := [node for node in wanted if not states[node].active]:
        ports.require_free(session, newcomers, [redis.port, redis.sentinel_port], redis.id)
        ports.open_in_group(session, [redis.port, redis.sentinel_port])

    def write(node: Node) -> None:
        REDIS.call(session, node.name, "configure", redis_id=redis.id, wanted=wanted[node.name])

    session.remote.fan_out(
        [node for node in session.running() if node.name in wanted], "configure Redis", write
    )


def found(session: Session, redis: Redis) -> None:
    """Give the first node the data of this home's archive, of a backup, or none.  No node has any."""
    first = session.spec.holder_names[0]
    archive = Archive("redis", redis.id)
    restores = redis.created and archive.exists(session)
    source = backups.source(session, redis)
    REDIS.call_on(session, session.spec.holder_names, "stop", redis_id=redis.id)
    if restores:
        archive.upload(session, first, REDIS.call(session, first, "clear_incoming", redis_id=redis.id))
    elif source:
        backups.fetch(session, redis, first)
    REDIS.call(session, first, "seed", redis_id=redis.id, is_empty=not (restores or source))
    _appoint(session, redis, first)
    if restores:
        archive.delete(session)


def elect(session: Session, redis: Redis) -> None:
    """Make the server with the latest data the primary, in the place of one that has lost its own."""
    chosen = state.newest(facts.states(session, redis))
    REDIS.call_on(session, session.spec.holder_names, "stop", redis_id=redis.id)
    # The Sentinels may have elected one meanwhile.
    if state.needs_election(session.spec, facts.states(session, redis)):
        _appoint(session, redis, chosen)


def _appoint(session: Session, redis: Redis, node: str) -> None:
    """Let all Sentinels, which have stopped, name that node in a new epoch."""
    epoch = max(found.current_epoch for found in facts.states(session, redis).values()) + 1
    record = {"primary": _host(session, node), "epoch": epoch, "current_epoch": epoch}
    REDIS.call_on(session, session.spec.holder_names, "name_primary", redis_id=redis.id, **record)


def _host(session: Session, node: str) -> str:
    [host] = [host for host, holder in replicas.hosts(session.spec).items() if holder == node]
    return host


def start(session: Session, redis: Redis) -> None:
    """Start what does not run.  A Sentinel without a record gets the latest one of the others."""
    states = facts.states(session, redis)
    latest = state.latest_record(states)
    current_epoch = max(found.current_epoch for found in states.values())
    record = {"primary": latest.recorded, "epoch": latest.epoch, "current_epoch": current_epoch}
    blank = [node for node, found in states.items() if not found.recorded]
    REDIS.call_on(session, blank, "name_primary", redis_id=redis.id, **record)
    REDIS.call_on(session, list(states), "start", redis_id=redis.id)


def restart_outdated(session: Session, redis: Redis) -> None:
    """Restart the programs that run with earlier files, one at a time; the primary comes last."""
    states = facts.states(session, redis)
    for node in [node for node, found in states.items() if "sentinel" in found.outdated]:
        REDIS.call(session, node, "restart", redis_id=redis.id, program="sentinel")
        _require(session, redis, lambda now, node=node: _has_sentinel(session, now, node))  # type: ignore[misc]

    servers = [node for node, found in states.items() if "server" in found.outdated]
    for node in sorted(servers, key=lambda node: node == state.primary(states)):
        require_current(session, redis, states)
        restart_server(session, redis, node)
    require_current(session, redis, states)

    # A replica cannot be promoted during the first seconds of its monitor.
    for node, found in facts.states(session, redis).items():
        if "monitor" in found.outdated:
            REDIS.call(session, node, "reload_monitor", redis_id=redis.id)
            _require_updated(session, redis, node)


def _has_sentinel(session: Session, states: States, node: str) -> bool:
    hosts = replicas.hosts(session.spec)
    return node in states and node in [hosts[host] for host in states[node].sentinels if host in hosts]


def restart_server(session: Session, redis: Redis, node: str) -> None:
    """A primary ends once its replicas have every write, and Sentinel promotes one of them."""
    nodes = list(facts.states(session, redis))
    REDIS.call_on(session, nodes, "expect_switch", redis_id=redis.id, former=_host(session, node))
    REDIS.call(session, node, "restart", redis_id=redis.id, program="server")
    _require_updated(session, redis, node)


def _require_updated(session: Session, redis: Redis, node: str) -> None:
    _require(session, redis, lambda now: node in state.current(session.spec, now) and not now[node].outdated)


def require_current(session: Session, redis: Redis, nodes: Collection[str]) -> None:
    """Wait until those nodes have the primary and current replicas.  Raises ClusterError."""
    _require(session, redis, lambda states: set(nodes).issubset(state.current(session.spec, states)))


def _require(session: Session, redis: Redis, condition: Callable[[States], bool]) -> None:
    def holds() -> bool:
        return condition(facts.states(session, redis))

    if not session.wait_until(holds, timeout=_TIMEOUT, poll=0.4, longest=1.5):
        states = facts.states(session, redis)
        roles = state.view(session.spec, redis, states).roles
        advice = f"{ports.advice(session, [redis.port, redis.sentinel_port])}, and see"
        if failing := state.failing(session.spec, states):
            advice = f"Redis does not start on {listed(failing)}. For the reason, see"
        raise ClusterError(
            f"not all servers of {redis.id} are current ({', '.join(map(': '.join, roles.items()))})."
            f" {advice}: fab service.logs {session.spec.name} {redis.id}"
        )


def hand_over(session: Session, node: Node) -> None:
    """Let other nodes have the primaries of a node, where one can, without the loss of a write."""
    for redis in session.spec.redis:
        states = facts.states(session, redis)
        if state.primary(states) == node.name and len(state.current(session.spec, states)) > 1:
            with session.report.step(f"move the primary of {redis.id} from {node.name}"):
                restart_server(session, redis, node.name)


def restart(session: Session, node: Node) -> None:
    """Restart the servers and Sentinels of a node that has no primary."""
    for redis in session.spec.redis if node.index in session.spec.holders else ():
        for program in ("sentinel", "server"):
            REDIS.call(session, node.name, "restart", redis_id=redis.id, program=program)


def wait(session: Session) -> None:
    """Wait until the servers on the nodes that answer are current; warns if that takes long."""
    for redis in session.spec.redis:
        members = [node for node, found in facts.states(session, redis).items() if found.recorded]
        try:
            require_current(session, redis, members)
        except ClusterError as error:
            session.report.warn(str(error))


def loss(session: Session, node: Node) -> str:
    """Why a Redis could not be written to without that one of several replicas; empty if each could."""
    spec = session.spec
    for redis in spec.redis if node.index in spec.holders else ():
        left = [name for name in state.current(spec, facts.states(session, redis)) if name != node.name]
        if redis.created and len(left) < len(spec.holders) - 1:
            return (
                f"without {node.name}, too few current servers of {redis.id} would be left"
                f" ({', '.join(left) or 'none'}). Wait for the others, or repair them: fab up {spec.name}"
            )
    return ""

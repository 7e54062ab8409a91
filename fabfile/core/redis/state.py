"""What the nodes say of a Redis, and what follows from all their answers."""

from collections.abc import Mapping
from dataclasses import dataclass, field

from ...node.shared.redis.state import State
from ..look import Question, json_reader
from ..spec import replicas
from ..spec.cluster import ClusterSpec
from ..spec.redis import Redis
from ..templates import script

# Those of its nodes that answer, by name.
States = Mapping[str, State]


def question(redis: Redis) -> Question[State]:
    return Question(script("redis/look.sh", id=redis.id), json_reader(State, redis.id))


def primary(states: States) -> str:
    """The node whose server gets the clients; empty if there is none."""
    return next((node for node, state in states.items() if state.role == "primary"), "")


def current(spec: ClusterSpec, states: States) -> list[str]:
    """The nodes of the primary and of the replicas that follow it, whose Sentinels answer it."""
    leader = primary(states)
    if not leader:
        return []
    nodes = []
    for host, node in replicas.hosts(spec).items():
        follows = node in states and states[node].role == "replica" and host in states[leader].behind
        if (node == leader or follows) and host in states[leader].sentinels:
            nodes.append(node)
    return nodes


def failing(spec: ClusterSpec, states: States) -> list[str]:
    """The nodes whose servers do not run, although they reach all Sentinels."""
    connected = [node for node, state in states.items() if len(state.sentinels) == len(spec.holders)]
    return [node for node in connected if states[node].role == "stopped"]


def latest_record(states: States) -> State:
    """The state whose Sentinel knows the last election."""
    return max(states.values(), key=lambda state: (bool(state.recorded), state.epoch))


def needs_election(spec: ClusterSpec, states: States) -> bool:
    """Whether the Sentinels name no primary with data.  `states` are those of all its nodes."""
    node = replicas.hosts(spec).get(latest_record(states).recorded)
    return node is None or not states[node].has_data


def newest(states: States) -> str:
    """The node with the latest data.  Offsets can be compared only among servers that have stayed current."""

    def rank(node: str) -> tuple[bool, bool, int, float]:
        state = states[node]
        return state.has_data, state.eligible, state.offset if state.eligible else 0, state.synced

    return max(states, key=rank)


@dataclass(frozen=True, kw_only=True)
class RedisView:
    """A Redis.

    state    protected, degraded (a replica is missing), unprotected (one node), read-only or unavailable
    address  where services reach the primary, on every node
    roles    by node: primary, replica, syncing, stopped or unknown
    lag      the bytes that each replica has not confirmed, by node
    memory   the bytes that the primary uses of its `limit`
    """

    id: str
    state: str
    address: str
    primary: str = ""
    roles: dict[str, str] = field(default_factory=dict)
    lag: dict[str, int] = field(default_factory=dict)
    memory: int | None = None
    limit: int | None = None

    @property
    def usable(self) -> bool:
        return self.state not in ("read-only", "unavailable")


def view(spec: ClusterSpec, redis: Redis, states: States) -> RedisView:
    hosts = replicas.hosts(spec)
    leader = states.get(primary(states))
    host, port = redis.endpoint
    return RedisView(
        id=redis.id,
        state=_protection(spec, redis, states),
        address=f"{host}:{port}",
        primary=primary(states),
        roles={node: states[node].role if node in states else "unknown" for node in hosts.values()},
        lag={hosts[host]: lag for host, lag in leader.behind.items() if host in hosts} if leader else {},
        memory=leader.memory if leader else None,
        limit=leader.limit if leader else None,
    )


def _protection(spec: ClusterSpec, redis: Redis, states: States) -> str:
    leader = primary(states)
    if not leader:
        return "unavailable"
    if len(spec.holders) == 1:
        return "unprotected"
    if not states[leader].behind:
        # A queue holds the replies to reads, too.
        return "unavailable" if redis.is_queue else "read-only"
    return "protected" if len(current(spec, states)) == len(spec.holders) else "degraded"

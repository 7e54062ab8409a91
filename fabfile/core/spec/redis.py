"""A Redis primary with its replicas (Redis), and its checks."""

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from ...node.shared.redis import layout
from .. import limits
from ..errors import Problem, named, shown
from . import amounts
from .options import declared, option, value_problems
from .service import Service, redis_ids
from .service_checks import is_switch, server_id

# Each has three ports, in ranges that firewalls open.
MOST: Final = 10
FIRST_SERVER_PORT: Final = 12450
FIRST_SENTINEL_PORT: Final = FIRST_SERVER_PORT + MOST
# At which containers reach each Redis, by its id.
USUAL_PORT: Final = 6379
_FIRST_CLIENT_PORT: Final = 16379

_EVICTIONS = (
    *("noeviction", "allkeys-lru", "allkeys-lfu", "allkeys-random"),
    *("volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"),
)
# The settings that have a key of their own.
_KEYS = {"maxmemory": "memory", "maxmemory-policy": "eviction"}
# Those on which access, persistence and failover rely.
_RESERVED = re.compile(
    r"(tls|cluster|enable|acl|unixsocket|master|sentinel|shutdown|min-replicas|min-slaves).*"
    r"|(replica|slave)(of|-priority|-read-only|-announce.*)|repl-diskless-load|append(only|filename|dirname)"
    r"|port|bind|protected-mode|requirepass|user|dir|dbfilename|include|loadmodule|rename-command"
    r"|daemonize|supervised|pidfile|logfile"
)


@dataclass(frozen=True, kw_only=True)
class Redis:
    """A Redis server on three nodes, of which Sentinel elects one as the primary.

    id       its name in the cluster
    number   from 0; its ports follow from it
    created  whether the nodes have had it, so that its absence is a loss
    """

    id: str
    memory: str = option(
        "256M",
        "the memory limit for its data; a snapshot may briefly need the same amount again",
        pattern=r"[1-9][0-9]{0,5}[MG]",
        convert=amounts.as_memory,
        expected="a whole number of M or G, such as 512M",
    )
    eviction: str = option(
        "noeviction",
        "which keys are evicted when the memory is full: keep the default for queues, use allkeys-lru for a"
        " cache",
        choices=_EVICTIONS,
    )
    settings: tuple[tuple[str, str], ...] = option((), "more of redis.conf, by name")
    number: int = 0
    created: bool = False

    @property
    def is_queue(self) -> bool:
        """Whether it keeps every acknowledged write.  A cache, which may drop any key, is faster instead."""
        return self.eviction == "noeviction"

    @property
    def endpoint(self) -> tuple[str, int]:
        """The host and the port at which services reach its primary."""
        return "127.0.0.1", _FIRST_CLIENT_PORT + self.number

    @property
    def port(self) -> int:
        """That of its servers, for TLS between the nodes."""
        return FIRST_SERVER_PORT + self.number

    @property
    def sentinel_port(self) -> int:
        return FIRST_SENTINEL_PORT + self.number

    @property
    def repository(self) -> str:
        """The folder of its backups at their place."""
        return f"redis.{self.id}"

    @property
    def socket(self) -> str:
        """Where the proxy reaches the relay of its node, or a server that has none."""
        return f"{layout.runtime(self.id)}/{layout.PROXY_SOCKET}"


REDIS_OPTIONS: Final = tuple(declared(Redis))


def problems(servers: Sequence[Redis], other_ids: Collection[str]) -> Iterator[Problem]:
    """Every problem of a cluster's Redis servers, beside services and databases of those ids."""
    for position, redis in enumerate(servers):
        for predicate in server_id(redis.id):
            yield Problem(redis.id, "id", f"its id {predicate}")
        if redis.id in other_ids:
            text = "a service or a database has this id: choose another one, or remove that first"
            yield Problem(redis.id, "", text)
        if position == MOST or not 0 <= redis.number < MOST:
            yield Problem(redis.id, "", f"a cluster can have {MOST} entries with redis: remove one first")
        for problem in value_problems(redis, REDIS_OPTIONS):
            yield replace(problem, subject=redis.id)
        for name, value in redis.settings:
            if text := _setting_problem(name, value):
                yield Problem(redis.id, f"settings/{name}", f"{named('settings')} {text}")


def _setting_problem(name: str, value: str) -> str:
    if not re.fullmatch(r"[a-z][a-z0-9-]*", name) or not limits.is_line(value or "-"):
        return f"must have names of redis.conf with values on one line, got {shown(name)}"
    if name in _KEYS:
        return f"cannot set {name}: use {named(_KEYS[name])}"
    if _RESERVED.fullmatch(name):
        return f"cannot set {name}, on which the cluster relies: leave it out"
    return ""


def unknown_problems(services: Sequence[Service], servers: Sequence[Redis]) -> Iterator[Problem]:
    """The problems of services that name another Redis."""
    ids = [redis.id for redis in servers]
    for service in services:
        for name in redis_ids(service):
            if name not in ids:
                yield Problem(service.id, "redis", f"{named('redis')} {_unknown(name, ids)}")


def _unknown(name: str, ids: Sequence[str]) -> str:
    if not is_switch(name):
        return (
            f"names {shown(name)}, which is not a Redis (known: {', '.join(ids) or 'none'}). Add it to the"
            f" services of the cluster file, as '{name}: {{redis: {{}}}}'"
        )
    remedy = "Add 'queue: {redis: {}}' to the services of the cluster file, and name queue here"
    if ids:
        remedy = f"Name {' or '.join(ids)} here"
    return f"must be the id of a Redis, got {shown(name)}. {remedy}; or leave it out"


def without_orders(services: Sequence[Service], servers: Sequence[Redis]) -> list[Service]:
    """The services without a Redis in their `after` and `depends_on`.

    Pacemaker does not run Redis, so it can have no such order.  `up` starts each Redis before the services.
    """
    ids = {redis.id for redis in servers}

    def without_redis(others: Sequence[str]) -> list[str]:
        return [other for other in others if other not in ids]

    return [
        replace(service, after=without_redis(service.after), depends_on=without_redis(service.depends_on))
        for service in services
    ]

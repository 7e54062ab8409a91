"""The files of a Redis on a node."""

import hashlib
import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict

from ...node.shared.redis import layout
from ...node.shared.redis.settings import REPLICATION_USER, Settings
from ..files.contents import Files
from ..spec import replicas
from ..spec.cluster import ClusterSpec
from ..spec.node import Node
from ..spec.redis import Redis
from ..templates import render, text

# What a Redis has a password for.  That of the `cluster` is for its Sentinels, the others for its servers.
LOGINS = ("services", "cluster", "administrator", "replication")


def has_relay(spec: ClusterSpec, redis: Redis) -> bool:
    """Whether replies wait until a replica has their writes: node/redis/relay.py."""
    return redis.is_queue and len(spec.holders) > 1


def unit_count(spec: ClusterSpec, redis: Redis) -> int:
    """The units that run on a node: a Sentinel, a server, a monitor, and perhaps a relay."""
    return 4 if has_relay(spec, redis) else 3


def files(
    spec: ClusterSpec,
    redis: Redis,
    node: str,
    nodes: Sequence[Node],
    tls: Mapping[str, str],
    passwords: Mapping[str, str],
) -> Files:
    """`tls`: the texts of ca.crt and node.pem.  `passwords`: one for each of LOGINS."""
    etc = f"{layout.ETC}/{redis.id}"
    hosts = list(replicas.hosts(spec))
    host = hosts[spec.holder_names.index(node)]
    values = {
        "redis": redis,
        "etc": etc,
        "home": f"{layout.ROOT}/{redis.id}",
        "host": host,
        "hosts": hosts,
        "has_relay": has_relay(spec, redis),
        "passwords": passwords,
        "replication_user": REPLICATION_USER,
        "settings": settings_text(redis),
        "addresses": [other.address for other in nodes if other.index in spec.holders],
        # A Sentinel with a new id would count as a further voter for ever.
        "sentinels": {
            other: hashlib.sha256(f"{redis.id} {other}".encode()).hexdigest()[:40] for other in hosts
        },
    }
    settings = Settings(
        id=redis.id,
        host=host,
        hosts=hosts,
        port=redis.port,
        sentinel_port=redis.sentinel_port,
        password=passwords["cluster"],
        server_password=passwords["administrator"],
        has_relay=has_relay(spec, redis),
    )
    private = {
        **tls,
        "server.conf": render("redis/server.conf.j2", **values),
        "sentinel.conf": render("redis/sentinel.conf.j2", **values),
        "settings.json": json.dumps(asdict(settings)),
    }
    public = {
        f"{etc}/holders": "\n".join(spec.holder_names),
        layout.unit_file("server"): render("redis/program.service.j2", program="server"),
        layout.unit_file("sentinel"): render("redis/program.service.j2", program="sentinel"),
        layout.unit_file("monitor"): text("redis/monitor.service"),
        layout.unit_file("relay"): text("redis/relay.service"),
    }
    # The settings come last: with them, the node counts as a member.
    return {
        **{path: (content, 0o644) for path, content in public.items()},
        **{f"{etc}/{name}": (content, 0o600) for name, content in private.items()},
    }


def settings_text(redis: Redis) -> str:
    """The user's lines of redis.conf."""
    empty = '""'
    return "".join(f"{name} {value or empty}\n" for name, value in redis.settings)


def journal_units(redis: Redis) -> str:
    """A pattern for the units of a Redis."""
    return layout.unit("*", redis.id)

"""What the cluster tells a node about a Redis, in the file settings.json."""

from dataclasses import dataclass

# The user by which a replica logs in at its primary.
REPLICATION_USER = "replica"


@dataclass(frozen=True, kw_only=True)
class Settings:
    """A node's part of a Redis.

    hosts      the host name of each replica, which stays when another node takes it; `host` is this node's
    password   that of the Sentinels, and of the servers' administrator unless there is a `server_password`
    has_relay  whether it is a queue with replicas, whose replies wait until one of these has their writes
    """

    id: str
    host: str
    hosts: list[str]
    port: int
    sentinel_port: int
    password: str
    server_password: str = ""
    has_relay: bool = False

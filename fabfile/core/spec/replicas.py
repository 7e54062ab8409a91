"""What volumes and Redis need of the nodes with their replicas: host names, packages and ports."""

from ...node.shared.contract import GLUSTER_PORT
from .cluster import ClusterSpec


def hosts(spec: ClusterSpec) -> dict[str, str]:
    """The node of each replica, by a host name that stays when another node takes that replica.

    So no client has to be told: each looks the name up in /etc/hosts when it connects again.
    """
    return {f"replica{number}.sirikata.invalid": node for number, node in enumerate(spec.holder_names)}


def packages(spec: ClusterSpec) -> list[str]:
    """The Debian packages that every node needs."""
    needed = {
        "glusterfs-client": spec.volumes,
        "e2fsprogs": spec.volumes,
        "tcc": spec.volumes,
        "binutils": spec.volumes,
        "restic": spec.volumes or spec.backup.to,
        "redis-server": spec.redis,
    }
    return [package for package, reason in needed.items() if reason]


def ports(spec: ClusterSpec) -> list[int]:
    """The TCP ports at which the nodes reach the replicas."""
    of_redis = [port for redis in spec.redis for port in (redis.port, redis.sentinel_port)]
    return [GLUSTER_PORT, *of_redis] if spec.volumes else of_redis

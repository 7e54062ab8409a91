"""Where a Redis is on a node."""

from ..contract import REDIS_FOLDER

# Each Redis has a folder in both, which is named by its id.
ETC = "/etc/sirikata-cluster/redis"
ROOT = REDIS_FOLDER
# In its runtime folder: where the proxy reaches the relay, or a server that has none.
PROXY_SOCKET = "redis.sock"


def runtime(redis_id: str, run: str = "/run") -> str:
    """The folder that exists while the unit of the server runs."""
    return f"{run}/sirikata-redis-{redis_id}"


def unit(program: str, redis_id: str) -> str:
    """The unit of the `server`, the `sentinel`, the `relay` or the `monitor`."""
    return f"sirikata-redis-{program}@{redis_id}.service"


def unit_file(program: str) -> str:
    """The template of that program's units."""
    return f"/etc/systemd/system/{unit(program, '')}"

"""What the nodes say of a Redis, and what they should have."""

import json

from ...core.files.contents import Files
from ...core.redis import files, state
from ...core.spec.redis import Redis
from ...effects import keys
from ...effects.store import log
from ...node.shared.redis.state import State
from ..session import Session
from . import authorities, pacemaker


def states(session: Session, redis: Redis) -> dict[str, State]:
    """Those of its nodes that answer, by name."""
    if not any(node.running for node in session.members()):
        return {}
    nodes = [node for node in pacemaker.responsive(session) if node.index in session.spec.holders]
    return session.patient().answers(nodes, state.question(redis))


def secret(redis: Redis) -> str:
    """The name of the file with its passwords."""
    return f"redis.{redis.id}.json"


def passwords(session: Session, redis: Redis) -> dict[str, str]:
    """One for each of files.LOGINS.  Each is generated at its first use."""
    stored: dict[str, str] = json.loads(session.store.secret(secret(redis)) or b"{}")
    if missing := [login for login in files.LOGINS if login not in stored]:
        stored |= {login: keys.password() for login in missing}
        session.store.save_secret(secret(redis), json.dumps(stored).encode())
    log.conceal(stored.values())
    return stored


def wanted_files(session: Session, redis: Redis, node: str) -> Files:
    tls = authorities.node_files(session, "redis", node)
    return files.files(session.spec, redis, node, session.members(), tls, passwords(session, redis))

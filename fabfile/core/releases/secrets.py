"""The secret variables of a service: its named secrets, and the URLs of its database and its Redis."""

import hashlib
import hmac
import json
import re
from collections.abc import Mapping, Sequence

from ..errors import Problem, named
from ..pacemaker.addresses import bracketed
from ..spec.database import Database
from ..spec.redis import USUAL_PORT, Redis
from ..spec.service import Service, database_of


def database_name(service: Service, server: Database) -> str:
    """The database in a server that a service uses, whose owner has the same name."""
    return service.database.partition("/")[2] or main_database(server)


def main_database(server: Database) -> str:
    """The database in a server that is meant if none is named."""
    if server.id in server.databases:
        return server.id
    return server.databases[0] if server.databases else server.default_database


def _database_endpoint(service: Service, server: Database) -> tuple[str, int]:
    return (server.id, server.port) if service.image else server.endpoint


def database_url(service: Service, server: Database, password: str) -> str:
    """A URL without parameters, since each driver accepts other ones."""
    name = database_name(service, server)
    host, port = _database_endpoint(service, server)
    escaped = re.sub(
        rb"[^\w.~-]", lambda byte: b"%%%02X" % byte[0][0], password.encode()
    ).decode()  # RFC 3986
    return f"postgresql://{name}:{escaped}@{bracketed(host)}:{port}/{name}"


def database_parts(service: Service, server: Database, password: str) -> dict[str, str]:
    """What the references to a service's database stand for."""
    name = database_name(service, server)
    host, port = _database_endpoint(service, server)
    url = database_url(service, server, password)
    return {
        "database.host": host,
        "database.port": str(port),
        "database.name": name,
        "database.user": name,
        "database.password": password,
        "database.url": url,
        "database.postgres_url": url.replace("postgresql://", "postgres://", 1),
    }


def redis_parts(server: Redis, password: str, name: str = "redis", *, by_id: bool = False) -> dict[str, str]:
    """What the references to a Redis by that name stand for.  Its URL has no number: one can be appended."""
    host, port = (server.id, USUAL_PORT) if by_id else server.endpoint
    return {
        f"{name}.host": host,
        f"{name}.port": str(port),
        f"{name}.user": "default",
        f"{name}.password": password,
        f"{name}.url": f"redis://default:{password}@{host}:{port}",
    }


def database_problems(service: Service, servers: Sequence[Database]) -> list[Problem]:
    """The problem of a service whose server lacks the database that it names."""
    for server in servers:
        name = database_name(service, server)
        # A restored server has a version, and no password is known for the databases of its backup.
        known = server.databases if server.databases or server.version else (server.default_database,)
        if server.id == database_of(service) and name not in known:
            text = (
                f"{named('database')} names {name!r}, which {server.id} does not have (known:"
                f" {', '.join(server.databases) or 'none'}). To add it: fab postgresql.add NAME {server.id}"
                f" --database={name}"
            )
            return [Problem(service.id, "database", text)]
    return []


def version_of(variables: Mapping[str, str], key: bytes) -> str:
    """A name for those values; empty if there are none.  Without the key, it reveals nothing of them."""
    if not variables:
        return ""
    text = json.dumps(variables, sort_keys=True)
    return hmac.new(key, text.encode(), hashlib.sha256).hexdigest()[:12]

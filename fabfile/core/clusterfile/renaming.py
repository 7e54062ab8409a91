"""Between the names in the file of an application, and those that its entries have in the cluster."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace

from ...node.shared.contract import NODE_REFERENCES
from ..spec import references
from ..spec.application import Application
from ..spec.cluster import ClusterSpec
from ..spec.database import NO_PASSWORD, Database
from ..spec.names import own_account
from ..spec.service import Service, database_of, redis_ids

# The first words of references that are no ids.
_KEYWORDS = ("secret", *references.PARTS)


@dataclass(frozen=True, kw_only=True)
class _Names:
    """The new names.  A name that is missing belongs to another file, and stays."""

    ids: Mapping[str, str]
    volumes: Mapping[str, str]
    secret: Callable[[str], str]
    prefix: str

    def id(self, text: str, separator: str = "/") -> str:
        """A text that starts with an id: `db`, `db/shop`."""
        name, found, rest = text.partition(separator)
        return self.ids.get(name, name) + found + rest

    def user(self, name: str) -> str:
        """The own account of a service follows its id."""
        return next((own_account(new) for old, new in self.ids.items() if own_account(old) == name), name)

    def mount(self, text: str) -> str:
        name, colon, rest = text.partition(":")
        return self.volumes.get(name, name) + colon + rest


def to_cluster(written: ClusterSpec, application: Application) -> ClusterSpec:
    """The entries of a file with their names in the cluster, and the application that owns them."""
    prefix = application.prefix
    names = _Names(
        ids={name: prefix + name for name in written.ids},
        volumes={volume.name: prefix + volume.name for volume in written.volumes},
        secret=lambda name: application.secret_prefix + name,
        prefix=prefix,
    )
    spec = _renamed(_with_named_databases(written) if prefix else written, names)
    application = replace(
        application,
        ids=tuple(sorted(names.ids.values())),
        volumes=tuple(sorted(names.volumes.values())),
        needs=written.software.needs,
    )
    return replace(spec, applications=(application,))


def to_file(part: ClusterSpec, application: Application) -> ClusterSpec:
    """The reverse of to_cluster()."""
    prefix = application.prefix
    names = _Names(
        ids={name: name.removeprefix(prefix) for name in part.ids},
        volumes={volume.name: volume.name.removeprefix(prefix) for volume in part.volumes},
        secret=lambda name: name.removeprefix(application.secret_prefix),
        prefix="",
    )
    return _renamed(part, names)


def _with_named_databases(written: ClusterSpec) -> ClusterSpec:
    """A server and its services default to the database that is named after its id, which is to change."""
    servers = []
    for server in written.databases:
        servers.append(replace(server, databases=server.databases or (server.default_database,)))
    ambiguous = {server.id for server in servers if server.id in server.databases[1:]}

    services = []
    for service in written.services:
        if service.database in ambiguous:
            service = replace(service, database=f"{service.database}/{database_of(service)}")
        services.append(service)
    return replace(written, databases=tuple(servers), services=tuple(services))


def _renamed(spec: ClusterSpec, names: _Names) -> ClusterSpec:
    return replace(
        spec,
        services=tuple(_service(service, names) for service in spec.services),
        databases=tuple(_database(database, names) for database in spec.databases),
        redis=tuple(replace(redis, id=names.id(redis.id)) for redis in spec.redis),
        volumes=tuple(replace(volume, name=names.volumes[volume.name]) for volume in spec.volumes),
        allowed=tuple((names.id(target), owner) for target, owner in spec.allowed),
    )


def _service(service: Service, names: _Names) -> Service:
    return replace(
        service,
        id=names.ids[service.id],
        prefix=names.prefix,
        extends=names.id(service.extends),
        user=service.user and names.user(service.user),
        after=list(map(names.id, service.after)),
        depends_on=list(map(names.id, service.depends_on)),
        beside=list(map(names.id, service.beside)),
        apart_from=list(map(names.id, service.apart_from)),
        database=names.id(service.database),
        redis=",".join(map(names.id, redis_ids(service))),
        links=[names.id(link, ":") for link in service.links],
        reaches=list(map(names.id, service.reaches)),
        env_from=[(variable, _references(text, names)) for variable, text in service.env_from],
        volumes=list(map(names.mount, service.volumes)),
        secrets=list(map(names.secret, service.secrets)),
        password=service.password and names.secret(service.password),
        registry_login=[(host, names.secret(secret)) for host, secret in service.registry_login],
    )


def _references(text: str, names: _Names) -> str:
    def renamed(reference: str) -> str:
        owner, _, part = reference.partition(".")
        is_keyword = reference in NODE_REFERENCES or (owner in _KEYWORDS and part != "address")
        return reference if is_keyword else names.id(reference, ".")

    if references.used(text) == [text]:
        return renamed(text)
    return re.sub(references.IN_BRACES, lambda match: f"{{{renamed(match[1])}}}", text)


def _database(database: Database, names: _Names) -> Database:
    logins = []
    for user, secret in database.container_logins:
        logins.append((user, secret if secret == NO_PASSWORD else names.secret(secret)))
    return replace(database, id=names.ids[database.id], container_logins=tuple(logins))

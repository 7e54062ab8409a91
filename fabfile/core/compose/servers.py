"""Containers of PostgreSQL and Redis, which become the cluster's own servers."""

import re
from dataclasses import dataclass, field
from typing import Any

from ..spec.database import PORT, VERSIONS, Database
from ..spec.redis import Redis
from . import init_scripts, names
from .project import Project

_POSTGRESQL = ("postgres", "postgresql", "pgvector", "postgis")
_REDIS = ("redis", "valkey")
_VERSION = max(VERSIONS.values())
# For a word in the name of an image, the extension and its package.
_EXTENSIONS = {"vector": f"postgresql-{_VERSION}-pgvector", "postgis": f"postgresql-{_VERSION}-postgis-3"}
_REDIS_KEYS = {"maxmemory": "memory", "maxmemory-policy": "eviction"}
# The cluster decides on these itself.
_REDIS_IDLE = ("appendonly", "save", "loglevel")


@dataclass
class Server:
    """What replaces a container, and how the application has logged in to that.

    options   those in the cluster file
    database  the name of its database in Compose
    script    the SQL for its option `init`
    """

    id: str
    kind: str
    hosts: list[str]
    options: dict[str, Any] = field(default_factory=dict)
    packages: list[str] = field(default_factory=list)
    users: set[str] = field(default_factory=set)
    passwords: set[str] = field(default_factory=set, repr=False)
    database: str = ""
    script: str = ""

    @property
    def owner(self) -> str:
        """The name of its database in the cluster, and of the role that owns it."""
        return str(self.options["databases"][0])


def replace_all(project: Project) -> dict[str, Server]:
    """The servers, by the names of their services in Compose."""
    servers: dict[str, Server] = {}
    for name, server_id in names.ids(project).items():
        program = names.program(project.services[name])
        if program in _POSTGRESQL:
            earlier = sum(server.kind == "postgresql" for server in servers.values())
            servers[name] = _postgresql(project, name, server_id)
            if earlier:
                servers[name].options["port"] = PORT + earlier
        elif program in _REDIS:
            servers[name] = _redis(project, name, server_id)
        if name in servers and project.services[name].get("ports"):
            project.note("left out", f"{name}: its ports. Only the cluster's services reach it")
    return servers


def _postgresql(project: Project, name: str, server_id: str) -> Server:
    service = project.services[name]
    own = _settings(project, name)
    user = own.get("POSTGRES_USER") or own.get("POSTGRESQL_USERNAME") or "postgres"
    server = Server(server_id, "postgresql", names.host_names(project, name))
    server.database = own.get("POSTGRES_DB") or own.get("POSTGRESQL_DATABASE") or user
    scripts = init_scripts.read(project, name)
    server.script = scripts.rest
    server.users = {user, *scripts.users}
    server.passwords = {own.get("POSTGRES_PASSWORD", own.get("POSTGRESQL_PASSWORD", "")), *scripts.passwords}

    owner = Database(id=server.database, address="").default_database
    server.options["databases"] = list(dict.fromkeys([owner, *scripts.databases]))
    extensions = [word for word in _EXTENSIONS if word in service["image"]] + scripts.extensions
    if extensions:
        server.options["extensions"] = list(dict.fromkeys(extensions))
    server.packages = [package for word, package in _EXTENSIONS.items() if word in extensions]

    text = f"{name}: {service['image']} by PostgreSQL {_VERSION} with standbys."
    project.note(
        "replaced", f"{text} Its role and its database are {owner}: no superuser, with a new password"
    )
    for mount in service.get("volumes", {}).values():
        if mount.kind == "bind" and not mount.target.startswith(("/var/lib/postgresql", init_scripts.FOLDER)):
            project.note("left out", f"{name}: {mount.source}")
    if service.get("command") or own.get("POSTGRES_INITDB_ARGS"):
        project.note("left out", f"{name}: its command and arguments. Its entry has 'settings' and 'locale'")
    return server


def _settings(project: Project, name: str) -> dict[str, str]:
    """The variables of the image of PostgreSQL.  Each may also come from a secret's file."""
    variables = project.services[name]["environment"]
    own = {key: value for key, value in variables.items() if key.startswith("POSTGRES")}
    files = project.granted_files(name)
    for key, path in list(own.items()):
        if key.endswith("_FILE") and path in files and project.has_file(files[path]):
            text = project.surroundings.read(project.surroundings.absolute(files[path]))
            own[key.removesuffix("_FILE")] = text.strip()
    return own


def _redis(project: Project, name: str, server_id: str) -> Server:
    service = project.services[name]
    server = Server(server_id, "redis", names.host_names(project, name))
    environment = service["environment"]
    server.passwords = {environment.get("REDIS_PASSWORD", ""), environment.get("VALKEY_PASSWORD", "")}
    for option, value in re.findall(r"--([a-z-]+) ['\"]?([^\s'\"]*)", " ".join(service.get("command", ()))):
        if option == "requirepass":
            server.passwords.add(environment.get(value.strip("${}"), "") if value.startswith("$") else value)
        elif option in _REDIS_KEYS:
            server.options[_REDIS_KEYS[option]] = value
        elif option not in _REDIS_IDLE:
            project.note("left out", f"{name}: --{option}. Its entry has 'settings'")
    server.passwords.discard("")

    for mount in service.get("volumes", {}).values():
        if mount.kind == "bind" and mount.target != "/data":
            project.note("left out", f"{name}: {mount.source}. Its entry has 'settings'")
    memory = server.options.get("memory", Redis.memory)
    project.note("replaced", f"{name}: {service['image']} by a Redis with replicas, for {memory} of data")
    return server

"""Containers of PostgreSQL and Redis, which become the cluster's own servers."""

import re
from dataclasses import dataclass, field
from typing import Any

from ..postgresql import settings as postgresql_settings
from ..spec.database import PORT, STAND_IN, SUPERUSER, VERSIONS, Database, is_name
from ..spec.redis import Redis
from . import images, init_scripts, names, roles, syntax
from .project import Project

_VERSION = max(VERSIONS.values())
# For a word in the name of an image, the extension and its package.
_EXTENSIONS = {"vector": f"postgresql-{_VERSION}-pgvector", "postgis": f"postgresql-{_VERSION}-postgis-3"}
# Among the words of a command, one on each line.
_OPTION = re.compile(r"^(?:-c[\n ]?|--)([\w.-]+)=(.*)$", re.MULTILINE)
# They name its files, its addresses or its libraries.
_OF_THE_CONTAINER = re.compile(
    r"ssl.*|listen_addresses|logging_collector|log_destination|.*_(file|filename|director(y|ies)|command|libraries)"
)
_REDIS_KEYS = {"maxmemory": "memory", "maxmemory-policy": "eviction"}
# The cluster decides on these itself.
_REDIS_IDLE = ("appendonly", "save", "loglevel", "bind", "protected-mode")


@dataclass
class Server:
    """What replaces a container.

    options    those in the cluster file
    logins     the password of each user of PostgreSQL; None if it needs none, empty if it is unknown
    passwords  all that the container had
    script     the SQL for its option `init`
    """

    id: str
    kind: str
    hosts: list[str]
    options: dict[str, Any] = field(default_factory=dict)
    packages: list[str] = field(default_factory=list)
    logins: dict[str, str | None] = field(default_factory=dict, repr=False)
    passwords: set[str] = field(default_factory=set, repr=False)
    script: str = ""


def replace_all(project: Project) -> dict[str, Server]:
    """The servers, by the names of their services in Compose."""
    servers: dict[str, Server] = {}
    for name, server_id in names.ids(project).items():
        if roles.is_postgresql(project, name):
            earlier = sum(server.kind == "postgresql" for server in servers.values())
            servers[name] = _postgresql(project, name, server_id)
            if earlier:
                servers[name].options["port"] = PORT + earlier
        elif roles.is_redis(project, name):
            servers[name] = _redis(project, name, server_id)
        if name in servers and project.services[name].get("ports"):
            project.note("left out", f"{name}: its ports. Only the cluster's services reach it")
    return servers


def _postgresql(project: Project, name: str, server_id: str) -> Server:
    own = _settings(project, name)
    user = own.get("POSTGRES_USER") or own.get("POSTGRESQL_USERNAME") or SUPERUSER
    password = own.get("POSTGRES_PASSWORD") or own.get("POSTGRESQL_PASSWORD", "")
    scripts = init_scripts.read(project, name, user)

    server = Server(server_id, "postgresql", names.host_names(project, name))
    server.logins = {user: password, **scripts.logins}
    server.passwords = set(filter(None, server.logins.values()))
    if own.get("POSTGRES_HOST_AUTH_METHOD") == "trust" or syntax.is_true(own.get("ALLOW_EMPTY_PASSWORD")):
        server.logins = dict.fromkeys(server.logins)
        project.note("to-do", f"{name} admits every container without a password, as it did in Compose")

    first = own.get("POSTGRES_DB") or own.get("POSTGRESQL_DATABASE") or user
    _add_databases(server, [first, *scripts.databases, *_databases_in_urls(project, server)], scripts.rest)
    if scripts.roles:
        server.options["roles"] = [role for role in scripts.roles if is_name(role)]
    image = images.origin(project, name)
    extensions = [word for word in _EXTENSIONS if word in image] + scripts.extensions
    if extensions:
        server.options["extensions"] = list(dict.fromkeys(extensions))
    server.packages = [package for word, package in _EXTENSIONS.items() if word in extensions]
    if stated := _settings_in_command(project, name):
        server.options["settings"] = stated

    text = f"{name}: {image or 'its image'} by PostgreSQL {_VERSION} with standbys."
    project.note("replaced", f"{text} The login {user} works only from containers, and is no superuser")
    _note_losses(project, name)
    return server


def _settings_in_command(project: Project, name: str) -> dict[str, str]:
    """Those that the cluster's PostgreSQL can take.  The rest of the command is noted."""
    words = project.services[name].get("command", [])
    line = "\n".join(words[1:] if words[:1] == ["postgres"] else words)
    if _OPTION.sub("", line).strip():
        project.note("left out", f"{name}: its command, apart from -c NAME=VALUE. Its entry has 'settings'")

    kept = {}
    for option, value in _OPTION.findall(line):
        setting = option.lower().replace("-", "_")
        is_refused = any(
            postgresql_settings.problems(Database(id=name, address="", settings=((setting, value),)))
        )
        if is_refused or _OF_THE_CONTAINER.fullmatch(setting):
            project.note("left out", f"{name}: its setting {setting}")
        else:
            kept[setting] = value
    if kept.get("wal_level") == "logical":
        text = f"{name}: its login may not replicate. If it has to, give it '{roles.KEEP}: true'"
        project.note("to-do", f"{text} and convert again")
    return kept


def _add_databases(server: Server, wanted: list[str], script: str) -> None:
    """Those whose names cannot be declared are created by the script."""
    wanted = list(dict.fromkeys(STAND_IN if name == SUPERUSER else name for name in wanted))
    server.options["databases"] = list(filter(is_name, wanted)) or ["app"]
    lines = [f'create database "{name}";\n' for name in wanted if not is_name(name)]
    if script and not is_name(wanted[0]):
        lines.append(init_scripts.connection(wanted[0], next(iter(server.logins))))
    server.script = "".join(lines) + script


def _databases_in_urls(project: Project, server: Server) -> list[str]:
    hosts = "|".join(map(re.escape, server.hosts))
    url = rf"(?:postgres|pg|psql|postgis)[\w+]*://(?:[^\s/]*@)?(?:{hosts})(?::[0-9]+)?/([\w-]+)"
    values = [value for service in project.services.values() for value in service["environment"].values()]
    return re.findall(url, "\n".join(values))


def _note_losses(project: Project, name: str) -> None:
    service = project.services[name]
    for mount in service.get("volumes", {}).values():
        if not mount.target.startswith(("/var/lib/postgresql", "/bitnami", init_scripts.FOLDER)):
            project.note("left out", f"{name}: its mount at {mount.target}")
    if service["environment"].get("POSTGRES_INITDB_ARGS"):
        project.note("left out", f"{name}: POSTGRES_INITDB_ARGS. Its entry has 'locale'")
    if images.build_of(project, name) or images.program(project, name) not in roles.POSTGRESQL:
        project.note(
            "to-do", f"{name}: if its image adds extensions to PostgreSQL, list them in 'extensions'"
        )
    remedy = f"give it '{roles.KEEP}: true' and convert again"
    project.note("to-do", f"if you need a superuser or the very image of {name}, {remedy}")


def note_older_client(project: Project, name: str) -> None:
    """For a container with the programs of PostgreSQL, but not its server, as a job for backups has."""
    version = re.search(r"(?:^|/)postgres:([0-9]+)", images.origin(project, name))
    if version and int(version[1]) < _VERSION and not roles.data_folder(project, name):
        text = f"{name}: its pg_dump {version[1]} would refuse the cluster's PostgreSQL"
        project.note("to-do", f"{text}. If it uses that program, give it the image postgres:{_VERSION}")


def _settings(project: Project, name: str) -> dict[str, str]:
    """The variables of the image of PostgreSQL.  Each may also come from a secret's file."""
    own: dict[str, str] = dict(project.services[name]["environment"])
    grants = project.grants(name)
    for key, path in list(own.items()):
        if key.endswith("_FILE") and path in grants:
            own[key.removesuffix("_FILE")] = project.granted_text(grants[path]).strip()
    return own


def _redis(project: Project, name: str, server_id: str) -> Server:
    service = project.services[name]
    server = Server(server_id, "redis", names.host_names(project, name))
    environment = service["environment"]
    server.passwords = {environment.get("REDIS_PASSWORD", ""), environment.get("VALKEY_PASSWORD", "")}
    arguments = dict(re.findall(r"--([a-z-]+) ['\"]?([^\s'\"]*)", " ".join(service.get("command", ()))))
    for option, value in arguments.items():
        if option == "requirepass":
            server.passwords.add(environment.get(value.strip("${}"), "") if value.startswith("$") else value)
        elif option in _REDIS_KEYS:
            server.options[_REDIS_KEYS[option]] = value
        elif (option, value) == ("appendfsync", "always"):
            # A queue has that anyway.
            if arguments.get("maxmemory-policy", Redis.eviction) != Redis.eviction:
                server.options["settings"] = {option: value}
        elif option == "port" and value != "6379":
            project.note("to-do", f"{name} has the port 6379, not {value}. Change that in its clients")
        elif option not in (*_REDIS_IDLE, "port"):
            project.note("left out", f"{name}: --{option}. Its entry has 'settings'")
    server.passwords.discard("")

    for mount in service.get("volumes", {}).values():
        if mount.kind == "bind" and mount.target != "/data":
            project.note("left out", f"{name}: {mount.source}. Its entry has 'settings'")
    memory = server.options.get("memory", Redis.memory)
    image = images.origin(project, name)
    project.note("replaced", f"{name}: {image} by a Redis with replicas, for {memory} of data")
    return server

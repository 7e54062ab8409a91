"""What `postgresql.restore --into` copies where, and whether that fits."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ...node.shared.messages import COPY_RESERVE
from ..errors import Problem, named, shown
from ..look import Question
from ..releases.secrets import main_database
from ..report import listed
from ..result import Result
from ..spec.database import SUPERUSER, Database, is_name
from ..spec.relations import needed_by
from ..spec.service import Service
from .status import script_about

_MIB = 1 << 20


@dataclass(frozen=True)
class Place:
    """One database of a server.  An empty name: the user has yet to choose among several."""

    server: Database
    name: str

    def __str__(self) -> str:
        return f"{self.server.id}/{self.name}"


@dataclass(frozen=True, kw_only=True)
class Content:
    """The role that owns a database, and its size in bytes."""

    owner: str
    size: int


@dataclass(frozen=True, kw_only=True)
class DatabaseCopy:
    """A database that was loaded from the backups.

    source    the original, as ID/NAME
    server    the id of the server that has the copy, under that `name`
    owner     the role that owns all of it
    time      the last commit that it has, or else the end of its backup, in ISO 8601
    size      its bytes
    replaced  whether it has taken the place of another database
    """

    source: str
    server: str
    name: str
    owner: str
    time: str
    size: int
    replaced: bool


def question(server: Database) -> Question[dict[str, Content]]:
    """The databases of a server, by their names."""
    return Question(script_about(server, "postgresql/admin.sh", action="databases"), _databases)


def _databases(done: Result) -> dict[str, Content]:
    return {name: Content(**content) for name, content in json.loads(done.out)["result"].items()}


def place(server: Database, name: str) -> Place:
    """The database of that name; without a name, the only one that the server declares."""
    if not name and len(server.databases) == 1:
        return Place(server, server.databases[0])
    return Place(server, name)


def name_problems(source: Place, destination: Place) -> list[Problem]:
    """The problems that need no node."""
    problems = []
    for field, end in (("", source), ("into", destination)):
        if not end.name:
            known = f" (it has {listed(end.server.databases)})" if end.server.databases else ""
            text = f"name one database of {end.server.id}, as in {end.server.id}/NAME{known}"
            problems.append(Problem("", field, text))
    if destination.name and destination == source:
        text = (
            f"{named('into')} names {source} itself. Choose another name, or leave {named('into')} out to"
            " rewind the whole server"
        )
        problems.append(Problem("", "into", text))
    return problems


def new_name_problems(destination: Place, existing: Mapping[str, Content]) -> list[Problem]:
    """An application may have chosen any name for an existing database."""
    name = destination.name
    is_ours = name.startswith("sirikata_") and name.endswith("_copy")
    if (is_name(name) or name in existing) and name != SUPERUSER and not is_ours:
        return []
    expected = "a name of lower-case letters, digits, _ and -, which the server does not use itself"
    return [Problem("", "into", f"{named('into')} expects {expected}, got {shown(name)}")]


def owner(source: Place, destination: Place, existing: Mapping[str, Content]) -> str:
    """The role that is to own the copy.  `existing`: the databases of the destination's server."""
    server = destination.server
    if destination.name in server.databases:
        return destination.name
    if destination.name in existing:
        return existing[destination.name].owner
    if server == source.server and source.name in existing:
        return existing[source.name].owner
    if server == source.server and source.name in server.databases:
        return source.name
    return next(iter((*server.container_roles, *server.logins)), SUPERUSER)


def clients(services: Sequence[Service], source: Place, destination: Place) -> list[str]:
    """The services that are known to use the destination, and never one that may use the source."""
    server = destination.server
    ids: set[str] = set()
    if server != source.server and len(server.databases) <= 1:
        ids.update(needed_by(server.id, services))
    names = {str(destination)}
    if destination.name == main_database(server):
        names.add(server.id)
    ids.update(service.id for service in services if service.database in names)
    ids.update([service.id for service in services if service.extends in ids and not service.database])
    return sorted(ids)


def room_problems(free: Mapping[str, int], primary: str, *, copy: int, scratch: int) -> list[Problem]:
    """The nodes that lack the bytes for the `copy`; the primary's also holds the `scratch` server."""
    problems = []
    for node, room in free.items():
        needed = copy + COPY_RESERVE + (scratch if node == primary else 0)
        if room < needed:
            text = (
                f"the copy needs {needed // _MIB} MiB in /var/lib/postgresql, and {room // _MIB} MiB are"
                " free. Make room first"
            )
            problems.append(Problem(node, "", text))
    return problems

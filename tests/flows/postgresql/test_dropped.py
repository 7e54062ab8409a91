"""A listed database that was dropped by hand comes back empty only if the user says `delete_data`."""

import re
from dataclasses import dataclass, field, replace
from types import SimpleNamespace

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.postgresql.status import Sight
from fabfile.core.spec.database import Database
from fabfile.flows.facts import postgresql
from fabfile.flows.postgresql import add, commands, copies, dropped, edits, phase, views
from fabfile.flows.session import Session
from tests.flows import test_file
from tests.flows.test_file import Project

project = test_file.project

REAL_GATHER = edits.gather
APP = {"command": "/bin/true", "source": "one", "migrate": "schema"}
SERVICES = {
    "db": {"postgresql": {"databases": ["shop", "blog"]}},
    "shop": APP | {"database": "db/shop"},
    "blog": APP | {"database": "db/blog"},
}


@dataclass
class Server:
    """What the primary has."""

    databases: set[str]
    roles: set[str] = field(default_factory=set)

    def run(self, *_: object, stdin: bytes) -> None:
        self.roles |= set(re.findall(r'create role "(\w+)"', stdin.decode()))
        self.databases |= set(re.findall(r'create database "(\w+)"', stdin.decode()))

    def look(self, *_: object) -> dict[str, Sight]:
        return {"node0": Sight(copy="complete", server=vars(self))}


@pytest.fixture
def server(project: Project, monkeypatch: pytest.MonkeyPatch) -> Server:
    """It has lost the database `shop`, and all roles."""
    project.write({"services": SERVICES})
    project.up()
    project.cluster.migrations.clear()
    primary = Server({"blog"})

    def gather(session: Session) -> phase.Facts:
        gone = dropped.names(session, session.spec.databases[0])
        return phase.Facts(databases={"db": phase.DatabaseFacts(dropped=gone)})

    view = SimpleNamespace(state="running", primary="node0", restart=())
    monkeypatch.setattr(postgresql, "view", lambda *_: view)
    monkeypatch.setattr(postgresql, "look", primary.look)
    monkeypatch.setattr(postgresql, "run", primary.run)
    monkeypatch.setattr(views, "primary", lambda session, database: session.running()[0])
    monkeypatch.setattr(phase, "gather", gather)
    monkeypatch.setattr(edits, "gather", REAL_GATHER)
    return primary


def test_repairs_create_roles_and_new_databases_but_only_name_a_dropped_one(
    project: Project, server: Server
) -> None:
    session = project.cluster.session
    database = replace(session.spec.databases[0], databases=("shop", "blog", "wiki"))
    add.declare(session, database, None)
    dropped.note_uncreated(session, database, ["wiki"])
    copies.create_absent(session, database)
    assert server.databases == {"blog", "wiki"}
    assert "shop" in server.roles

    [shortfall] = phase.shortfalls(session.spec, phase.gather(session))
    assert "db has lost these databases: shop." in shortfall
    server.databases.remove("wiki")
    assert dropped.names(session, database) == ["shop", "wiki"]


def test_a_file_needs_consent_and_then_migrates_the_new_database(project: Project, server: Server) -> None:
    with pytest.raises(UsageError, match=r"dropped databases again, empty: shop.*add delete_data"):
        project.up(yes=True)
    assert server.databases == {"blog"}

    project.up(delete_data=True)
    assert server.databases == {"blog", "shop"}
    assert project.cluster.migrations == [("shop", "schema")]


def test_the_command_needs_consent_too(project: Project, server: Server) -> None:
    with pytest.raises(UsageError, match="it has lost these databases: shop"):
        commands.add(project.cluster.session, Database(id="db", address="auto"))
    assert server.databases == {"blog"}

    commands.add(project.cluster.session, Database(id="db", address="auto"), delete_data=True)
    assert server.databases == {"blog", "shop"}

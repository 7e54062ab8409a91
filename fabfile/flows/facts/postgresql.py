"""What the nodes say of the cluster's databases, and the secrets of these."""

import json
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

from ...core.errors import ClusterError
from ...core.files.contents import Files
from ...core.postgresql import files, repository, status
from ...core.postgresql.repository import Repository
from ...core.postgresql.status import DatabaseView, Sight
from ...core.spec.database import Database
from ...core.spec.node import Node
from ..session import Session
from . import places, subnets

A_DAY = 86400  # seconds


def secret(database: Database) -> str:
    """The name of the file with the passwords of a database."""
    return f"postgresql-{database.id}.json"


def passwords(session: Session, database: Database) -> dict[str, str]:
    """Its passwords, by role; none before it was added."""
    found: dict[str, str] = json.loads(session.store.secret(secret(database)) or b"{}")
    return found


def files_on(session: Session, database: Database, wal: int) -> Files:
    """The files that a node should have, which may keep that many MiB of WAL."""
    password = passwords(session, database).get(files.REPLICATOR, "")
    access = places.access(session, database.backup, database.id)
    return {
        **files.files(database, session.members(), subnets.known(session), password),
        **repository.files(database, access, session.spec.id, wal, session.spec.backup.days),
    }


def run(
    session: Session,
    database: Database,
    node: Node,
    *names: str,
    stdin: bytes = b"",
    values: Mapping[str, str | int] | None = None,
) -> str:
    """Run scripts about a server on a node, one after the other, with those variables.

    A name without a folder is in templates/postgresql/.  They may take as long as a large database needs.
    """
    files = (
        "sh/erase.sh",
        "sh/folder.sh",
        "sh/replace.sh",
        "postgresql/server.sh",
        *(name if "/" in name else f"postgresql/{name}" for name in names),
    )
    script = status.script_about(database, *files, **(values or {}))
    return session.remote.sudo(node, script, stdin=stdin, timeout=A_DAY).out


def look(session: Session, database: Database, nodes: Sequence[Node]) -> dict[str, Sight | ClusterError]:
    """What each running node says of its copy, or why it says nothing."""
    running = [node for node in nodes if node.running]
    return session.ask(running, lambda node: status.question(database, node))


def backups(session: Session, database: Database, nodes: Sequence[Node]) -> dict[str, Repository]:
    """What each node finds in the repository of a database.  Raises ClusterError."""
    question = repository.question(
        status.script_about(database, "postgresql/server.sh", "postgresql/backups.sh")
    )
    return answered(session.ask(nodes, question))


def answered[T](answers: Mapping[str, T | ClusterError]) -> dict[str, T]:
    """The answers.  Raises the first error among them."""
    for each in answers.values():
        if isinstance(each, ClusterError):
            raise each
    return {name: each for name, each in answers.items() if not isinstance(each, ClusterError)}


def view(session: Session, database: Database, etcd_members: Collection[str] | None = None) -> DatabaseView:
    """The state of a database.  `etcd_members`: those that take writes; None: those whose unit runs."""
    nodes = session.members()
    answers = look(session, database, nodes)
    if etcd_members is not None:
        for name, answer in answers.items():
            if isinstance(answer, Sight):
                answers[name] = replace(answer, etcd=name in etcd_members)
    return status.view(session.spec.name, database, [node.name for node in nodes], answers)


def login_problem(session: Session, database: Database, nodes: Sequence[Node]) -> str:
    """Why the servers on those nodes could not follow a new primary, and the remedy; empty if they could."""
    return status.login_problem(f"{session.spec.name} {database.id}", look(session, database, nodes))

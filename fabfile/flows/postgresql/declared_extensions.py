"""Create the extensions that a database declares.  Most need the superuser, which a migration is not."""

from collections.abc import Sequence
from dataclasses import replace

from ...core.errors import Problem, UsageError, named
from ...core.postgresql import extensions
from ...core.report import listed
from ...core.spec.database import Database
from ..facts import pacemaker, postgresql
from ..session import Session
from . import dropped, views


def require_available(session: Session, database: Database) -> None:
    """Raise UsageError with each extension whose package a node lacks.  It needs PostgreSQL's packages."""
    answers = _look(session, database)
    problems = []
    for name in database.extensions:
        if nodes := [node for node, answer in answers.items() if name in answer.unavailable]:
            text = (
                f"{named('extension')} {name} is not installed on {listed(nodes)}. Check the name, or add its"
                f" package, which starts with postgresql-{database.version}-, to the cluster's packages"
            )
            problems.append(Problem(database.id, "extension", text))
    if problems:
        raise UsageError(problems)


def absent(session: Session, database: Database) -> Sequence[str]:
    """Those that remain to be created; none while the database takes no writes."""
    view = postgresql.view(session, database)
    answer = _look(session, database).get(view.primary)
    return answer.absent if answer and view.state == "running" else ()


def create(session: Session, database: Database) -> None:
    """Create those that are absent.  Raises ClusterError."""
    if not absent(session, database):
        return
    gone = dropped.names(session, database)
    present = tuple(name for name in database.databases if name not in gone)
    statements = extensions.statements(replace(database, databases=present)).encode()
    with session.report.step(f"create the extensions of {database.id}"):
        postgresql.run(session, database, views.primary(session, database), "sql.sh", stdin=statements)


def _look(session: Session, database: Database) -> dict[str, extensions.Declared]:
    if not database.extensions:
        return {}
    return session.patient().answers(pacemaker.responsive(session), extensions.declared_question(database))

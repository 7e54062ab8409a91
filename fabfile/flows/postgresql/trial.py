"""Let PostgreSQL on each node try the settings of a database, before they are saved."""

from ...core.errors import Problem, UsageError
from ...core.postgresql import settings
from ...core.report import listed
from ...core.spec.database import Database
from ...core.spec.node import Node
from ..facts import backups, patroni
from ..session import Session


def require_valid(session: Session, database: Database) -> None:
    """Raise UsageError with each setting that would keep a server from starting.  It needs the packages."""
    given = settings.given(database)
    includes = settings.includes(database)
    if not (given or includes):
        return
    values = {name: value for name, value in settings.parameters(database).items() if name in given}
    answering = patroni.servers(session, database)
    nodes = [node for node in session.running() if node.name in answering]

    def attempt(node: Node) -> dict[str, str]:
        return dict(
            backups.administer(session, database, node, "try-settings", settings=values, base=includes)
        )

    with session.report.step(f"try the settings of {database.id}"):
        answers = session.remote.fan_out(nodes, "try the settings", attempt)

    problems = []
    for name in (*values, ""):
        rejecting = [node for node, reasons in answers.items() if name in reasons]
        if not rejecting:
            continue
        reason = answers[rejecting[0]][name]
        if len(rejecting) < len(nodes):
            reason += f" (on {listed(rejecting)})"
        if name:
            problems.append(given[name].problem(database.id, reason))
        else:
            problems.append(
                Problem(database.id, "setting", f"PostgreSQL does not start with these settings: {reason}")
            )
    if problems:
        raise UsageError(problems)

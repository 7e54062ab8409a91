"""Run the scripts of a conversion on nodes, and wait for their servers."""

from collections.abc import Collection

from ....core.errors import ClusterError
from ....core.postgresql.status import DatabaseView
from ....core.spec.database import Database
from ....core.spec.node import Node
from ...facts import postgresql as facts
from ...session import Session

SCRIPTS = "upgrades/postgresql_agent"  # in templates/
_TIMEOUT = 120  # seconds for an election, or for a standby that is not being cloned


def nodes_named(session: Session, names: Collection[str]) -> list[Node]:
    return [node for node in session.running() if node.name in names]


def run_on(session: Session, database: Database, names: Collection[str], script: str) -> dict[str, str]:
    def run(node: Node) -> str:
        return facts.run(session, database, node, script)

    return session.remote.fan_out(nodes_named(session, names), f"convert {database.id}", run)


def await_primary(session: Session, database: Database) -> DatabaseView:
    def has_primary() -> bool:
        return bool(facts.view(session, database).primary)

    if not session.wait_until(has_primary, timeout=_TIMEOUT, poll=1, longest=3):
        raise no_primary(session, database)
    return facts.view(session, database)


def no_primary(session: Session, database: Database) -> ClusterError:
    name = session.spec.name
    return ClusterError(
        f"{database.id} has no primary, so it cannot be converted. To bring nodes back: fab up {name}. If"
        f" they are lost for good, choose a server: fab postgresql.promote {name} {database.id} INDEX"
    )


def await_streaming(session: Session, database: Database, name: str) -> None:
    """Wait for a standby, as long as its base backup takes.  Raises ClusterError."""

    def state() -> str:
        view = facts.view(session, database)
        states = {copy.node: copy.state for copy in view.copies}
        return states[name] if view.primary else ""

    while not session.wait_until(lambda: state() == "streaming", timeout=_TIMEOUT, poll=1, longest=3):
        if state() not in ("copying", "catchup"):
            names = f"{session.spec.name} {database.id}"
            raise ClusterError(
                f"the standby of {database.id} on {name} does not stream. To see why: fab postgresql.status"
                f" {names}; to continue: fab postgresql.convert {names}"
            )
        session.report.note(f"{name} is still cloning {database.id}")

"""What must hold before a command changes a database: nothing holds it in place, and Patroni runs it.

A command converts a database only after its own checks, so that a refusal interrupts no client.  That is why
this module, and no other in its folder, imports from flows/upgrades/.
"""

from functools import partial

from ...core.spec.database import Database
from ...effects import changes
from ..pacemaker import quorum, settling
from ..session import Session
from ..upgrades.postgresql_agent import state, steps


def prepare_change(session: Session, database: Database) -> None:
    """Both require_free() and ensure_patroni()."""
    require_free(session, database)
    ensure_patroni(session, database)


def require_free(session: Session, database: Database) -> None:
    """Raise ClusterError if something keeps Pacemaker from starting or stopping a database."""
    status = quorum.require(session)
    # An interrupted conversion has left it in maintenance, and ensure_patroni() ends that.
    if not state.is_handing_over(session, database):
        settling.require_free(session, status, [database.id])


def ensure_patroni(session: Session, database: Database, primary: str = "") -> None:
    """Convert the servers that Patroni does not run yet.  A dry run only lists that.

    `primary`: the user's choice for a database that has none.
    """
    if not state.is_complete(session, database):
        changes.do(partial(steps.convert, session, database, primary), steps.step(database))

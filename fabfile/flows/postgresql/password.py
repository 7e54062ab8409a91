"""Replace the password with which standbys log in to the primary."""

import json

from ...core.postgresql.files import REPLICATOR, verifier
from ...core.preview import Step
from ...effects import changes, keys
from ...effects.store import log
from ..facts import postgresql as facts
from ..session import Session
from . import copies, guard, views


def rotate(session: Session, database_id: str) -> None:
    """Give the role and every node that answers a new password; `up` gives it to the others.

    Standbys stay connected.  May be interrupted and repeated.
    """
    database = views.find(session, database_id)
    guard.prepare_change(session, database)
    primary = views.primary(session, database)
    changes.begin(Step(database_id, "replace its replication password on all nodes"))

    password = keys.password()
    log.conceal([password])
    passwords = facts.passwords(session, database) | {REPLICATOR: password}
    # The commit cannot wait for standbys, since a wrong password may have locked them out.
    sql = "set synchronous_commit = local;\n"
    sql += f"alter role {REPLICATOR} password '{verifier(password, keys.salt())}';\n"
    facts.run(session, database, primary, "sql.sh", stdin=sql.encode())
    session.store.save_secret(facts.secret(database), json.dumps(passwords).encode())
    copies.ensure(session, database)

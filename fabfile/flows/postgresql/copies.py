"""The copies of a database: each node gets what it needs, the first one is filled, the others follow."""

import json
from collections.abc import Sequence
from datetime import datetime
from functools import partial

from ...core.errors import ClusterError, Problem, UsageError
from ...core.pacemaker.addresses import resource_id
from ...core.postgresql import files, resources
from ...core.postgresql.status import DatabaseView, Sight, missing
from ...core.report import listed
from ...core.spec.database import Database, majority
from ...core.spec.node import Node
from ...effects import keys
from ...effects.providers import is_local
from ...effects.store import log
from ...effects.waiting import wait_until
from ..facts import pacemaker
from ..facts import postgresql as facts
from ..pacemaker import configuration
from ..services import addresses
from ..session import Session

# Seconds for the copies of an empty database; a large one takes longer, and nobody has to wait for it.
_COPIED = 180
# Seconds for an election after all copies are there.
_ELECTED = 120


def reconcile_databases(session: Session) -> list[str]:
    """Give every node its copies of the cluster's databases, and start them.  Returns the changes.

    A database without data is not created anew: that is a warning.
    """
    return [change for database in session.spec.databases for change in ensure(session, database)]


def ensure(
    session: Session, database: Database, *, create: bool = False, moment: datetime | None = None
) -> list[str]:
    """Give every running node its copy of a database, and start it.  Returns the changes.

    If there are no data, they come from the backups, in the state of that `moment`, or the last one.
    `create`: also if there are no backups.  May be interrupted and repeated.  A copy that takes long
    continues by itself.
    """
    nodes = session.running()
    present = resources.present(pacemaker.cib(session, nodes), database.id)
    there = [] if present or create else _complete(session, database, nodes)
    if not (present or create or len(there) >= majority(len(nodes)) or (database.backup and not there)):
        name = session.spec.name
        session.report.warn(
            f"the machines of {name} have no data of the database {database.id}. To create it anew, empty:"
            f" fab postgresql.add {name} {database.id}; to forget it: fab postgresql.remove {name}"
            f" {database.id}"
        )
        return []
    changed = _set_up(session, database, nodes)
    if not present:
        _fill(session, database, nodes, moment)
    if changed or not present:
        _follow(session, database, nodes)
    if not present:
        put = partial(resources.put, database=database, agent=addresses.agent(session))
        configuration.change(session, put, seconds=0)
        changed.append(f"started the database {database.id}")
    if changed:
        wait(session, database)
    return changed


def s3_key(session: Session, database: Database, *, anew: bool = True) -> tuple[str, str] | None:
    """The access key of S3 for nodes that have no role on EC2.  Raises UsageError.

    It is that of the environment; unless `anew`, the one that was stored.
    """
    if not database.backup.startswith("s3://") or session.spec.provider == "ec2":
        return None
    if not anew and (stored := session.store.secret(facts.key_of(database))):
        found: tuple[str, str] | None = tuple(json.loads(stored))
    else:
        found = keys.of_s3()
    if found is None:
        text = f"{database.backup} needs an access key: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"
        raise UsageError(Problem(database.id, "to", text))
    log.conceal(found[1:])
    return found


def _set_up(session: Session, database: Database, nodes: Sequence[Node]) -> list[str]:
    """Install and configure the server where something is missing."""
    if database.backup.startswith("/") and is_local(session.provider):
        session.provider.share(database.backup)
    sights = facts.look(session, database, nodes)
    wanted = {node.name: facts.files_on(session, database, node) for node in nodes}

    def prepare(node: Node) -> None:
        sight = sights[node.name]
        if not (isinstance(sight, Sight) and sight.packages):
            session.report.node(node.name, "installing PostgreSQL")
            facts.run(session, database, node, "install.sh")
        facts.run(session, database, node, "set-up.sh", stdin=files.packed(wanted[node.name]))

    found = [(node, sights[node.name], wanted[node.name]) for node in nodes]
    lacking = [node for node, sight, known in found if not isinstance(sight, Sight) or missing(sight, known)]
    if lacking:
        with session.report.step(f"prepare the copies of {database.id}"):
            session.remote.fan_out(lacking, "prepare PostgreSQL", prepare)
    return [f"prepared the copy of {database.id} on {node.name}" for node in lacking]


def _follow(session: Session, database: Database, nodes: Sequence[Node]) -> None:
    session.remote.fan_out(
        nodes, "start the copies", lambda node: facts.run(session, database, node, "follow.sh") and None
    )


def statements(session: Session, database: Database) -> bytes:
    """The SQL for its roles and databases."""
    passwords = facts.passwords(session, database)
    verifiers = {role: files.verifier(password, keys.salt()) for role, password in passwords.items()}
    return files.statements(database, verifiers).encode()


def _complete(session: Session, database: Database, nodes: Sequence[Node]) -> list[str]:
    sights = facts.look(session.clear_cache(), database, nodes)
    return [name for name, each in sights.items() if isinstance(each, Sight) and each.copy == "complete"]


def _fill(session: Session, database: Database, nodes: Sequence[Node], moment: datetime | None) -> None:
    """Create the roles and databases in a first copy, or restore it, and copy it to the others.

    Nothing is left to do if a majority has copies: together they have everything.
    """

    def copied() -> bool:
        done = _complete(session, database, nodes)
        session.report.node(database.id, f"{len(done)} of {len(nodes)} copies are complete")
        return len(done) == len(nodes)

    there = _complete(session, database, nodes)
    if len(there) >= majority(len(nodes)):
        return
    first = next((node for node in nodes if node.name in there), nodes[0])
    if database.backup and not there:
        with session.report.step(f"restore {database.id} on {first.name}"):
            origin = facts.origin(session, database, first, moment)
            facts.run(session, database, first, "restore.sh", values=origin)
    with session.report.step(f"create {database.id} on {first.name}, and copy it"):
        facts.run(session, database, first, "fill.sh", stdin=statements(session, database))
        _follow(session, database, [node for node in nodes if node != first])
        if not wait_until(copied, timeout=facts.A_DAY if database.backup else _COPIED, poll=0.5, longest=5):
            done = listed(_complete(session, database, nodes)) or "none"
            raise ClusterError(
                f"only {done} of {len(nodes)} nodes have a copy of {database.id}. The log of each says why:"
                f" journalctl -u sirikata-postgresql@{database.id}"
            )
        facts.run(session, database, first, "filled.sh")


def wait(session: Session, database: Database) -> DatabaseView:
    """Wait until the database runs and all its copies are current.

    A copy that takes longer is a note.  Raises ClusterError if there is no primary.
    """
    looks: list[DatabaseView] = []

    def ready() -> bool:
        looks.append(facts.view(session.clear_cache(), database))
        states = ", ".join(f"{each.node} {each.state}" for each in looks[-1].copies)
        session.report.node(database.id, states)
        return looks[-1].complete

    with session.report.step(f"wait until {database.id} runs with all copies"):
        wait_until(ready, timeout=_ELECTED, poll=0.5)
        # The address comes last.
        configuration.until(session, running=[resource_id(database.address)])
    found = looks[-1]
    if not found.primary:
        name = session.spec.name
        raise ClusterError(
            f"{database.id} has no primary. Failures are in: fab cluster.status {name}; the copies: fab"
            f" postgresql.status {name} {database.id}. If most copies are lost for good, choose one of"
            f" the others: fab postgresql.promote {name} {database.id} INDEX"
        )
    if behind := [each.node for each in found.copies if not each.current]:
        session.report.note(f"{listed(behind)}: the copy of {database.id} is not current yet")
    return found

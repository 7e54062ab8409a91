"""What the nodes say of etcd and Patroni, what they should have, and requests to both."""

import json
from collections.abc import Sequence
from typing import Any

from ...core.errors import ClusterError
from ...core.files.contents import Files
from ...core.look import Question
from ...core.postgresql import etcd, patroni, resources
from ...core.postgresql.files import REPLICATOR
from ...core.spec.database import Database
from ...core.spec.node import Node
from ...core.upgrades import postgresql_agent
from ...node.shared.contract import LAUNCH
from ..session import Session
from . import authorities, pacemaker, postgresql

_NODE_SECRET = "patroni-"
_TIMEOUT = 900  # seconds; each request has a shorter limit on the node


def etcd_states(session: Session) -> dict[str, etcd.State]:
    """The state of etcd on the nodes that answer."""
    return _await_answers(session, etcd.question())


def servers(session: Session, database: Database) -> dict[str, patroni.Server]:
    """What the nodes that answer have of a database."""
    return _await_answers(session, patroni.question(database))


def _await_answers[T](session: Session, question: Question[T]) -> dict[str, T]:
    """The answers of all nodes that are not frozen.

    A node without etcd or a server answers at once, which must not make the others count as late.
    So Pacemaker's status tells which nodes respond, and these are asked as a batch, which waits for each.
    """
    return session.patient().answers(pacemaker.responsive(session), question)


def silent(session: Session) -> list[str]:
    """The nodes whose machines exist but do not answer.  They may return with their data."""
    states = etcd_states(session)
    return [node.name for node in session.members() if not node.gone and node.name not in states]


def election(session: Session, database: Database) -> patroni.Election:
    """What etcd says of a database; nothing, if it has no majority."""
    return patroni.election(etcd.agreed(etcd_states(session)).keys or {}, database.id)


def running(session: Session) -> list[Database]:
    """The databases whose Patroni is supposed to run."""
    if not session.spec.databases:
        return []
    cib = pacemaker.cib(session, session.running())
    present = [database for database in session.spec.databases if resources.present(cib, database.id)]
    return [database for database in present if not postgresql_agent.has_former_agent(cib, database.id)]


def manages(session: Session, database: Database) -> bool:
    """Whether a database is Patroni's, running or not.  flows/upgrades/postgresql_agent/ has the others."""
    cib = pacemaker.cib(session, session.running())
    return not postgresql_agent.is_unconverted(cib, database.id, servers(session, database).values())


def request(session: Session, node: str, action: str, **arguments: object) -> Any:
    """Call a function of node.postgresql.patroni.admin on that node.  Raises NodeError."""
    [target] = [member for member in session.running() if member.name == node]
    command = f"{LAUNCH} patroni.admin {action}"
    done = session.remote.sudo(target, command, stdin=json.dumps(arguments).encode(), timeout=_TIMEOUT)
    return json.loads(done.out)


def etcd_member(session: Session) -> str:
    """A node whose etcd is part of a majority.  Raises ClusterError."""
    for name, state in etcd_states(session).items():
        if state.healthy:
            return name
    name = session.spec.name
    raise ClusterError(
        f"etcd has no majority, so the databases of {name} cannot elect a primary. To start its members: fab"
        f" up {name}. If that does not help, see on each node: journalctl -u sirikata-etcd"
    )


def config(session: Session, database: Database) -> dict[str, Any]:
    """The dynamic configuration that a database should have."""
    cib = pacemaker.cib(session, session.running())
    last_primary = "".join(election(session, database).candidates[:1])
    return patroni.config(database, paused=resources.paused(cib, database.id, last_primary))


def configure(session: Session, database: Database, leader: str = "") -> None:
    """Store that configuration.  `leader`: the node that may be elected if etcd knows no last primary."""
    arguments = {"config": config(session, database), "leader": leader or patroni.NOBODY}
    request(session, etcd_member(session), "configure", database=database.id, **arguments)


def etcd_files(session: Session, node: str) -> Files:
    """The files of etcd that a node should have."""
    authority = authorities.trusted(session, "postgresql").decode()
    return etcd.files(node, session.spec.node_names, authority, _node_certificate(session, node))


def files(session: Session, database: Database, node: Node) -> Files:
    """All files of a database that a node should have."""
    names = session.spec.node_names
    secrets = patroni.Credentials(
        password=postgresql.passwords(session, database).get(REPLICATOR, ""),
        authority=authorities.trusted(session, "postgresql").decode(),
        node=_node_certificate(session, node.name),
        server=_certificate(session, server_secret(database), [database.endpoint[0], *names], client=False),
    )
    held = node.name in resources.held_nodes(pacemaker.cib(session, session.running()))
    wal = servers(session, database).get(node.name, patroni.Server()).wal_limit
    return {
        **postgresql.files_on(session, database, wal),
        **patroni.files(database, node, names, secrets, held=held, wal=wal),
    }


def server_secret(database: Database) -> str:
    """The name of the file with the certificate of a database's servers."""
    return f"postgresql-{database.id}-server.pem"


def forget_node_certificates(session: Session) -> None:
    """Have new ones issued.  At a reload, Patroni reads its authorities only if its certificate is new."""
    for name in session.store.secret_names(_NODE_SECRET):
        session.store.forget_secret(_NODE_SECRET + name)


def _node_certificate(session: Session, node: str) -> str:
    return _certificate(session, f"{_NODE_SECRET}{node}.pem", [node, "localhost"], client=True)


def _certificate(session: Session, secret: str, hosts: Sequence[str], *, client: bool) -> str:
    issuer = authorities.authority(session, "postgresql")
    return authorities.certificate(session, issuer, secret, hosts, client=client)

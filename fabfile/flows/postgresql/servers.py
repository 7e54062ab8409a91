"""Prepare the nodes for a database: its packages, its ports, its files."""

from collections.abc import Mapping, Sequence
from functools import partial

from ...core.errors import ClusterError, Problem, UsageError, named
from ...core.files import answers
from ...core.files.contents import packed
from ...core.look import Question
from ...core.postgresql import etcd, patroni, status
from ...core.report import listed
from ...core.services import suspension
from ...core.spec.database import VERSIONS, Database
from ...core.spec.node import Node
from ...core.templates import script
from ...node.shared.contract import LAUNCH
from ..facts import patroni as facts
from ..facts import postgresql, subnets
from ..pacemaker import configuration
from ..replicas import places
from ..session import Session

# MiB for the packages, etcd, an empty database and the WAL of two checkpoints.
_LEAST_FREE = 2048
_VERSION = Question(
    "sed -n 's/^VERSION_CODENAME=//p' /etc/os-release", lambda done: VERSIONS.get(done.out.strip(), 0)
)


def version(session: Session) -> int:
    """The version of PostgreSQL in the nodes' release of Debian.  Raises UsageError."""
    versions = set(postgresql.answered(session.ask(session.running(), _VERSION)).values())
    if len(versions) != 1 or 0 in versions:
        raise UsageError(f"PostgreSQL needs one Debian release on all nodes, {' or '.join(VERSIONS)}")
    return versions.pop()


def require_room(session: Session, database: Database) -> None:
    """Raise UsageError if something else on a node has the folders or the ports of a database."""
    problems = []
    servers = facts.servers(session, database)
    if foreign := [name for name, server in servers.items() if server.occupied and not server.port]:
        text = f"another PostgreSQL server is named {database.version}/{database.id} on {listed(foreign)}"
        problems.append(Problem(database.id, "id", f"{text}: remove it, or choose another id"))
    for name, server in servers.items():
        if server.disk and not server.port and server.free < _LEAST_FREE:
            text = f"{name} has {server.free} MiB free for it, and needs {_LEAST_FREE}: free some space there"
            problems.append(Problem(database.id, "", text))
    if database.port in etcd.PORTS:
        text = f"{named('port')} {database.port} belongs to etcd: choose another port"
        problems.append(Problem(database.id, "port", text))
    new_ports = _new_ports(session, database)
    for port, purpose in patroni.ports(database).items():
        if busy := [name for name, ports in new_ports.items() if port in ports & servers[name].listening]:
            remedy = (
                "stop the program that uses it" if purpose == "etcd" else f"choose another {named('port')}"
            )
            text = f"port {port}, which {purpose} needs, is in use on {listed(busy)}: {remedy}"
            problems.append(Problem(database.id, "port", text))
    if problems:
        raise UsageError(problems)


def require_open_ports(session: Session, database: Database) -> None:
    """Raise ClusterError if a firewall blocks a port that a node is about to use."""
    new_ports = _new_ports(session, database)
    targets = [f"{name}:{port}" for name, ports in new_ports.items() for port in sorted(ports)]
    if not targets:
        return
    nodes = [node for node in session.running() if node.name in new_ports]

    def listen(ports: Mapping[str, set[int]], node: Node) -> None:
        session.remote.sudo(node, script("patroni/listen.sh", ports=ports.get(node.name, ())))

    def connect(node: Node) -> list[str]:
        return session.remote.sudo(node, f"{LAUNCH} patroni.ports connect {' '.join(targets)}").out.split()

    try:
        session.remote.fan_out(nodes, "test the ports", partial(listen, new_ports))
        blocked = session.remote.fan_out(nodes, "test the ports", connect)
    finally:
        session.remote.fan_out(nodes, "test the ports", partial(listen, {}))

    lines = []
    firewall = "security group" if session.spec.provider == "ec2" else "firewall"
    for target in targets:
        if sources := [name for name, failed in blocked.items() if target in failed]:
            name, port = target.split(":")
            traffic = f"TCP port {port} ({patroni.ports(database)[int(port)]})"
            lines.append(f"{listed(sources)} cannot reach {name} on {traffic}: open it in its {firewall}")
    if lines and session.spec.provider == "ec2" and session.spec.ec2.group:
        lines.append(
            f"To open the usual ports of databases: fab ec2.security-create {session.spec.ec2.group}"
        )
    if lines:
        raise ClusterError("\n".join(lines))


def _new_ports(session: Session, database: Database) -> dict[str, set[int]]:
    """The ports that each node needs, and is not configured for yet."""
    new_ports: dict[str, set[int]] = {}
    states = facts.etcd_states(session)
    for name, server in facts.servers(session, database).items():
        new_ports[name] = set()
        if server.port != database.port:
            new_ports[name] |= {database.port, patroni.api_port(database)}
        elif server.unconverted:
            new_ports[name].add(patroni.api_port(database))
        if name in states and not (states[name].files or states[name].data):
            new_ports[name] |= set(etcd.PORTS)
    return new_ports


def install(session: Session, database: Database, nodes: Sequence[Node]) -> list[str]:
    """Install the packages and locales that those nodes lack; nothing is started.  Returns the changes."""
    servers = facts.servers(session, database)
    lacking = [node for node in nodes if node.name in servers and not servers[node.name].installed]
    files = ("puppet/applied.sh", "postgresql/install.sh")
    installation = status.script_about(database, *files, locales=patroni.locales(database))

    def run(node: Node) -> None:
        session.remote.sudo(node, installation, timeout=postgresql.A_DAY)

    if lacking:
        with session.report.step("install PostgreSQL, Patroni and etcd"):
            session.remote.fan_out(lacking, "install PostgreSQL", run)
    return [f"installed PostgreSQL on {node.name}" for node in lacking]


def outdated(session: Session, database: Database) -> dict[str, list[str]]:
    """The nodes that must be configured, with the paths of the files that differ."""
    servers = facts.servers(session, database)
    differences = {}
    for node in session.running():
        server = servers.get(node.name)
        # With these files, Patroni would start from data that may have diverged.
        if server and not server.unconverted:
            paths = answers.outdated(server.files, facts.files(session, database, node))
            if paths or server.pending:
                differences[node.name] = paths
    return differences


def configure(session: Session, database: Database) -> list[str]:
    """Write the files that differ, and reload the servers.  Returns the changes.

    A new port stops the database, since its servers find each other by their port.
    """
    places.share(session, database.backup)
    subnets.save(session)
    servers = facts.servers(session, database).values()
    names = outdated(session, database)
    nodes = [node for node in session.running() if node.name in names]
    if not nodes:
        return []
    with session.report.step(f"configure the servers of {database.id}"):
        if any(server.port not in (0, database.port) for server in servers):
            suspend = partial(suspension.suspend, ids=[database.id])
            configuration.change(session, suspend, stopped=[database.id])
        write_files(session, database, nodes)
    return [f"configured {database.id} on {node.name}" for node in nodes]


def write_files(session: Session, database: Database, nodes: Sequence[Node]) -> None:
    """Write the files of a database on those nodes, and reload the servers that Patroni runs there."""
    servers = facts.servers(session, database).values()
    archives = {node.name: packed(facts.files(session, database, node)) for node in nodes}
    values = {"tablespaces": "\n".join({folder for server in servers for folder in server.tablespaces})}

    def write(node: Node) -> None:
        postgresql.run(session, database, node, "set-up.sh", stdin=archives[node.name], values=values)

    session.remote.fan_out(nodes, "configure PostgreSQL", write)

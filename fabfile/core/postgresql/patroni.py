"""The Patroni of a database: its files on a node, its configuration and its keys in etcd.

"Dynamic Configuration Settings" and "Replication modes" in Patroni's manual.
"""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from ..files import answers
from ..files.contents import Files
from ..look import Question
from ..report import listed
from ..result import Result
from ..spec.database import LOCALE, Database
from ..spec.node import Node
from ..templates import program, render, script, text
from . import etcd, settings
from .files import MOST_WAL

ALERT = "/usr/local/lib/sirikata-cluster/patroni-alert"
# The standbys that confirm each commit.  Patroni makes do with one while there is no second.
SYNCHRONOUS = 2
# Stands for the last primary where it is not known, so that Patroni elects none.
NOBODY = "nobody"
# The versions in Debian 12 and 13, whose code was read and tested with data/programs/patroni/launcher.py.
TESTED = ("3.0.2", "4.0.7")

# Patroni passes these on PostgreSQL's command line, and takes them only from etcd.
_SHARED = (
    "max_connections", "max_locks_per_transaction", "max_prepared_transactions", "max_replication_slots",
    "max_worker_processes", "track_commit_timestamp", "wal_keep_size", "wal_level",
)  # fmt: skip
# As many as a cluster can have nodes, and base backups that run meanwhile.
_SENDERS = "72"
# Any text, by the version of PostgreSQL, and so by Debian's Patroni.  With another one, `up` restarts that
# Patroni and switches its databases over, so it changes only with what data/programs/patroni/launcher.py
# does for that version.
LAUNCHER_REVISIONS = {
    15: "lost-standbys",
    17: "a1f80072c0d62878ecc97b7dd4073b34bf46f49ae20f1c70d1bd848c8928319c",
}


@dataclass(frozen=True, kw_only=True)
class Credentials:
    """The secrets of a node: the replication `password`, and certificates in PEM.

    `node` admits it to etcd and Patroni's API; `server` is shown to PostgreSQL's clients.
    """

    password: str
    authority: str
    node: str
    server: str


@dataclass(frozen=True, kw_only=True)
class Server:
    """What a node has of a database.

    installed    whether it has all packages and locales
    port         the port that it is configured for; 0: it is not configured
    unconverted  whether it is configured for the resource agent of an earlier version
    pending      whether a change of its files was interrupted
    occupied     whether the database's folders exist, which may be another server's
    data         whether it has a complete data directory
    timeline     the newest one that it knows
    tablespaces  their folders
    listening    all TCP ports in use on the node
    files        checksums, by path
    disk, free   the size of the file system of its data and the free space there, in MiB; 0 if unknown
    patroni      the version of Patroni that is installed
    outdated     whether its Patroni runs, and was started by another launcher than today's
    """

    installed: bool = False
    port: int = 0
    unconverted: bool = False
    pending: bool = False
    occupied: bool = False
    data: bool = False
    timeline: int = 1
    tablespaces: tuple[str, ...] = ()
    listening: frozenset[int] = frozenset()
    files: Mapping[str, str] = field(default_factory=dict)
    disk: int = 0
    free: int = 0
    patroni: str = ""
    outdated: bool = False

    @property
    def wal_limit(self) -> int:
        """The most MiB of WAL to keep for a standby, and again for backups that fail."""
        return min(self.disk // 8 or MOST_WAL, MOST_WAL)


@dataclass(frozen=True, kw_only=True)
class Election:
    """What etcd says of a database.

    leader      the node that holds the leader key, or empty
    candidates  the nodes that have every acknowledged write: the last primary, and its synchronous standbys
    config      the dynamic configuration
    """

    leader: str = ""
    candidates: tuple[str, ...] = ()
    config: Mapping[str, Any] = field(default_factory=dict)


def api_port(database: Database) -> int:
    """The port of Patroni's API: 25432 for 5432.  The prime keeps 5432 and 15432 apart."""
    return 20000 + database.port % 9973


def ports(database: Database) -> dict[int, str]:
    """The TCP ports at which the nodes of a database reach each other, with their purposes."""
    return {database.port: "PostgreSQL", api_port(database): "Patroni", **dict.fromkeys(etcd.PORTS, "etcd")}


def locales(database: Database) -> list[str]:
    """The locales that its nodes need.  Most dumps of other servers name en_US.UTF-8."""
    return sorted({database.locale or LOCALE, "en_US.UTF-8"} - {"C"})  # which is built in


def files(
    database: Database,
    node: Node,
    nodes: Sequence[str],
    secrets: Credentials,
    *,
    held: bool,
    wal: int = MOST_WAL,
) -> Files:
    """The files of Patroni on a node.  `held`: it is in maintenance, so the address cannot move there.

    `wal`: see Server.wal_limit.
    """
    folder = f"/etc/postgresql/{database.version}/{database.id}"
    units = "/etc/systemd/system"
    known = {
        "version": database.version,
        "port": database.port,
        "api_port": api_port(database),
        "node": node.name,
    }
    values = {**known, "folder": folder, "data": f"/var/lib/postgresql/{database.version}/{database.id}"}
    configuration = render(
        "patroni/patroni.yml.j2",
        **values,
        id=database.id,
        endpoints=etcd.endpoints(node.name, nodes),
        everywhere="[::]" if ":" in node.address else "0.0.0.0",
        password=secrets.password,
        held=held,
    )
    assignments = "".join(f"{name}={value}\n" for name, value in known.items())
    unit = render("patroni/patroni.service.j2", **values, launcher=LAUNCHER_REVISIONS[database.version])
    return {
        f"/etc/sirikata-cluster/postgresql/{database.id}": (assignments, 0o644),
        f"{folder}/patroni/patroni.yml": (configuration, 0o600),
        f"{folder}/defaults.conf": (render("patroni/defaults.conf.j2", **values, wal=wal), 0o644),
        # Debian's postgresql.service and pg_ctlcluster leave it alone.
        f"{folder}/start.conf": ("disabled\n", 0o644),
        f"{folder}/ca.crt": (secrets.authority, 0o644),
        f"{folder}/node.pem": (secrets.node, 0o600),
        f"{folder}/server.pem": (secrets.server, 0o600),
        f"{units}/sirikata-patroni@.service": (unit, 0o644),
        f"{units}/sirikata-patroni-monitor@.service": (text("patroni/monitor.service"), 0o644),
        "/usr/lib/ocf/resource.d/sirikata/patroni": (program("patroni/agent"), 0o755),
        "/usr/local/lib/sirikata-cluster/patroni/pg_rewind": (program("patroni/pg_rewind"), 0o755),
        "/usr/local/lib/sirikata-cluster/patroni/patroni": (program("patroni/launcher.py"), 0o755),
        ALERT: (program("patroni/alert"), 0o755),
    }


def version_warnings(servers: Mapping[str, Server]) -> list[str]:
    """A sentence for each installed version of Patroni that was not tested.  `servers` are by node."""
    sentences = []
    for version in sorted({server.patroni for server in servers.values()} - {"", *TESTED}):
        nodes = [name for name, server in servers.items() if server.patroni == version]
        sentences.append(
            f"Patroni {version} on {listed(nodes)} was not tested, and may lose acknowledged writes when a"
            f" former primary returns. Install Patroni {' or '.join(TESTED)}, or upgrade sirikata-cluster"
        )
    return sentences


def config(database: Database, *, paused: bool) -> dict[str, Any]:
    """The dynamic configuration, which all nodes share.  Times are in seconds."""
    parameters = {"wal_level": "replica", "max_wal_senders": _SENDERS, "max_replication_slots": _SENDERS}
    for name, value in settings.parameters(database).items():
        if name in _SHARED:
            parameters[name] = value.lower() if name == "wal_level" else value
    return {
        # The lease may be long where fencing ends it early.  20 is the least that Patroni accepts.
        "ttl": 30 if database.ip else 20,
        "loop_wait": 1,
        "retry_timeout": 9,
        "failsafe_mode": True,
        "pause": paused,
        "primary_start_timeout": 25,
        "primary_stop_timeout": 25,
        "synchronous_mode": True,
        "synchronous_mode_strict": True,
        "synchronous_node_count": SYNCHRONOUS,
        # A synchronous standby has all that was acknowledged, however much else the primary has written.
        "maximum_lag_on_failover": 2**62,
        # A former primary streams its old timeline until it is rewound, and Patroni may then take it for a
        # synchronous standby.  Its position is ahead, so it would win the next election.
        "check_timeline": True,
        "max_timelines_history": 100,
        "ignore_slots": [{"type": "logical"}],
        "postgresql": {
            "use_pg_rewind": True,
            "remove_data_directory_on_rewind_failure": True,
            "parameters": parameters,
        },
    }


def election(keys: Mapping[str, str], database_id: str) -> Election:
    """The state of a database in the keys of etcd."""
    sync = json.loads(keys.get(f"{database_id}/sync") or "{}")
    names = [sync.get("leader"), *(sync.get("sync_standby") or "").split(",")]
    return Election(
        leader=keys.get(f"{database_id}/leader", ""),
        candidates=tuple(name for name in names if name),
        config=json.loads(keys.get(f"{database_id}/config") or "{}"),
    )


def question(database: Database) -> Question[Server]:
    programs = [f"/usr/lib/postgresql/{database.version}/bin/postgres", "/usr/bin/patroni", "/usr/bin/etcd"]
    if database.backup:
        programs.append("/usr/bin/pgbackrest")
    look = script(
        "postgresql/server.sh",
        "patroni/look.sh",
        id=database.id,
        version=database.version,
        programs=programs,
        locales=locales(database),
        launcher=LAUNCHER_REVISIONS[database.version],
    )
    return Question(look, _server)


def _server(done: Result) -> Server:
    values = answers.parse(done.out)
    return Server(
        installed=bool(values["installed"]),
        port=int("".join(values["port"]) or 0),
        unconverted=bool(values["unconverted"]),
        pending=bool(values["pending"]),
        occupied=bool(values["occupied"]),
        data=bool(values["data"]),
        timeline=max((int(number, 16) for number in values["timeline"]), default=1),
        tablespaces=tuple(values["tablespace"]),
        listening=frozenset(map(int, values["listening"])),
        files=answers.checksums(values["file"]),
        disk=int("".join(values["disk"]) or 0),
        free=int("".join(values["free"]) or 0),
        patroni="".join(values["patroni"]),
        outdated=bool(values["outdated"]),
    )

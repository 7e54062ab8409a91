"""The state of a database: what each node says of its copy, and what a loss would cost."""

import json
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any

from ...node.shared.contract import BACKUP_OVERDUE
from ..errors import ClusterError
from ..look import Question
from ..printable import plural
from ..report import listed
from ..result import Result
from ..spec.cluster import ClusterSpec
from ..spec.database import Database, majority
from ..spec.node import Node
from ..templates import Script, script, text
from .repository import Backup, Repository
from .settings import DURABLE

# A disk counts as nearly full below this part of its size.
_LOW_SPACE = 0.1
_MOST_ETCD_MEMBERS = 5
_FATAL = re.compile(r"(?:FATAL|PANIC): +(.*)")
# It has ended the session of a client, and not ours: log_line_prefix in templates/patroni/defaults.conf.j2.
_OF_A_CLIENT = re.compile(r"\[\d+\] (?!postgres@)\S+@\S+ FATAL: ")
# The fatal error after it names only the file that includes this one.
_FAULTY_LINE = re.compile(r'LOG: +(.* in file ".*" line \d+.*)')
# The last line of a traceback, or an error, of Patroni and of the programs that it runs.
_ERROR = re.compile(r"(?:\w+Error|ERROR|error): (\S.*)")
# What clients are told while a server starts or stops, which never is the cause.
_CONSEQUENCES = ("the database system is", "terminating ")


@dataclass(frozen=True, kw_only=True)
class Sight:
    """What a node says of its copy.

    copy          no, unfinished or complete
    server        what the server says, if it answers: templates/postgresql/query.sql
    unresponsive  primary or standby, if the server's process exists and does not answer
    free          bytes on the file system of the data, and its `capacity`; None: not known
    etcd          whether a member of etcd works there
    login         why the node's replication password is not accepted; empty: it is, or that is not known
    error         the last error in the log of a server that neither leads nor streams
    """

    copy: str
    server: Mapping[str, Any] = field(default_factory=dict)
    unresponsive: str = ""
    free: int | None = None
    capacity: int = 0
    etcd: bool = False
    login: str = ""
    error: str = ""

    @property
    def primary(self) -> bool:
        return bool(self.server.get("primary"))


@dataclass(frozen=True, kw_only=True)
class CopyView:
    """The copy on a node.  A number is None if it is not known.

    state        primary, streaming, catchup, not connected, not responding, stopped, copying, none or
                 unknown; connected: it streams from a primary that does not answer us
    behind       the bytes of the primary's WAL that are not stored there yet; `seconds`: the oldest one's age
    replay       the bytes of the primary's WAL that queries there do not see yet
    synchronous  whether commits wait for it
    free         bytes on its disk
    error        the last error of a copy that is not current
    """

    node: str
    state: str
    behind: int | None = None
    seconds: float | None = None
    replay: int | None = None
    synchronous: bool = False
    free: int | None = None
    error: str = ""

    @property
    def current(self) -> bool:
        """Whether it takes part: the primary, or a standby that has caught up."""
        return self.state in ("primary", "streaming")


@dataclass(frozen=True, kw_only=True)
class DatabaseView:
    """A database.

    state       running, read-only (too few standbys confirm its writes), not responding, or stopped
    size        bytes of its data; None: not known
    risk        what the loss of machines would cost now
    restart     settings that apply after a restart
    backup      where its backups are, `backups`: those, oldest first; None: not known
    behind      since when its WAL cannot be archived there, in ISO 8601
    backup_age  seconds since the last backup
    restorable  since when the archived WAL has no gap, in ISO 8601; empty: it has one, or was not checked
    warnings    what needs attention
    """

    id: str
    state: str
    primary: str
    address: str
    port: int
    databases: tuple[str, ...]
    copies: tuple[CopyView, ...]
    size: int | None = None
    risk: str = ""
    restart: tuple[str, ...] = ()
    backup: str = ""
    backups: tuple[Backup, ...] | None = None
    behind: str = ""
    backup_age: int | None = None
    restorable: str = ""
    warnings: tuple[str, ...] = ()

    @property
    def complete(self) -> bool:
        """Whether it runs and every copy is current."""
        return self.state == "running" and all(copy.current for copy in self.copies)


def script_about(database: Database, *files: str, **values: str | int | Iterable[str]) -> Script:
    """A script of these files of `templates/`, with the variables that postgresql/server.sh needs."""
    values = {"port": database.port, "backup": database.backup, **values}
    return script(*files, id=database.id, version=database.version, **values)


def question(database: Database, node: Node) -> Question[Sight]:
    """The state of the copy on a node."""
    files = ("postgresql/server.sh", "postgresql/look.sh")
    query = text("postgresql/query.sql")
    return Question(script_about(database, *files, address=node.address, query=query), _sight)


def _sight(done: Result) -> Sight:
    pairs = [line.split("=", 1) for line in done.out.splitlines() if "=" in line]
    values = dict(pairs)
    try:
        disk = [int(number) for number in values["disk"].split()]
        return Sight(
            copy=values["copy"],
            server=json.loads(values["server"] or "{}"),
            unresponsive=values.get("unresponsive", ""),
            free=disk[0] if disk else None,
            capacity=disk[1] if disk else 0,
            etcd=values["etcd"] == "active",
            login=last_error([values.get("login", "")]),
            error=last_error([value for key, value in pairs if key == "log"]),
        )
    except (KeyError, ValueError) as error:
        raise ClusterError(f"the state of PostgreSQL cannot be read: {done.out.strip()!r}") from error


def last_error(log: Sequence[str]) -> str:
    """PostgreSQL's last fatal error since it last started to stream, or else Patroni's last error."""
    fatal = ""
    other = ""
    faulty_line = ""
    for line in log:
        if _OF_A_CLIENT.search(line):
            continue
        if "started streaming WAL" in line or "ready to accept connections" in line:
            other = ""
            fatal = ""
        elif match := _FAULTY_LINE.search(line):
            faulty_line = match[1]
        elif match := _FATAL.search(line):
            if match[1].endswith("contains errors"):
                fatal = faulty_line or match[1]
                faulty_line = ""
            elif not match[1].startswith(_CONSEQUENCES):
                fatal = match[1]
        elif match := _ERROR.search(line):
            other = match[1]
    return fatal or other


def view(
    cluster: str, database: Database, nodes: Sequence[str], answers: Mapping[str, Sight | ClusterError]
) -> DatabaseView:
    """The database as the nodes of that cluster see it; some may be silent."""
    sights = {name: answer for name, answer in answers.items() if isinstance(answer, Sight)}
    primaries = [name for name, sight in sights.items() if sight.primary]
    # A primary that was cut off has no standbys, and is about to step down.
    primary = max(primaries, key=lambda name: len(sights[name].server["copies"]), default="")
    server = sights[primary].server if primary else {}
    standbys = {standby["node"]: standby for standby in server.get("copies", ())}
    copies = tuple(_copy(name, answers.get(name), standbys.get(name, {}), bool(primary)) for name in nodes)

    unresponsive = [name for name, sight in sights.items() if sight.unresponsive == "primary"]
    if unresponsive and not primary:
        state = "not responding"
        risk = f"the primary on {listed(unresponsive)} runs, but does not answer new connections"
    elif not primary:
        state = "stopped"
        risk = "there is no primary, so nothing can be read or written at the address"
    elif sum(copy.synchronous for copy in copies) < _confirmations(server["standby_names"]):
        state = "read-only"
        current = [copy.node for copy in copies if copy.current]
        risk = f"writes wait: only {listed(current)} {'is' if len(current) == 1 else 'are'} current"
    else:
        state = "running"
        # Without fencing, the others wait for the end of the primary's lease.
        pause = "seconds" if database.ip else "up to 40 s"
        risk = f"{_availability(server, copies, sights, pause)}; {_durability(server, sights)}"

    restart = {name for sight in sights.values() for name in sight.server.get("restart", ())}
    return DatabaseView(
        id=database.id,
        state=state,
        primary=primary,
        address=database.address if database.ip else database.endpoint[0],
        port=database.endpoint[1],
        databases=database.databases,
        copies=copies,
        size=server.get("size"),
        risk=risk,
        restart=tuple(sorted(restart)),
        backup=database.backup,
        behind=(server.get("unstored") or "") if database.backup else "",
        warnings=tuple(_warnings(f"{cluster} {database.id}", server, sights)),
    )


def _copy(
    name: str, answer: Sight | ClusterError | None, standby: Mapping[str, Any], has_primary: bool
) -> CopyView:
    """`standby` is the primary's row about it in pg_stat_replication, if there is one."""
    free = answer.free if isinstance(answer, Sight) else None
    if standby:
        return CopyView(
            node=name,
            state=standby["state"],
            behind=standby["behind"],
            seconds=standby["seconds"],
            replay=standby["replay"],
            synchronous=standby["sync_state"] in ("sync", "quorum"),
            free=free,
        )
    if not isinstance(answer, Sight):
        error = str(answer).removeprefix(f"{name}: ") if answer else "its machine does not run"
        return CopyView(node=name, state="unknown", error=error)
    if answer.primary:
        return CopyView(node=name, state="primary", behind=0, seconds=0.0, replay=0, free=free)
    return CopyView(node=name, state=_own_state(answer, has_primary), free=free, error=answer.error)


def _own_state(sight: Sight, has_primary: bool) -> str:
    """The state of a copy that no primary lists."""
    if sight.copy != "complete":
        return "copying" if sight.copy == "unfinished" else "none"
    if sight.unresponsive:
        return "not responding"
    if not sight.server:
        return "stopped"
    return "connected" if sight.server.get("streaming") and not has_primary else "not connected"


def _confirmations(standby_names: str) -> int:
    """The number of standbys that a commit waits for, by the value of synchronous_standby_names."""
    if match := re.match(r"(?:ANY|FIRST)? *(\d+) *\(", standby_names, re.IGNORECASE):
        return int(match[1])
    return 1 if standby_names else 0


def _under_patroni(primary: Mapping[str, Any]) -> bool:
    return not primary["standby_names"].startswith("ANY")


def _availability(
    primary: Mapping[str, Any], copies: Sequence[CopyView], sights: Mapping[str, Sight], pause: str
) -> str:
    if any(sight.login for sight in sights.values()):
        return "the next failover or switchover can stop writes"
    spare = sum(copy.current for copy in copies) - majority(len(copies))
    if _under_patroni(primary):
        # Patroni promotes only a synchronous standby, and needs a majority of etcd.
        candidates = sum(copy.synchronous for copy in copies)
        members = sum(sight.etcd for sight in sights.values())
        spare_members = members - majority(min(len(copies), _MOST_ETCD_MEMBERS))
        if spare_members < 0:
            return "there is no failover, since etcd takes no writes"
        if spare_members == 0 < min(spare, candidates):
            return "the loss of another machine stops writes until etcd is repaired"
        spare = min(spare, candidates, spare_members)
    if spare <= 0:
        return "the loss of another machine stops writes until a standby is back"
    return f"the loss of {plural(spare, 'machine')} interrupts writes for {pause}"


def _durability(primary: Mapping[str, Any], sights: Mapping[str, Sight]) -> str:
    causes = []
    if not primary["standby_names"]:
        causes.append("commits wait for no standby")
    if "*" in primary["standby_names"]:
        causes.append("any connection that streams confirms commits")
    if not _under_patroni(primary):
        causes.append("Patroni does not manage it yet")
    for node, sight in sights.items():
        for name, (value, source) in sight.server.get("settings", {}).items():
            if value not in DURABLE[name]:
                causes.append(f"{name} is {value} on {node} ({source})")
    causes += [f"{who} commits asynchronously" for who in primary["asynchronous"]]
    if causes:
        return f"acknowledged writes can be lost: {', '.join(causes)}"
    return "nothing acknowledged is lost"


def login_problem(arguments: str, answers: Mapping[str, Sight | ClusterError]) -> str:
    """Why standbys could not connect to a new primary, and the remedy; empty if they could.

    `arguments` name the database in a command.
    """
    refused = {
        node: sight.login for node, sight in answers.items() if isinstance(sight, Sight) and sight.login
    }
    if not refused:
        return ""
    return (
        f"the replication login fails on {listed(list(refused))}: {next(iter(refused.values()))}. To set"
        f" a new password everywhere: fab postgresql.rotate-password {arguments}"
    )


def _warnings(arguments: str, primary: Mapping[str, Any], sights: Mapping[str, Sight]) -> Iterator[str]:
    """`arguments` name the database in a command."""
    for node, sight in sights.items():
        if sight.free is not None and sight.free < sight.capacity * _LOW_SPACE:
            used = 1 - sight.free / sight.capacity
            yield f"the disk of {node} is {used:.0%} full. PostgreSQL stops when it cannot write"
        for line in sight.server.get("invalid", ()):
            yield f"{node} would not start again: {line}"
    if problem := login_problem(arguments, sights):
        yield problem
    for name in primary.get("ascii", ()):
        yield (
            f"the database {name} has the encoding SQL_ASCII, so it treats each byte as a character. See"
            ' "Convert SQL_ASCII to UTF8" in docs/reference/old-databases.md'
        )


def with_backups(
    spec: ClusterSpec, view: DatabaseView, content: Repository, restorable: str | None, now: datetime
) -> DatabaseView:
    """The status with its backups.  `restorable`: see timelines.restorable_since(); None: not checked."""
    command = f"fab postgresql.backup {spec.name} {view.id}"
    if not content.backups:
        warning = f"{view.backup} has no backup. To make one: {command}"
        return replace(view, backups=(), warnings=(*view.warnings, warning))

    warnings = list(view.warnings)
    age = max(0, int((now - datetime.fromisoformat(content.backups[-1].time)).total_seconds()))
    if content.owner not in ("", spec.id):
        warnings.append(
            f"the cluster {content.owner} writes to {view.backup}, too: {command} --to=OTHER_REPOSITORY"
        )
    if age > BACKUP_OVERDUE:
        warnings.append(
            f"the last backup is {age // 3600} hours old. To make a new backup, or to see what fails:"
            f" {command}"
        )
    if restorable == "":
        warnings.append(f"WAL is missing in {view.backup}, so the latest writes need a new backup: {command}")
    return replace(
        view, backups=content.backups, backup_age=age, restorable=restorable or "", warnings=tuple(warnings)
    )

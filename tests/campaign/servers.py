"""The PostgreSQL servers of a database as a client and the host see them, whatever `fab` says."""

import re
from dataclasses import dataclass
from pathlib import PurePath

from psycopg.conninfo import make_conninfo

from ..integration.database import Running
from ..integration.lab import SUDO, Machine, call
from ..integration.writer import Failed, Writer
from . import witness
from .faults import Victim

_TABLE = "inet campaign"


@dataclass(frozen=True)
class Server:
    """A node, and the connection string of its own PostgreSQL server."""

    machine: Machine
    address: str
    conninfo: str

    @property
    def name(self) -> str:
        return self.machine.name

    @property
    def victim(self) -> Victim:
        return Victim(self.machine.cluster_id, self.name, ())

    def query(self, sql: str, *, patience: float = 0.3) -> list[str] | None:
        """The first column of the answer; None if the server does not answer."""
        try:
            return Writer(self.conninfo).query(sql, patience=patience)
        except Failed:
            return None

    def is_primary(self) -> bool:
        return self.query("select pg_is_in_recovery()") == ["f"]

    def runs_as_primary(self) -> bool:
        """Like is_primary(), without a connection that could be slow: a primary runs a WAL writer."""
        titles = map(witness.command_line, witness.processes(str(self.victim.group)))
        return any(title.startswith(b"postgres: ") and b" walwriter" in title for title in titles)

    def has_address(self, address: str) -> bool:
        return f" {address}/" in call([*self._in_network(), "ip", "-oneline", "address"]).out

    def is_frozen(self) -> bool:
        state = self.victim.group / "cgroup.freeze"
        return state.exists() and state.read_text().strip() == "1"

    def processes(self, program: str) -> list[int]:
        """The ids on the host of a program's processes, also if an interpreter runs it."""
        ids = []
        for process in witness.processes(str(self.victim.group)):
            words = witness.command_line(process).decode(errors="replace").split("\0")
            if program in [PurePath(word).name for word in words[:2]]:
                ids.append(process)
        return ids

    def signal(self, name: str, program: str) -> bool:
        """Signal a program.  Returns whether it ran."""
        ids = [str(process) for process in self.processes(program)]
        if not ids:
            return False
        return call([*SUDO, "kill", f"-{name}", *ids]).exit == 0

    def ports(self, program: str) -> list[str]:
        """The TCP ports on which a program listens."""
        sockets = call([*self._in_network(), "ss", "-Hltnp"]).out
        ports = set()
        for process in self.processes(program):
            ports.update(re.findall(rf":(\d+) .*pid={process},", sockets))
        return sorted(ports)

    def filter(self, rule: str) -> bool:
        """Add an nft(8) rule for packets from other machines.  Returns whether the node has a network."""
        chain = f"chain input {{ type filter hook input priority 0; iif != lo {rule}; }}"
        ruleset = f"table {_TABLE} {{\n{chain}\n}}\n"
        return call([*self._in_network(), "nft", "-f", "-"], stdin=ruleset.encode()).exit == 0

    def repair(self) -> None:
        """Undo the faults that the cluster cannot undo: the operator's part, which never touches data."""
        if not self.victim.runs():
            self.victim.switch_on()
        self.victim.set("cgroup.freeze", 0)
        self.victim.link("up")
        call([*self._in_network(), "nft", f"delete table {_TABLE}"])
        for program in ("etcd", "patroni", "postgres"):
            self.signal("CONT", program)

    def _in_network(self) -> list[str]:
        return [*SUDO, "ip", "netns", "exec", f"sirikata-{self.machine.cluster_id}.{self.name}"]


def servers_of(db: Running) -> list[Server]:
    servers = []
    for node in db.cluster.status()["nodes"]:
        conninfo = make_conninfo(db.url, host=node["address"], sslmode="prefer", target_session_attrs="any")
        servers.append(Server(db.cluster.machine(node["name"]), node["address"], conninfo))
    return servers

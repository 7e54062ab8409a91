"""The server of a database on this node: its paths, its Patroni, and queries of the primary."""

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from .. import sessions
from . import https

FOLDER = "/etc/sirikata-cluster/postgresql"


@dataclass(frozen=True)
class Server:
    """The values of /etc/sirikata-cluster/postgresql/ID."""

    id: str
    version: str
    node: str
    port: str
    api_port: str

    @classmethod
    def load(cls, database_id: str) -> "Server":
        lines = Path(FOLDER, database_id).read_text().splitlines()
        values = dict(line.split("=", 1) for line in lines)
        return cls(database_id, values["version"], values["node"], values["port"], values["api_port"])

    @property
    def data(self) -> Path:
        return Path("/var/lib/postgresql", self.version, self.id)

    @property
    def unit(self) -> str:
        return f"sirikata-patroni@{self.id}.service"

    @property
    def session_options(self) -> str:
        """PGOPTIONS for the connections to other servers."""
        return sessions.options(int(self.version))

    def program(self, name: str) -> str:
        return f"/usr/lib/postgresql/{self.version}/bin/{name}"

    def ask(self, method: str, path: str, body: object = None, *, timeout: float = 3) -> tuple[int, str]:
        """A response of this node's Patroni: "Patroni REST API" in its manual.  Raises Unavailable."""
        return https.request(f"localhost:{self.api_port}", method, path, body, timeout=timeout)

    def query(self, connection: str, sql: str) -> list[str]:
        """The rows that another server returns to the replication role.  Raises Unavailable."""
        environment = os.environ | {
            "PGUSER": "replicator",
            "PGDATABASE": "postgres",
            "PGOPTIONS": self.session_options,
            "PGPASSFILE": f"/etc/postgresql/{self.version}/{self.id}/replication.pgpass",
        }
        command = ["timeout", "20", self.program("psql"), "-XAtqwc", sql, connection]
        done = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        if done.returncode:
            raise https.Unavailable(done.stderr.strip() or "the primary does not answer")
        return done.stdout.splitlines()

"""The paths of a database on this node, and commands that run as the user postgres."""

import os
import shutil
import subprocess
from contextlib import AbstractContextManager
from dataclasses import dataclass
from pathlib import Path

from .. import locks
from . import sessions

# The child gets SIGQUIT, PostgreSQL's immediate shutdown, if this program is killed: setpriv(1).
AS_POSTGRES = (
    "setpriv", "--reuid=postgres", "--regid=postgres", "--init-groups", "--reset-env", "--pdeathsig=QUIT",
)  # fmt: skip
SOCKETS = Path("/var/run/postgresql")


class Failure(Exception):
    """A failure whose text is for the user."""


@dataclass(frozen=True)
class Server:
    """The PostgreSQL server of a database.  `patience`: the seconds for each client; 0: no limit."""

    id: str
    version: int
    port: int
    data: Path
    etc: Path
    sockets: Path = SOCKETS
    patience: int = 0

    def program(self, name: str) -> str:
        return f"/usr/lib/postgresql/{self.version}/bin/{name}"

    @property
    def session_options(self) -> str:
        return sessions.options(self.version)

    def lock(self) -> AbstractContextManager[None]:
        """Wait for the backup, the restore or the copy that runs on this node, and keep others waiting."""
        return locks.held(f"/run/sirikata-backups-{self.id}.lock")

    def connection(self, database: str) -> str:
        """libpq's connection string."""
        name = database.replace("\\", "\\\\").replace("'", "\\'")
        return f"host={self.sockets} port={self.port} dbname='{name}' connect_timeout=10"

    def client(self, *command: str) -> tuple[str, ...]:
        """The command line for a program that connects to this server."""
        limit = ("timeout", str(self.patience)) if self.patience else ()
        return (*limit, "env", f"PGOPTIONS={self.session_options}", *command)

    def query(self, sql: str, database: str = "postgres") -> str:
        """The rows of a query, one on each line.  Raises Failure."""
        return output(*self.client(self.program("psql"), "-XAtqc", sql, self.connection(database))).strip()

    def run_script(self, path: Path, database: str) -> None:
        """Run a file of SQL, which may be longer than a command line, as one transaction.  Raises Failure."""
        options = ("-Xq1", "--set=ON_ERROR_STOP=1", f"--file={path}")
        output(*self.client(self.program("psql"), *options, self.connection(database)))

    def control_data(self) -> dict[str, str]:
        """The fields of pg_controldata(1), by their labels."""
        fields = {}
        for line in output(self.program("pg_controldata"), str(self.data)).splitlines():
            label, _, value = line.partition(":")
            fields[label] = value.strip()
        return fields

    def tablespaces(self) -> list[Path]:
        """The locations of its tablespaces."""
        return [link.readlink() for link in self.data.glob("pg_tblspc/*") if link.is_symlink()]


def installed(database_id: str, version: int, port: int) -> Server:
    """The server in Debian's folders."""
    data = Path(f"/var/lib/postgresql/{version}/{database_id}")
    etc = Path(f"/etc/postgresql/{version}/{database_id}")
    return Server(database_id, version, port, data, etc)


def literal(text: str) -> str:
    """The text as a constant of SQL."""
    return "E'" + text.replace("\\", "\\\\").replace("'", "''") + "'"


def identifier(name: str) -> str:
    """The name as a quoted identifier of SQL."""
    return '"' + name.replace('"', '""') + '"'


def run(*command: str) -> "subprocess.CompletedProcess[str]":
    """Run a command as postgres, whatever its exit code."""
    return subprocess.run(
        [*AS_POSTGRES, *command],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        errors="replace",
        cwd="/",
        check=False,
    )


def output(*command: str) -> str:
    """The output of a command that runs as postgres.  Raises Failure."""
    done = run(*command)
    if done.returncode != 0:
        raise Failure((done.stderr or done.stdout).strip() or f"{command[0]} exited with {done.returncode}")
    return done.stdout


def make_folder(path: Path) -> None:
    """Create a folder that belongs to postgres, unless it exists."""
    if not path.exists():
        path.mkdir(mode=0o700, parents=True)
        shutil.chown(path, "postgres", "postgres")


def write_file(path: Path, text: str = "") -> None:
    """Write a file that only postgres can read."""
    path.unlink(missing_ok=True)
    descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600)
    with open(descriptor, "w", encoding="utf-8") as file:
        file.write(text)
    shutil.chown(path, "postgres", "postgres")


def remove_folder(path: Path) -> None:
    """Remove a folder with its content, if it exists."""
    if path.exists():
        shutil.rmtree(path)

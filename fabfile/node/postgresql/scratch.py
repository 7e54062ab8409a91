"""A temporary PostgreSQL server that no client, standby or backup can reach."""

import re
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

from ..files import read_text
from .server import AS_POSTGRES, Failure, Server, write_file

# They are on the command line, which overrides the user's settings and ALTER SYSTEM.
_ISOLATED = {
    "listen_addresses": "",
    "synchronous_standby_names": "",
    "primary_conninfo": "",
    "archive_command": "",
    "archive_library": "",
    # A subscription would consume the changes that its publisher keeps for the live database.
    "max_logical_replication_workers": "0",
    "logging_collector": "off",
    "log_destination": "stderr",
    "log_line_prefix": "",
    "log_min_messages": "warning",
    "lc_messages": "C",
}
_POLL = 0.05  # seconds


@contextmanager
def private_folder() -> Iterator[Path]:
    """A temporary folder of the user postgres."""
    with tempfile.TemporaryDirectory(prefix="sirikata-postgresql-") as name:
        shutil.chown(name, "postgres", "postgres")
        yield Path(name)


@contextmanager
def running(
    server: Server, settings: Mapping[str, str], configuration: str = "", wrapper: Sequence[str] = ()
) -> Iterator[Server]:
    """Run a server on that data directory, and shut it down cleanly afterwards.

    `configuration` is its postgresql.conf, `wrapper` a command that runs its arguments as root.
    Raises Failure with PostgreSQL's reason if it exits before it accepts connections.
    """
    with private_folder() as folder:
        write_file(folder / "postgresql.conf", configuration)
        write_file(folder / "pg_hba.conf", "local all postgres trust\n")
        paths = {
            "config_file": folder / "postgresql.conf",
            "hba_file": folder / "pg_hba.conf",
            "external_pid_file": folder / "pid",
            "unix_socket_directories": folder,
            "data_directory": server.data,
        }
        command = [*wrapper, *AS_POSTGRES, server.program("postgres"), "-D", str(server.data)]
        for name, value in {**settings, **_ISOLATED, **paths, "port": server.port}.items():
            command += ["-c", f"{name}={value}"]

        log = folder / "log"
        with log.open("wb") as file:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=file, stderr=file, cwd="/")
        try:
            while not _is_ready(server, process.pid):
                if process.poll() is not None:
                    raise Failure(reason(read_text(str(log))))
                time.sleep(_POLL)
            yield replace(server, sockets=folder)
        finally:
            process.send_signal(signal.SIGINT)
            process.wait()


def _is_ready(server: Server, pid: int) -> bool:
    lines = read_text(str(server.data / "postmaster.pid")).split()
    return lines[:1] == [str(pid)] and lines[-1] == "ready"


def reason(log: str) -> str:
    """The first fatal message in PostgreSQL's log with its detail and hint, or else the last line."""
    fatal = re.search(r"(?:FATAL|PANIC): +(.*(?:\n.*(?:DETAIL|HINT): .*)*)", log)
    if fatal:
        return re.sub(r"\.?\n.*(?:DETAIL|HINT): +", ". ", fatal[1])
    return log.strip().rpartition("\n")[2] or "PostgreSQL exited without a message"

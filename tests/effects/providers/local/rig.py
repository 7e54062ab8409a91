"""The listener that fences machines, as it runs on a host, with folders for the control groups of machines
and a script for `machine`; and the agent that connects to it."""

import hmac
import os
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from tests.node import launch
from tests.paths import DATA

CLUSTER = "demo-3f2a"
KEY = "00112233445566778899aabbccddeeff"
AGENT = launch.command("fencing.local")
# The agent says that this machine asks, from 127.0.0.1.
HERE = os.uname().nodename

# Cuts a machine as slowly as a busy host does, or until `hold` is gone; a reboot's second half is a line in
# `calls`.
MACHINE = """\
#!/bin/sh
set -eu
verb=$1 cluster=$2 name=$3 action=$4
events={folder}/cgroup/rig.$name/cgroup.events
[ "$cluster" = {cluster} ] && [ "$verb" = fence ]
touch {folder}/begun
while [ -e {folder}/hold ]; do sleep 0.02; done
[ ! -e {folder}/broken ] || {{ echo "machine: its lock is held" >&2; exit 1; }}
case $action in
  off | reboot) sleep 0.2; echo populated 0 >"$events"; echo "$action $name" >>{folder}/calls; echo off ;;
  on) echo populated 1 >"$events"; echo "$action $name" >>{folder}/calls; echo on ;;
  status) if grep -q 1 "$events"; then echo on; else echo off; fi ;;
esac
"""


@dataclass
class Answer:
    """What the agent did."""

    exit: int
    out: str
    err: str


@dataclass
class Rig:
    """A listener with three machines: this one, node1 and node2."""

    folder: Path
    port: int = 0
    _process: subprocess.Popen[bytes] | None = field(default=None, repr=False)
    _connections: list[Connection] = field(default_factory=list, repr=False)

    @property
    def home(self) -> Path:
        return self.folder / "fencing" / CLUSTER

    def lay_out(self) -> None:
        programs = self.home / "programs"
        programs.mkdir(parents=True)
        for name in ("fencing.py", "power.py"):
            shutil.copy(DATA / "local" / name, programs)
        (programs / "machine").write_text(MACHINE.format(folder=self.folder, cluster=CLUSTER))
        (programs / "machine").chmod(0o755)
        (self.home / "key").write_text(KEY + "\n")
        for number, name in enumerate((HERE, "node1", "node2", "puppet"), 1):
            self.add(name, f"127.0.0.{number}")

    def add(self, name: str, address: str) -> None:
        machine = self.folder / "clusters" / CLUSTER / name
        machine.mkdir(parents=True)
        (machine / "address").write_text(address + "\n")
        self.set_power(name, True)

    def group(self, name: str) -> Path:
        """Its control group.  The listener asks systemd, where there is one, for units of such names."""
        return self.folder / "cgroup" / f"rig.{name}"

    def set_power(self, name: str, on: bool) -> None:
        """Power on is a new run, with a new control group."""
        group = self.group(name)
        if on:
            if group.exists():  # is kept, since other file systems than cgroup2 use an inode again
                group.rename(self.folder / f"{name}.{time.monotonic_ns()}")
            group.mkdir(parents=True)
        (group / "cgroup.events").write_text(f"populated {int(on)}\n")

    def start(self) -> None:
        with socket.socket() as free:
            free.bind(("127.0.0.1", 0))
            self.port = free.getsockname()[1]
        self._process = subprocess.Popen(
            [
                sys.executable,
                *("-E", "-s", "-B", str(self.home / "programs" / "fencing.py"), str(self.home), CLUSTER),
                *(f"127.0.0.1:{self.port}", str(self.group("*")), str(self.folder / "lock")),
            ]
        )
        soon(self.lives, "the listener lives")

    def lives(self) -> bool:
        """Whether it holds the lock that says so."""
        return (self.home / "alive").exists() and bool(
            subprocess.run(
                ["flock", "--shared", "--nonblock", str(self.home / "alive"), "true"], check=False
            ).returncode
        )

    def ended(self) -> bool:
        assert self._process
        return self._process.poll() == 0

    def end(self) -> None:
        for connection in self._connections:
            connection.close()
        if self._process and self._process.poll() is None:
            self._process.kill()
            self._process.wait()

    def agent(self, action: str, port: str = "", **options: str) -> Answer:
        """The agent as Pacemaker runs it, with programs in `bin` before others."""
        (self.folder / "agent.key").write_text(options.pop("key", KEY))
        given = {
            "action": action,
            "address": f"127.0.0.1:{self.port}",
            "cluster": CLUSTER,
            "key_file": str(self.folder / "agent.key"),
            "timeout": "60",
            **({"port": port} if port else {}),
            **options,
        }
        lines = "".join(f"{name}={value}\n" for name, value in given.items())
        done = subprocess.run(
            AGENT,
            input=lines,
            capture_output=True,
            text=True,
            check=False,
            timeout=120,
            env={**os.environ, "PATH": f"{self.folder / 'bin'}:{os.environ['PATH']}"},
        )
        return Answer(done.returncode, done.stdout, done.stderr)

    def connect(self, address: str = "127.0.0.1") -> Connection:
        """A connection from that address, past the agent, as any account can make it."""
        source = socket.create_connection(("127.0.0.1", self.port), 60, source_address=(address, 0))
        self._connections.append(Connection(source))
        return self._connections[-1]

    def calls(self) -> list[str]:
        """What `machine` was made to do."""
        path = self.folder / "calls"
        return path.read_text().splitlines() if path.exists() else []

    def log(self) -> str:
        path = self.home / "log"
        return path.read_text() if path.exists() else ""


class Connection:
    """An agent that can misbehave."""

    def __init__(self, connection: socket.socket) -> None:
        self.socket = connection
        self._file = connection.makefile()
        self.nonce = self._file.readline().split()[1]

    def request(self, asker: str, action: str, target: str) -> str:
        """The line that requests something."""
        said = (CLUSTER, self.nonce, "00", asker, action, target)
        mark = hmac.new(bytes.fromhex(KEY), "\n".join(("request", *said)).encode(), "sha256").hexdigest()
        return f"{CLUSTER} {asker} {action} {target} 00 {mark}\n"

    def close(self) -> None:
        self._file.close()
        self.socket.close()

    def send(self, line: str) -> None:
        self.socket.sendall(line.encode())

    def answer(self) -> str:
        """The result and the text, without their signature."""
        return self.signed_answer()[1]

    def signed_answer(self) -> tuple[str, str]:
        mark, _, text = self._file.readline().partition(" ")
        return mark, text.strip()


def soon(condition: Callable[[], Any], what: str, within: float = 60) -> None:
    """Wait until it holds."""
    until = time.monotonic() + within
    while not condition():
        assert time.monotonic() < until, f"not within {within} s: {what}"
        time.sleep(0.02)

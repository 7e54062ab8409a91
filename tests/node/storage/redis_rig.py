"""The three nodes of a Redis as processes on this machine's loopback, with the files that `up` gives them."""

import json
import os
import random
import shutil
import signal
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.redis.files import LOGINS, files
from fabfile.core.spec import replicas
from fabfile.core.spec.redis import Redis
from fabfile.effects import certificates
from fabfile.node.redis import client, member, record
from fabfile.node.shared.contract import REDIS_FOLDER
from tests import builders
from tests.node import launch
from tests.node.proxy.rig import until

# This program is the server, too, if it is called so.
PROGRAM = shutil.which("redis-check-rdb") or ""
needs_redis = pytest.mark.skipif(not PROGRAM, reason="needs the package redis-tools")

PASSWORDS = {login: f"of-{login}" for login in LOGINS}
# More than the sockets between two servers hold, so a replica that is frozen does not get what follows.
BALLAST = "x" * (24 << 20)


class Caller:
    """A client that sends and reads separately."""

    def __init__(self, path: Path, user: str, password: str) -> None:
        self.socket = socket.socket(socket.AF_UNIX)
        self.socket.settimeout(20)
        try:
            self.socket.connect(str(path))
        except OSError:
            self.socket.close()
            raise
        self.stream = self.socket.makefile("rb")
        self.send("AUTH", user, password)

    def send(self, *words: str) -> None:
        arguments = "".join(f"${len(word)}\r\n{word}\r\n" for word in words)
        self.socket.sendall(f"*{len(words)}\r\n{arguments}".encode())

    def read(self) -> Any:
        return client.read_response(self.stream)

    def call(self, *words: str) -> Any:
        self.send(*words)
        return self.read()

    def is_silent_for(self, seconds: float) -> bool:
        self.socket.settimeout(seconds)
        try:
            self.socket.recv(1, socket.MSG_PEEK)
        except TimeoutError:
            return True
        finally:
            self.socket.settimeout(20)
        return False

    def close(self) -> None:
        self.stream.close()
        self.socket.close()


@dataclass
class Node:
    host: str
    folder: Path
    processes: dict[str, subprocess.Popen[bytes]] = field(default_factory=dict)
    callers: list[Caller] = field(default_factory=list)

    @property
    def runtime(self) -> Path:
        return self.folder / "run/sirikata-redis-queue"

    def start(self, *programs: str) -> None:
        for program in programs:
            constants: dict[str, object] = {
                "redis.member.ETC": f"{self.folder}/etc",
                "redis.member.ROOT": f"{self.folder}/lib",
                "redis.member.RUN": f"{self.folder}/run",
            }
            if program in ("server", "sentinel"):
                constants["redis.start._PROGRAM"] = f"{self.folder}/redis-server"
                command = [*launch.command("redis.start", constants), program]
            else:
                command = launch.command(f"redis.{program}", constants | self._proxy_paths(program))
            with (self.folder / f"{program}.log").open("ab") as log:
                self.processes[program] = subprocess.Popen([*command, "queue"], stdout=log, stderr=log)

    def _proxy_paths(self, program: str) -> dict[str, object]:
        paths = {"RUNTIME": "run", "COPIES": "run/copies.map", "MASTER_SOCKET": "run/master.sock"}
        constants = {f"proxy.layout.{name}": f"{self.folder}/{path}" for name, path in paths.items()}
        return dict(constants) if program == "monitor" else {}

    def kill(self, *programs: str) -> None:
        for program in programs:
            process = self.processes.pop(program)
            process.kill()
            process.wait()

    @contextmanager
    def frozen(self) -> Iterator[subprocess.Popen[bytes]]:
        """Only its server."""
        server = self.processes["server"]
        server.send_signal(signal.SIGSTOP)
        try:
            yield server
        finally:
            server.send_signal(signal.SIGCONT)

    def log(self, program: str) -> str:
        return (self.folder / f"{program}.log").read_text()

    def connect(self) -> Caller:
        """As the proxy does for a service."""
        caller = Caller(self.runtime / "redis.sock", "default", PASSWORDS["services"])
        self.callers.append(caller)
        assert caller.read() == "OK"
        return caller

    def accepts(self) -> bool:
        with suppress(OSError, client.Unavailable):
            return bool(self.connect())
        return False

    def ask(self, *words: str) -> Any:
        """The server itself, with the rights of the cluster."""
        [path] = [*self.runtime.glob("server.sock")] or [self.runtime / "redis.sock"]
        caller = Caller(path, "cluster", PASSWORDS["administrator"])
        try:
            caller.read()
            return caller.call(*words)
        finally:
            caller.close()

    def info(self) -> dict[str, str]:
        with suppress(OSError, client.Unavailable):
            return dict(line.split(":", 1) for line in self.ask("INFO").splitlines() if ":" in line)
        return {}

    def leads(self) -> bool:
        routes = self.folder / "run/copies.map"
        return "server" in self.processes and routes.exists() and "queue.ready" in routes.read_text()

    def has_mark(self) -> bool:
        logs = self.folder.glob("lib/queue/appendonlydir/appendonly.*.incr.aof")
        with suppress(FileNotFoundError):  # a rewrite has just ended
            return any(b"sirikata-position" in log.read_bytes() for log in logs)
        return False

    def is_eligible(self) -> bool:
        return self.info().get("slave_priority") == "100"


def _install(node: Node, name: str, redis: Redis, addresses: dict[str, str], authority: bytes) -> None:
    spec = builders.spec(redis=(redis,))
    pem = certificates.issue(authority, [name], client=True)
    tls = {"ca.crt": certificates.public(authority).decode(), "node.pem": pem.decode()}
    places = {member.ETC: "etc", REDIS_FOLDER: "lib", "/run": "run"}
    for folder in ("etc/queue", "lib/queue/appendonlydir", node.runtime):
        (node.folder / folder).mkdir(parents=True)
    (node.folder / "redis-server").symlink_to(PROGRAM)

    for path, (content, _) in files(spec, redis, name, builders.nodes(), tls, PASSWORDS).items():
        text = content + (f"bind {node.host}\n" if path.endswith(".conf") else "")
        for host, address in addresses.items():
            text = text.replace(host, address)
        for real, own in places.items():
            text = text.replace(f" {real}/", f" {node.folder}/{own}/")
        if path.startswith(member.ETC):
            (node.folder / "etc/queue" / os.path.basename(path)).write_text(text)

    home = node.folder / "lib/queue"
    hosts = list(addresses.values())
    (home / "sentinel.conf").write_text(
        record.lines(record.Record(hosts[0], 1, 1), "queue", hosts, redis.port)
    )
    (home / "appendonlydir/appendonly.aof.1.base.aof").touch()
    (home / "appendonlydir/appendonly.aof.manifest").write_text(
        "file appendonly.aof.1.base.aof seq 1 type b\n"
    )
    (home / "synced").touch()


@contextmanager
def running(**options: Any) -> Iterator[list[Node]]:
    """A Redis with those options, whose first node has the primary.  Both replicas follow it."""
    redis = Redis(id="queue", **options)
    network = f"127.{random.randrange(1, 255)}.{random.randrange(255)}"
    holders = replicas.hosts(builders.spec(redis=(redis,)))
    addresses = {host: f"{network}.{number}" for number, host in enumerate(holders, start=1)}
    authority = certificates.authority("tests")
    # The path of a socket has at most 107 bytes.
    with tempfile.TemporaryDirectory() as folder:
        nodes = [Node(addresses[host], Path(folder, name)) for host, name in holders.items()]
        try:
            for node in nodes:
                _install(node, node.folder.name, redis, addresses, authority)
                node.start("sentinel", "server", "monitor")
                if json.loads((node.folder / "etc/queue/settings.json").read_text()).get("has_relay"):
                    node.start("relay")
            until(lambda: nodes[0].leads() and nodes[0].info().get("min_slaves_good_slaves") == "2", 60)
            until(nodes[0].accepts)
            yield nodes
        finally:
            for node in nodes:
                for caller in node.callers:
                    caller.close()
                for program in list(node.processes):
                    print(f"{node.folder.name}, {program}:\n{node.log(program)}")
                    node.kill(program)

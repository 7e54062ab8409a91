"""MariaDB and SQLite on a replicated disk without fencing, and clients that write to every node."""

import json
import os
import shutil
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

from .lab import Cluster, Home, eventually
from .stores import FAULTS, Stores
from .web import node_addresses

IMAGE = "/var/lib/sirikata-volumes/brick/volumes/rows/disk"


def request(address: str, method: str, path: str, timeout: float = 10) -> Any:
    """None if it fails."""
    with (
        suppress(OSError, HTTPException, ValueError),
        closing(HTTPConnection(address, 8000, timeout)) as link,
    ):
        link.request(method, path)
        return json.load(link.getresponse())
    return None


@dataclass
class Bank(Stores):
    """`commits` has the node and the name of each acknowledged row."""

    addresses: dict[str, str] = field(default_factory=dict)
    commits: list[tuple[str, str]] = field(default_factory=list)

    @contextmanager
    def writing(self) -> Iterator[None]:
        """A former holder gets requests too, and whatever it acknowledges counts."""
        self.addresses = dict(zip(self.nodes, node_addresses(self.cluster), strict=True))
        ended = threading.Event()

        def write(node: str) -> None:
            while not ended.wait(0.1):
                name = os.urandom(8).hex()
                if request(self.addresses[node], "POST", f"/{name}"):
                    self.commits.append((node, name))

        threads = [threading.Thread(target=write, args=[node]) for node in self.addresses]
        for thread in threads:
            thread.start()
        try:
            yield
        finally:
            ended.set()
            for thread in threads:
                thread.join()

    def await_commit(self, *, not_on: str = "") -> str:
        """Returns the node that has acknowledged it."""
        count = len(self.commits)

        def nodes() -> list[str]:
            return [node for node, _ in self.commits[count:] if node != not_on]

        eventually(nodes, within=60, what="the bank commits")
        return nodes()[-1]

    def require_all_commits(self) -> None:
        report = None
        while report is None:
            node = self.await_commit()
            acknowledged = {name for _, name in self.commits}
            report = request(self.addresses[node], "GET", "/", timeout=60)
        findings = [(verdict, acknowledged - set(names)) for verdict, names in report]
        assert findings == [("ok", set())] * 2, (
            f"the verdicts and lost rows of MariaDB and SQLite: {findings}"
        )

    def view(self, name: str = "rows") -> dict[str, Any]:
        return next(volume for volume in self.cluster.status()["volumes"] if volume["name"] == name)

    def await_protected(self) -> None:
        def is_protected() -> bool:
            view = self.view()
            return view["state"] == "protected" and bool(view["node"])

        eventually(is_protected, within=90, what="the disk has all its replicas")

    def leave_unfinished_write(self, holder: str) -> None:
        """Give the other replicas the mark of a write that has begun, and only one of them its bytes.

        A real fault leaves that only now and then.  ext4 does not use the second sector.
        """
        survivors = self.others(holder)
        write = f"dd if=/dev/urandom of={IMAGE} bs=512 seek=1 count=1 conv=notrunc,fsync"
        self.machine(survivors[0]).said(write)
        for node in survivors:
            self.machine(node).said(f"setfattr -n trusted.afr.dirty -v 0x000000010000000000000000 {IMAGE}")

    def require_equal_replicas(self, nodes: list[str]) -> None:
        self.cluster.ok("service.stop", "bank")
        self.machine(nodes[0]).said("flock /var/lib/sirikata-volumes/mount/volumes/rows/disk true")
        checksums = {node: self.machine(node).said(f"sha256sum <{IMAGE}") for node in nodes}
        self.cluster.ok("service.start", "bank")
        assert len(set(checksums.values())) == 1, checksums

    def await_allocated(self) -> None:
        def is_allocated(node: str) -> bool:
            sectors, size = self.machine(node).said(f"stat --format='%b %s' {IMAGE}").split()
            return int(sectors) * 512 >= int(size)

        eventually(lambda: all(map(is_allocated, self.nodes)), within=15, what="no image is sparse")

    @contextmanager
    def lost(self, node: str, fault: str, *, amid_write: bool = False) -> Iterator[None]:
        """The block begins once another node commits."""
        victim = self.victim(node)
        began = time.monotonic()
        assert FAULTS[fault].make(victim)
        try:
            if amid_write:
                self.leave_unfinished_write(node)
            self.await_commit(not_on=node)
            print(f"{fault} on {node}: the next commit came after {time.monotonic() - began:.1f} s")
            yield
        finally:
            FAULTS[fault].lift(victim)


def described(home: Home, folder: Path, suite: str, size: str = "200M") -> Bank:
    shutil.copytree(Path(__file__).with_name("bank"), folder / "bank", dirs_exist_ok=True)
    service = {"source": "./bank", "command": "/usr/bin/python3 app.py", "user": "bank", "ready": "tcp:8000"}
    service |= {"volumes": ["rows:/srv/bank"], "start-timeout": 180, "migrate": "date >>/srv/bank/migrations"}
    document = {
        "name": f"bank-{os.getpid()}",
        "suite": suite,
        "fencing": False,
        "packages": ["mariadb-server-core", "python3-pymysql"],
        "users": ["bank"],
        "volumes": {"rows": {"disk": size, "backup": str(folder / "backups")}},
        "services": {"bank": service},
    }
    return Bank(Cluster(home, document["name"]), folder, document)

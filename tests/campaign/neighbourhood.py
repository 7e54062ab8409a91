"""Six ill-mannered services on one cluster, and their judges: clients, and this host's list of processes."""

import json
import shutil
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from functools import partial
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from ..integration.lab import Cluster, Home
from ..integration.web import Site, node_addresses, own_authority
from . import witness

NODES = ("node0", "node1", "node2")
# The options of each service, beyond those that all have.
SERVICES: dict[str, dict[str, Any]] = {
    "slow-start": {"start-timeout": 300},
    "slow-answer": {"ready": "tcp:8621", "health": "http://localhost:8621/"},
    "slow-stop": {"stop-timeout": 60},
    "crashing": {},
    "dependent": {"depends_on": ["slow-start"]},
    "healthy": {"address": "auto"},
}
PORTS = {name: 8620 + number for number, name in enumerate(SERVICES)}
# Seconds for which the status may be wrong.
STATUS_LAG = 15

# A node and the id of a process.
Process = tuple[str, int]


@dataclass
class Neighbourhood:
    """What the judges have seen.  Times are those of the monotonic clock.

    answers     the time and the version of each service's latest answer
    answerers   the processes of each service at that time
    refusals    when the requests to the healthy service were sent that have failed
    entrance    the node whose proxy the clients use
    complaints  services that ran twice, and a status that stayed wrong
    """

    cluster: Cluster
    folder: Path
    entrance: str = "node0"
    processes: dict[str, set[Process]] = field(default_factory=dict)
    answers: dict[str, tuple[float, str]] = field(default_factory=dict)
    answerers: dict[str, set[Process]] = field(default_factory=dict)
    refusals: list[float] = field(default_factory=list)
    complaints: list[str] = field(default_factory=list)
    longest_error: float = 0
    _wrong_since: dict[str, float] = field(default_factory=dict)

    def answered_since(self, service: str, moment: float) -> bool:
        return self.answers.get(service, (0, ""))[0] > moment

    def look_at_processes(self, groups: dict[str, Path]) -> None:
        processes = {}
        for service in SERVICES:
            words = f"app.py\0{service}\0".encode()
            unit = f"sirikata_services.slice/sirikata-service-{service}.service"
            processes[service] = {
                (node, pid)
                for node, group in groups.items()
                for folder in (f"{group}/{unit}", f"{group}/payload/{unit}")
                for pid in witness.processes(folder)
                if words in witness.command_line(pid)
            }
            # A look takes time, so the first process may have ended before the second one began.
            alive = [(node, pid) for node, pid in processes[service] if witness.command_line(pid)]
            if len(alive) > 1:
                self.complaints.append(f"{service} runs twice: {alive}")
        self.processes = processes

    def visit(self, service: str, connect: Callable[[], HTTPConnection]) -> None:
        sent = time.monotonic()
        processes = self.processes[service]
        try:
            with closing(connect()) as connection:
                connection.request("GET", "/")
                with connection.getresponse() as response:
                    version = response.read().decode() if response.status == 200 else ""
        except (OSError, HTTPException):
            version = ""
        if version:
            self.answers[service] = (sent, version)
            self.answerers[service] = processes
        elif service == "healthy":
            self.refusals.append(sent)

    def check_status(self) -> None:
        asked = time.monotonic()
        done = self.cluster.fab("service.list", "--json")
        for view in json.loads(done.out) if done.exit == 0 else ():
            service = view["id"]
            nodes = {node for node, _ in self.processes[service]}
            if view["state"] == "running":
                is_wrong = view["node"] not in nodes
            else:
                is_serving = not self.processes[service].isdisjoint(self.answerers.get(service, ()))
                is_wrong = is_serving and view["state"] != "stopping"
            if not is_wrong:
                self._wrong_since.pop(service, None)
                continue
            seconds = asked - self._wrong_since.setdefault(service, asked)
            self.longest_error = max(self.longest_error, seconds)
            if seconds > STATUS_LAG:
                self.complaints.append(f"for {seconds:.0f} s, with processes on {nodes}: {view}")


def _write_file(folder: Path, suite: str) -> Path:
    services = {}
    for name, options in SERVICES.items():
        shutil.copytree(Path(__file__).with_name("manners"), folder / name)
        (folder / name / "version").write_text("first")
        services[name] = {
            "source": f"./{name}",
            "command": f"/usr/bin/python3 -IS app.py {name} {PORTS[name]}",
            "user": "nobody",
            "domain": f"{name}.example.org",
            "port": PORTS[name],
            **options,
        }
    file = folder / "cluster.yaml"
    file.write_text(json.dumps({"name": f"manners-{suite}", "suite": suite, "services": services}))
    return file


@contextmanager
def neighbourhood(home: Home, folder: Path, suite: str) -> Iterator[Neighbourhood]:
    """A new cluster with those services, under the eyes of the judges."""
    home.ok("up", f"--file={_write_file(folder, suite)}", timeout=1800)
    cluster = Cluster(home, f"manners-{suite}")
    scene = Neighbourhood(cluster, folder)
    groups = {node: witness.control_group(cluster.id, node) for node in NODES}
    scene.look_at_processes(groups)
    addresses = dict(zip(NODES, node_addresses(cluster), strict=True))
    authority = own_authority(cluster)
    [healthy] = [view for view in cluster.status()["services"] if view["id"] == "healthy"]
    own_address = urlsplit(healthy["own_address"]).netloc

    def through_proxy(service: str) -> HTTPConnection:
        return Site(f"{service}.example.org", addresses[scene.entrance], authority).connect()

    judges: list[tuple[float, Callable[[], None]]] = [
        (0.1, partial(scene.look_at_processes, groups)),
        (2, scene.check_status),
        (0.2, partial(scene.visit, "healthy", lambda: HTTPConnection(own_address, timeout=10))),
    ]
    for service in SERVICES.keys() - {"healthy"}:
        judges.append((1, partial(scene.visit, service, partial(through_proxy, service))))

    ended = threading.Event()

    def repeat(pause: float, judge: Callable[[], None]) -> None:
        try:
            while not ended.wait(pause):
                judge()
        finally:
            if not ended.is_set():
                scene.complaints.append(f"a judge has failed: {judge}")

    threads = [threading.Thread(target=repeat, args=judge) for judge in judges]
    for thread in threads:
        thread.start()
    try:
        yield scene
    except AssertionError as error:
        error.add_note(cluster.fab("cluster.timeline").out)
        error.add_note(cluster.fab("cluster.status").out)
        for node in NODES:
            journal = cluster.machine(node).sudo("journalctl --output=short-precise --since=-5min")
            (folder / f"{node}.log").write_text(journal.out)
        error.add_note(f"the journals of the nodes are in {folder}")
        raise
    finally:
        ended.set()
        for thread in threads:
            thread.join()
    cluster.ok("down", timeout=900)

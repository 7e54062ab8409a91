"""The example application on a cluster of tests, and clients that keep asking it."""

import itertools
import json
import shutil
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.error import HTTPError
from urllib.request import ProxyHandler, build_opener

from tests.pages import DOCS

from .lab import Cluster, Done, eventually

PACKAGES = "gunicorn,python3-flask,python3-psycopg2"
COMMAND = "/usr/bin/gunicorn --bind :8000 app:app"
OPTIONS = (
    "--database=db",
    "--migrate=python3 migrate.py",
    "--ready=http://localhost:8000/health",
    "--copies=all",
    "--address=auto",
)
_versions = itertools.count(1)


def ask(url: str, body: bytes | None = None, timeout: float = 10) -> Any:
    """The JSON at a URL; None if there is no answer."""
    try:
        with build_opener(ProxyHandler({})).open(url, body, timeout) as response:
            return json.load(response)
    except HTTPError as refusal:
        refusal.close()
        return None
    except (OSError, ValueError):
        return None


@dataclass
class Guestbook:
    """The service `web`, and the folder that it is deployed from."""

    cluster: Cluster
    folder: Path
    port: int = 8000

    @property
    def url(self) -> str:
        return self.cluster.ok("service.open", "web", "--print").out.strip().rstrip("/")

    def edit(self, code: str = "") -> None:
        """Make the folder a new version of the example, with that code at the end of the application."""
        shutil.rmtree(self.folder, ignore_errors=True)
        shutil.copytree(DOCS / "examples/guestbook", self.folder)
        with (self.folder / "app.py").open("a") as file:
            file.write(f"# version {next(_versions)}\n{code}\n")

    def deploy(self, *options: str) -> Done:
        return self.cluster.fab("service.deploy", "web", str(self.folder), *options)

    def releases(self) -> list[Any]:
        return json.loads(self.cluster.ok("service.releases", "web", "--json").out)

    def current(self) -> str:
        [release] = [release["id"] for release in self.releases() if release["status"] == "current"]
        return release

    def served(self, index: int) -> str:
        """The release that the copy on a node answers with; empty if it does not answer."""
        request = f"curl -fsS --max-time 10 http://localhost:{self.port}/health"
        out = self.cluster.machine(index).sudo(request).out
        return json.loads(out)["release"] if out else ""

    def await_current_everywhere(self, within: float = 30) -> None:
        current = self.current()
        eventually(
            lambda: [self.served(index) for index in range(3)] == [current] * 3,
            within=within,
            what=f"every node serves {current}",
        )

    def processes(self) -> list[str]:
        """What systemd calls the present run of each copy."""
        show = "systemctl show --value --property=InvocationID sirikata-service-web"
        return [self.cluster.machine(index).said(show) for index in range(3)]


def install(cluster: Cluster, folder: Path) -> Guestbook:
    """Run the example on a cluster that has the database `db`, as its page says."""
    cluster.ok("packages.add", PACKAGES)
    guestbook = Guestbook(cluster, folder)
    guestbook.edit()
    cluster.ok("service.add", "web", COMMAND, f"--source={folder}", *OPTIONS)
    return guestbook


@dataclass
class Traffic:
    """When requests were answered, by which releases, and how many were not."""

    answered: list[float] = field(default_factory=list)
    releases: set[str] = field(default_factory=set)
    failed: list[float] = field(default_factory=list)

    def silence(self) -> float:
        """The longest time without an answer, in seconds."""
        return max(later - earlier for earlier, later in itertools.pairwise(sorted(self.answered)))


@contextmanager
def traffic(url: str) -> Iterator[Traffic]:
    """Twenty requests a second, each from a new client, for as long as the block takes."""
    result = Traffic()
    ended = threading.Event()
    clients: list[threading.Thread] = []

    def request() -> None:
        if answer := ask(f"{url}/health"):
            result.answered.append(time.monotonic())
            result.releases.add(answer["release"])
        else:
            result.failed.append(time.monotonic())

    def start_clients() -> None:
        while not ended.wait(0.05):
            clients.append(threading.Thread(target=request))
            clients[-1].start()

    starter = threading.Thread(target=start_clients)
    starter.start()
    try:
        yield result
    finally:
        ended.set()
        starter.join()
        for client in clients:
            client.join()

"""Clients of workshop/app.py.  They run on this host, so no power cut makes them forget an answer."""

import json
import os
import platform
import random
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass, field
from functools import partial
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

from ..integration.lab import Done, call
from ..integration.web import Site
from .tree import Tree

DOMAIN = "workshop.example.org"
# git sends more than a megabyte without a length.
_CHUNKED = 1_100_000


class NotSent(Exception):
    pass


class Unanswered(Exception):
    """The request may or may not have had its effect."""


@dataclass
class Customers:
    """What the application has acknowledged.

    addresses  of the nodes, by name
    keys       the entries in Redis, with the times at which they were sent
    branches   the commits that were pushed, by branch
    counts     the acknowledged operations on files, by node
    errors     the node and the answer of each operation on files that has failed
    """

    addresses: dict[str, str]
    authority: Path
    clone: Path
    trees: list[Tree]
    rows: set[str] = field(default_factory=set)
    keys: dict[str, float] = field(default_factory=dict)
    branches: dict[str, str] = field(default_factory=dict)
    counts: dict[str, int] = field(default_factory=dict)
    errors: list[tuple[str, str]] = field(default_factory=list)

    def ask(self, node: str, *request: object) -> Any:
        with closing(HTTPConnection(self.addresses[node], 8000, timeout=0.3)) as connection:
            try:
                connection.connect()
            except OSError as error:
                raise NotSent from error
            connection.sock.settimeout(15)
            try:
                connection.request("POST", "/", json.dumps(request))
                response = connection.getresponse()
                content = response.read().decode()
            except (OSError, HTTPException) as error:
                raise Unanswered(repr(error)) from error
        if response.status != 200:
            raise Unanswered(content)
        return json.loads(content)

    def change_file(self, tree: Tree, node: str) -> None:
        operation = tree.choose()
        try:
            self.ask(node, *operation.request)
        except Unanswered as error:
            tree.doubt(operation)
            self.errors.append((node, f"{operation.request}: {error}"))
            raise
        tree.acknowledge(operation)
        self.counts[node] = self.counts.get(node, 0) + 1

    def add_row(self, node: str) -> None:
        entry = os.urandom(8).hex()
        self.ask(node, "sql", f"insert into ledger values ('{entry}')")
        self.rows.add(entry)

    def add_key(self, node: str) -> None:
        entry = os.urandom(8).hex()
        sent = time.time()
        self.ask(node, "command", "SADD", "ledger", entry)
        self.keys[entry] = sent

    def git(self, node: str, *words: str, stdin: bytes = b"", patience: int = 600) -> Done:
        """Run git in the clone.  Its remote `origin` is behind the proxy of that node."""
        settings = {
            "remote.origin.url": f"https://{DOMAIN}/repository",
            "http.curloptResolve": f"{DOMAIN}:443:{self.addresses[node]}",
            "http.sslCAInfo": self.authority,
            "credential.helper": "!printf 'username=git\\npassword=secret\\n'; :",
            "user.name": "test",
            "user.email": "test@example.org",
        }
        # Its libcurl sometimes withholds the end of an upload by HTTP/2, also from other servers.
        if platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm":
            settings["http.version"] = "HTTP/1.1"
        options = [word for name, value in settings.items() for word in ("-c", f"{name}={value}")]
        command = ["timeout", str(patience), "git", "-C", str(self.clone), *options, *words]
        return call(command, stdin=stdin, env={"PATH": os.environ["PATH"]})

    def push(self, node: str, size: int = 0, patience: int = 45) -> None:
        """Each push has a branch of its own, since a lost node leaves its branch locked."""
        content = os.urandom(size or random.choice([100, 30_000, 30_000, _CHUNKED]))
        blob = self.git(node, "hash-object", "-w", "--stdin", stdin=content).out.strip()
        tree = self.git(node, "mktree", stdin=f"100644 blob {blob}\tfile\n".encode()).out.strip()
        commit = self.git(node, "commit-tree", "-m", "more", tree).out.strip()
        branch = f"refs/heads/at-{time.time_ns()}"
        done = self.git(node, "push", "origin", f"{commit}:{branch}", patience=patience)
        if done.exit:
            raise Unanswered(str(done))
        self.branches[branch] = commit

    def abandon_upload(self, node: str) -> None:
        """Begin an upload without a length, and hang up at its early answer."""
        with Site(DOMAIN, self.addresses[node], self.authority.read_text()).open() as connection:
            head = f"POST /repository/git-receive-pack HTTP/1.1\r\nHost: {DOMAIN}\r\n"
            connection.sendall(f"{head}Transfer-Encoding: chunked\r\n\r\n100000\r\n".encode() + bytes(50_000))
            assert connection.recv(12) == b"HTTP/1.1 401"

    @contextmanager
    def working(self) -> Iterator[None]:
        """Send requests to random nodes, and wait for the last answers."""
        ended = threading.Event()

        def repeat(work: Callable[[str], None], pause: float) -> None:
            while not ended.wait(pause):
                with suppress(NotSent):
                    try:
                        work(random.choice(list(self.addresses)))
                    except Unanswered:
                        ended.wait(1)

        pauses = {partial(self.change_file, tree): 0.05 for tree in self.trees}
        pauses |= {self.add_row: 0.5, self.add_key: 0.2, self.push: 2}
        with ThreadPoolExecutor(len(pauses)) as pool:
            futures = [pool.submit(repeat, work, pause) for work, pause in pauses.items()]
            try:
                yield
            finally:
                ended.set()
        for future in futures:
            future.result()

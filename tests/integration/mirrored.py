"""A cluster from a file, whose services show what the proxy sends them."""

import os
import re
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from .checkout import Checkout
from .lab import Cluster, Home, machine
from .web import Site, node_addresses, own_authority

NAME = f"web-{os.getpid()}"
DOMAIN = "shop.example.org"
FILE = f"""\
name: {NAME}
services:
  web:
    source: ./mirror
    command: /usr/bin/python3 app.py 8000 web
    user: nobody
    ready: http://127.0.0.1:8000/ready
    monitor: 2
    min-uptime: 1
    copies: all
    domain: [{DOMAIN}, www.example.org]
    port: 8000
    drain-timeout: 7
"""


@dataclass
class Mirrored(Checkout):
    @property
    def cluster(self) -> Cluster:
        return Cluster(self.home, NAME)

    def sites(self, authority: str = "", name: str = DOMAIN) -> list[Site]:
        """The name at each node."""
        authority = authority or own_authority(self.cluster)
        return [Site(name, address, authority) for address in node_addresses(self.cluster)]

    def next_version(self, code: str = "") -> int:
        """Edit the application; `code` runs before it serves."""
        app = self.folder / "mirror/app.py"
        version = int(re.findall(r"VERSION = (\d+)", app.read_text())[0]) + 1
        app.write_text(re.sub(r"VERSION = .*", f"VERSION = {version}{code and '; ' + code}", app.read_text()))
        return version


@contextmanager
def mirrored(folder: Path, suite: str) -> Iterator[Mirrored]:
    shutil.copytree(Path(__file__).with_name("mirror"), folder / "alice/mirror")
    operator = Mirrored(Home(folder / "home"), folder / "alice")
    operator.file.write_text(f"suite: {suite}\n{FILE}")
    try:
        operator.up()
        yield operator
    finally:
        if (operator.home.path / "clusters" / NAME / "spec.json").exists():
            machine("purge", operator.cluster.id)

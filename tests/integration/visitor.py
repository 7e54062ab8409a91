"""Visitors who know only a URL.  Their resolver is Debian's Unbound, which caches as a provider's does."""

import os
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.nameserver import ZONE, NameServer, daemon

from .lab import SUDO, Done, call
from .programs import require

PATIENCE = 10  # seconds
_BETWEEN_VISITS = 0.5
# It refuses all other names, and so never asks a root server.
_CONFIGURATION = """\
server:
  interface: {address}
  do-ip6: no
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  module-config: iterator
  do-not-query-localhost: no
  local-zone: "." refuse
  local-zone: "{zone}." transparent
forward-zone:
  name: "."
  forward-addr: {server.address}@{server.port}
"""


@dataclass(frozen=True)
class Visit:
    """`began` is a time.monotonic()."""

    began: float
    done: Done

    @property
    def served(self) -> bool:
        return self.done.exit == 0


@dataclass(frozen=True)
class Visitor:
    folder: Path

    def trust(self, authority: str) -> None:
        """Accept the certificates of that authority, given in PEM."""
        (self.folder / "authority.crt").write_text(authority)

    def curl(self, url: str, *more: str, patience: int = PATIENCE) -> Visit:
        began = time.monotonic()
        # With --max-time, curl would divide that time among the addresses.
        options = ["-fsSL", "--noproxy", "*", "--cacert", str(self.folder / "authority.crt")]
        return Visit(began, self._run("timeout", str(patience), "curl", *options, *more, url))

    def chromium(self, url: str) -> str:
        """The page as HTML.  Only curl checks certificates."""
        options = ["--headless", "--no-sandbox", "--no-proxy-server", "--disable-background-networking"]
        options += ["--ignore-certificate-errors", "--incognito", f"--user-data-dir={self.folder}/chromium"]
        return self._run("timeout", "100", require("chromium", "chromium"), *options, "--dump-dom", url).out

    @contextmanager
    def arriving(self, url: str) -> Iterator[list[Visit]]:
        """New visitors arrive twice a second, however long the earlier ones wait."""
        visits: list[Visit] = []
        ended = threading.Event()
        with ThreadPoolExecutor(64) as pool:

            def send() -> None:
                while not ended.wait(_BETWEEN_VISITS):
                    pool.submit(lambda: visits.append(self.curl(url)))

            sender = pool.submit(send)
            try:
                yield visits
            finally:
                ended.set()
                sender.result()

    def _run(self, *command: str) -> Done:
        """Only this command sees the other resolv.conf."""
        script = 'mount --bind "$0" /etc/resolv.conf && exec "$@"'
        return call(
            [*SUDO, "unshare", "--mount", "sh", "-c", script, str(self.folder / "resolv.conf"), *command]
        )


@contextmanager
def visitor(folder: Path, server: NameServer) -> Iterator[Visitor]:
    folder = folder / "visitor"
    folder.mkdir()
    # resolv.conf cannot name a port.
    address = f"127.53.{os.getpid() // 250 % 250}.{os.getpid() % 250 + 1}"
    (folder / "resolv.conf").write_text(f"nameserver {address}\n")
    (folder / "unbound.conf").write_text(_CONFIGURATION.format(address=address, zone=ZONE, server=server))
    command = [*SUDO, require("/usr/sbin/unbound", "unbound"), "-d", "-c", str(folder / "unbound.conf")]
    with daemon(folder, command, "start of service"):
        yield Visitor(folder)

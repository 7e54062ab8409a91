"""A node's ACME client on this host, with the real dehydrated and pebble."""

import json
import os
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest

from fabfile.core.proxy.acme import document, file_name
from fabfile.effects import web_certificates
from tests.builders import spec

from . import programs
from .pebble import Pebble, pebble

NAME = "shop.example.org"


class Challenges(SimpleHTTPRequestHandler):
    """Serves the files of dehydrated, as the proxy would answer."""

    def translate_path(self, path: str) -> str:
        token = path.rpartition("/")[2]
        return next(map(str, Path(self.directory).glob(f"*/challenges/{token}")), "")


@dataclass
class Client:
    """The client's folder.  Here the name leads to nothing on port 80, but the authority finds it."""

    folder: Path
    directory: Pebble
    account: bytes

    def renew(self, *, check: bool = False, addresses: tuple[str, ...] = ("127.0.0.2",)) -> str:
        """Run the client once.  Returns its problem."""
        acme = self.folder / "acme"
        cluster = spec(acme=self.directory.directory, acme_check=check)
        files = json.loads(document(cluster, [NAME], self.account, "thumbprint", self.directory.root))
        for name, text in files.items():
            (acme / name).write_text(text)
        (self.folder / "hosts").write_text("".join(f"{address} {NAME}\n" for address in addresses))
        mounts = f"mount --bind {self.folder}/hosts /etc/hosts"
        command = ["unshare", "--mount", "sh", "-ec", f"{mounts}; bash {acme}/renew"]
        subprocess.run(command, env={"PATH": f"{self.folder}/bin:{os.environ['PATH']}"}, check=True)
        problem = acme / f"{NAME}.problem"
        return problem.read_text() if problem.exists() else ""

    def stop_clock(self) -> None:
        """All attempts fall into one second, as quick ones do."""
        date = self.folder / "bin/date"
        date.parent.mkdir()
        date.write_text(f'#!/bin/sh\n[ "$*" = +%s ] || exec /bin/date "$@"\necho {time.time():.0f}\n')
        date.chmod(0o755)

    def pass_minutes(self, minutes: int) -> None:
        [failed] = self.folder.glob(f"acme/*/{NAME}.failed")
        earlier = failed.stat().st_mtime - minutes * 60
        os.utime(failed, (time.time(), earlier))

    @property
    def certificate(self) -> Path:
        return self.folder / "depot" / file_name(spec(acme=self.directory.directory), NAME)


@contextmanager
def acme_client(folder: Path, *, answers: bool = True, bad_nonces: int = 0) -> Iterator[Client]:
    if os.geteuid() != 0:
        pytest.skip("it needs root, to give the client another /etc/hosts")
    programs.require("pebble", "pebble")
    programs.require("dehydrated", "dehydrated")
    served = folder / ("acme" if answers else "nothing")
    with (
        ThreadingHTTPServer(("127.0.0.1", 0), partial(Challenges, directory=str(served))) as server,
        pebble(
            folder, "127.0.0.1", "127.0.0.1", 3600, bad_nonces=bad_nonces, port_80=server.server_port
        ) as ca,
    ):
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for name in ("acme", "depot"):
            (folder / name).mkdir()
        try:
            yield Client(folder, ca, web_certificates.account_key())
        finally:
            server.shutdown()

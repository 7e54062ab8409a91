"""Debian's pebble on this host: an ACME directory, and the DNS that it asks."""

import itertools
import json
import os
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.request import HTTPSHandler, ProxyHandler, build_opener

from fabfile.effects import certificates
from fabfile.effects.host import free_port, reaches

from .lab import eventually

_PORTS = itertools.count(14000)


@dataclass(frozen=True)
class Pebble:
    """`root` verifies the directory, and `authority` the certificates that it issues."""

    directory: str
    root: str
    authority: str
    log: Path

    def orders(self) -> int:
        return self.log.read_text().count("POST /order-plz")


@contextmanager
def pebble(
    folder: Path, host: str, target: str, lifetime: int, *, bad_nonces: int = 0, port_80: int = 80
) -> Iterator[Pebble]:
    """A directory at the address `host`, for which every name leads to `target`.

    If `target` is HOST:PORT, it is the name server that the directory asks instead.

    lifetime    in seconds
    bad_nonces  the percentage of good nonces that it rejects
    port_80     the port at which it looks for challenges
    """
    # Another URL each time, since it is another authority.
    port = free_port(next(_PORTS))
    management, dns, dns_management = (free_port(wanted) for wanted in (15000, 8053, 8055))
    issuer = certificates.authority("pebble's own")
    (folder / "server.pem").write_bytes(certificates.issue(issuer, [host], client=False))
    settings = {
        "listenAddress": f"{host}:{port}",
        "managementListenAddress": f"{host}:{management}",
        "certificate": str(folder / "server.pem"),
        "privateKey": str(folder / "server.pem"),
        "httpPort": port_80,
        "tlsPort": 443,
        "certificateValidityPeriod": lifetime,
    }
    (folder / "pebble.json").write_text(json.dumps({"pebble": settings}))
    resolver = ["pebble-challtestsrv", f"-dns01=127.0.0.1:{dns}", f"-management=127.0.0.1:{dns_management}"]
    resolver += [f"-defaultIPv4={target}", "-defaultIPv6=", "-http01=", "-https01=", "-tlsalpn01="]
    has_name_server = ":" in target
    name_server = target if has_name_server else f"127.0.0.1:{dns}"
    server = ["pebble", f"-config={folder}/pebble.json", f"-dnsserver={name_server}"]
    environment = {"PATH": os.environ["PATH"], "PEBBLE_VA_NOSLEEP": "1"}
    environment["PEBBLE_WFE_NONCEREJECT"] = str(bad_nonces)

    log = folder / "pebble.log"
    with ExitStack() as stack:
        output = stack.enter_context(log.open("w"))
        for command in [server] if has_name_server else [resolver, server]:
            process = subprocess.Popen(command, env=environment, stdout=output, stderr=output)
            stack.enter_context(process)
            stack.callback(process.kill)
        # Its log announces each port before it listens there.
        eventually(
            lambda: reaches(host, port) and reaches(host, management), within=10, what="pebble listens"
        )

        root = certificates.public(issuer).decode()
        opener = build_opener(ProxyHandler({}), HTTPSHandler(context=ssl.create_default_context(cadata=root)))
        with opener.open(f"https://{host}:{management}/roots/0", timeout=10) as response:
            authority = response.read().decode()
        yield Pebble(f"https://{host}:{port}/dir", root, authority, log)

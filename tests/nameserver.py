"""Debian's BIND on this host, with one zone that takes dynamic updates.  It asks no other server."""

import base64
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import dns.message
import dns.query
import dns.rcode
import dns.tsig
import dns.update
import dns.zone

from fabfile.effects.host import free_port
from tests.integration.lab import eventually
from tests.integration.programs import require

ZONE = "example.org"
_CONFIGURATION = """\
key cluster {{ algorithm hmac-sha256; secret "{secret}"; }};
key spare {{ algorithm hmac-sha256; secret "{secret}"; }};
key reader {{ algorithm hmac-sha256; secret "{secret}"; }};
controls {{ }};
options {{
  directory "{folder}"; pid-file none; session-keyfile none;
  listen-on port {port} {{ {address}; }}; listen-on-v6 {{ none; }};
  recursion no; notify no; dnssec-validation no; allow-transfer {{ any; }};
}};
zone "{zone}" {{ type primary; file "zone"; allow-update {{ key cluster; key spare; }}; }};
"""
_RECORDS = """\
$TTL 3600
@ SOA ns hostmaster 1 3600 600 86400 5
@ NS ns
@ MX 10 mail
@ TXT "v=spf1 mx -all"
ns A {address}
mail A 192.0.2.25
"""


@dataclass(frozen=True)
class NameServer:
    """It has the keys `cluster` and `spare`, and `reader`, which may not change the zone."""

    address: str
    port: int
    secret: str
    process: subprocess.Popen[bytes]

    @property
    def server(self) -> str:
        return f"{self.address}:{self.port}"

    @property
    def line(self) -> str:
        """The line of a cluster file.  Export token() as DNS_TOKEN."""
        return f'dns: {{provider: rfc2136, token: DNS_TOKEN, server: "{self.server}"}}\n'

    def token(self, key: str = "cluster") -> str:
        return f"hmac-sha256:{key}:{self.secret}"

    def values(self, name: str, record_type: str = "A") -> set[str]:
        response = dns.query.tcp(dns.message.make_query(name, record_type), self.address, 10, self.port)
        return {data.to_text().strip('"') for rrset in response.answer for data in rrset}

    def put(self, name: str, record_type: str, *values: str) -> None:
        """Replace a record set, as the owner of the zone would."""
        update = dns.update.UpdateMessage(ZONE)
        update.use_tsig(dns.tsig.Key("cluster", self.secret))
        update.delete(f"{name}.", record_type)
        for value in values:
            update.add(f"{name}.", 3600, record_type, value)
        assert dns.query.tcp(update, self.address, 10, self.port).rcode() == dns.rcode.NOERROR

    def lines(self) -> set[str]:
        """The whole zone.  The serial number in its SOA record counts the changes."""
        zone = dns.zone.Zone(ZONE)
        dns.query.inbound_xfr(self.address, zone, port=self.port, lifetime=10)
        return set(zone.to_text().splitlines())


@contextmanager
def daemon(folder: Path, command: list[str], ready: str) -> Iterator[subprocess.Popen[bytes]]:
    """A server, once it has logged that text."""
    log = folder / "log"
    with log.open("w") as out, subprocess.Popen(command, stdout=out, stderr=out) as process:
        try:
            eventually(lambda: ready in log.read_text(), within=60, what=f"{log} says {ready!r}")
            yield process
        finally:
            process.terminate()


@contextmanager
def name_server(folder: Path, address: str = "127.0.0.1") -> Iterator[NameServer]:
    """A server for ZONE at an address of this host, such as the gateway of some machines."""
    folder = folder / "bind"
    folder.mkdir()
    port = free_port(0)
    secret = base64.b64encode(os.urandom(32)).decode()
    settings = _CONFIGURATION.format(folder=folder, address=address, port=port, secret=secret, zone=ZONE)
    (folder / "named.conf").write_text(settings)
    (folder / "zone").write_text(_RECORDS.format(address=address))
    command = [require("/usr/sbin/named", "bind9"), "-g", "-n", "1", "-c", str(folder / "named.conf")]
    with daemon(folder, command, " running\n") as process:
        yield NameServer(address, port, secret, process)

"""Orders by the DNS challenge, with the real dehydrated, Pebble and BIND.  Pebble asks through a cache."""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import asdict, dataclass, replace
from pathlib import Path

import pytest

from fabfile.core.proxy import acme
from fabfile.core.spec.dns import Dns
from fabfile.effects import web_certificates
from fabfile.effects.host import free_port
from tests.builders import spec
from tests.integration.pebble import Pebble, pebble
from tests.integration.programs import require
from tests.nameserver import ZONE, NameServer, daemon
from tests.node.launch import FOLDER

from .conftest import account

TTL = 5  # also that of a missing record in the zone
_RESOLVER = """\
server:
  interface: 127.0.0.1@{port}
  do-ip6: no
  username: ""
  chroot: ""
  pidfile: ""
  use-syslog: no
  module-config: iterator
  do-not-query-localhost: no
forward-zone:
  name: "."
  forward-addr: 127.0.0.1@{zone_port}
"""
# The program of a node, with the account that its cluster would give it.  With the file `lag`, the
# name server still has a former value.
_LAUNCHER = """\
import os, sys
if os.path.exists("lag"):
    os.remove("lag")
    sys.argv[-1] = "former"
sys.path.insert(0, {data!r})
from sirikata_node.dns import challenge, node
from sirikata_node.shared import dns_cib as cib
from sirikata_node.shared.dns_providers import provider
challenge.CHALLENGES = "removed"
node.cluster = cib.Cluster
node.account = lambda parameters: provider.Account(**{account!r})
node.require_quorum = lambda: None
sys.exit(challenge.main(sys.argv[2:]))
"""


@dataclass
class Client:
    folder: Path
    authority: Pebble

    def order(self, *names: str) -> dict[str, str]:
        """The problems by name.  All other names must have a certificate."""
        cluster = spec(acme=self.authority.directory)
        cluster = replace(cluster, provider="adhoc", dns=Dns(provider="rfc2136"))
        files = acme.document(cluster, names, web_certificates.account_key(), "", self.authority.root)
        launcher = f"{sys.executable} {self.folder}/launch"
        for file, text in json.loads(files).items():
            path = self.folder / "acme" / file
            path.write_text(text.replace("/usr/lib/sirikata-cluster/launch", launcher))
            path.chmod(0o700)
        subprocess.run([self.folder / "acme/renew"], env={"PATH": os.environ["PATH"]}, check=True)

        problems = {path.stem: path.read_text() for path in self.folder.glob("acme/*.problem")}
        for name in names:
            if name.replace("*", "_") not in problems:
                pem = (self.folder / "depot" / acme.file_name(cluster, name)).read_bytes()
                certificate = web_certificates.read(pem)
                assert certificate.names == (name,)
                assert len(web_certificates.read_chain(pem)) == 2
                assert web_certificates.tls_failure(certificate) == ""
        return problems


@pytest.fixture
def client(bind: NameServer, tmp_path: Path) -> Iterator[Client]:
    require("pebble", "pebble")
    require("dehydrated", "dehydrated")
    for name in ("acme", "depot"):
        (tmp_path / name).mkdir()
    settings = asdict(replace(account("rfc2136", bind.server, bind.token()), ttl=TTL))
    (tmp_path / "launch").write_text(_LAUNCHER.format(data=str(FOLDER), account=settings))
    port = free_port(0)
    (tmp_path / "unbound.conf").write_text(_RESOLVER.format(port=port, zone_port=bind.port))
    resolver = [require("/usr/sbin/unbound", "unbound"), "-d", "-c", str(tmp_path / "unbound.conf")]
    with (
        daemon(tmp_path, resolver, "start of service"),
        pebble(tmp_path, "127.0.0.1", f"127.0.0.1:{port}", 3600) as authority,
    ):
        yield Client(tmp_path, authority)


def test_a_wildcard_and_its_parent_are_ordered_back_to_back(client: Client) -> None:
    assert client.order(f"*.{ZONE}", ZONE) == {}
    assert client.authority.orders() == 2


def test_an_order_is_repeated_if_the_authority_has_seen_a_former_record(client: Client) -> None:
    (client.folder / "acme/lag").touch()
    assert client.order(ZONE) == {}
    assert client.authority.orders() == 2


def test_a_long_name_and_a_delegated_one_get_certificates_beside_one_that_cannot(
    client: Client, bind: NameServer
) -> None:
    bind.put(f"_acme-challenge.shop.{ZONE}", "CNAME", f"proofs.{ZONE}.")
    bind.put(f"_acme-challenge.blog.{ZONE}", "CNAME", "proofs.example.net.")
    problems = client.order(f"blog.{ZONE}", f"{'a' * 60}.{ZONE}", f"shop.{ZONE}")
    assert list(problems) == [f"blog.{ZONE}"]
    assert "is a CNAME that leads to proofs.example.net" in problems[f"blog.{ZONE}"]

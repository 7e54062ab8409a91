"""The depots of two nodes on the loopback, with real TLS.  The second one fetches from the first."""

import hashlib
import os
import socket
import subprocess
import sys
import threading
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import pytest

from fabfile.effects import certificates
from fabfile.node import corosync, master
from fabfile.node.depot import refresh, server, store, suppliers
from fabfile.node.releases import archives
from fabfile.node.shared.contract import SERVED_ARCHIVES
from tests.node.launch import FOLDER

AUTHORITY = certificates.authority("Puppet")
MEMBERS = "".join(
    f"node {{\n name: node{index}\n ring0_addr: 127.0.0.{index + 1}\n}}\n" for index in range(2)
)
SERVER = """
import socket, sys
from sirikata_node import corosync
from sirikata_node.depot import server, store
from sirikata_node.shared.releases import layout
top = sys.argv[1]
corosync.CONFIGURATION = f"{top}/corosync.conf"
store.FOLDER = layout.ROOT = f"{top}/peer"
server.serve(socket.socket(fileno=0), {"ssldir": f"{top}/ssl", "certname": "node0.demo"})
"""


@dataclass
class Pair:
    top: Path

    def agent(self, certname: str = "node1.demo", issuer: bytes = AUTHORITY) -> dict[str, str]:
        """The settings of a node with that certificate, whose Puppet master is down."""
        pem = certificates.issue(issuer, [certname], client=True)
        for folder in ("certs", "private_keys"):
            (self.top / "ssl" / folder).mkdir(parents=True, exist_ok=True)
            (self.top / "ssl" / folder / f"{certname}.pem").write_bytes(pem)
        (self.top / "ssl/certs/ca.pem").write_bytes(certificates.public(AUTHORITY))
        return {"ssldir": f"{self.top}/ssl", "certname": certname, "server": "127.0.0.9"}

    def offer(self, name: str, content: bytes) -> None:
        path = self.top / "peer" / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(content)

    def accept(self, listener: socket.socket) -> None:
        """Start a server for each connection, as systemd does."""
        environment = os.environ | {"PYTHONPATH": str(FOLDER)}
        with suppress(OSError):
            while True:
                with listener.accept()[0] as connection:
                    command = [sys.executable, "-c", SERVER, str(self.top)]
                    subprocess.run(command, stdin=connection, env=environment, check=False)


@pytest.fixture
def pair(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Pair]:
    made = Pair(tmp_path)
    made.agent("node0.demo")
    (tmp_path / "corosync.conf").write_text(MEMBERS)
    monkeypatch.setattr(corosync, "CONFIGURATION", f"{tmp_path}/corosync.conf")
    monkeypatch.setattr(store, "FOLDER", f"{tmp_path}/own")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        monkeypatch.setattr(suppliers, "PORT", listener.getsockname()[1])
        monkeypatch.setattr(master, "PORT", listener.getsockname()[1])
        thread = threading.Thread(target=made.accept, args=[listener])
        thread.start()
        yield made
        listener.shutdown(socket.SHUT_RDWR)
        thread.join()
    archives._suppliers.cache_clear()


@pytest.mark.parametrize(("serial", "kept"), [(b"8\n", b"theirs"), (b"7\n", b"ours"), (b"", b"ours")])
def test_only_a_newer_document_of_another_node_replaces_ours(pair: Pair, serial: bytes, kept: bytes) -> None:
    store.update("proxy.json", b"ours", 7)
    pair.offer("proxy.json", b"theirs")
    pair.offer("proxy.json.serial", serial)

    refresh.refresh(pair.agent(), ["proxy.json"])

    assert store.read("proxy.json") == kept
    assert os.stat(store.path("proxy.json")).st_mode & 0o777 == 0o600


def test_an_archive_comes_from_a_node_unless_it_is_damaged(
    pair: Pair, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(master, "agent_settings", pair.agent)
    sha256 = hashlib.sha256(b"layer").hexdigest()
    target = pair.top / "download"

    pair.offer(f"images/blobs/{sha256}", b"layer")
    archives.download(SERVED_ARCHIVES + sha256, sha256, str(target))
    assert target.read_bytes() == b"layer"

    pair.offer(f"images/blobs/{sha256}", b"other")
    with pytest.raises(archives.Rejected, match=r"the checksum of \S+ from node0"):
        archives.download(SERVED_ARCHIVES + sha256, sha256, str(target))


@pytest.mark.parametrize(
    ("certname", "issuer", "address"),
    [
        pytest.param("node1.other", AUTHORITY, "127.0.0.2", id="another cluster of the same master"),
        pytest.param("node2.demo", AUTHORITY, "127.0.0.2", id="a removed node"),
        pytest.param("node1.demo", AUTHORITY, "127.0.0.3", id="a replaced host"),
        pytest.param("node1.demo", certificates.authority("other"), "127.0.0.2", id="another authority"),
    ],
)
def test_a_client_that_is_no_member_gets_nothing(
    pair: Pair, certname: str, issuer: bytes, address: str
) -> None:
    pair.offer("releases.json", b"secrets")
    settings = pair.agent(certname, issuer) | {"server": "node0.demo"}
    opening = master.connect(settings, 60, address=("127.0.0.1", suppliers.PORT), source=(address, 0))

    with pytest.raises(OSError, match=r"(?i)closed|reset|broken|eof|unknown ca"), opening as connection:
        master.get(connection, "releases.json")


@pytest.mark.parametrize("name", ["../shared/record", "..", ".lock", "sirikata/../x", "/etc/shadow", "a%2fb"])
def test_no_url_leads_out_of_the_depot(name: str) -> None:
    assert server.file_at(f"/puppet/v3/file_content/cluster/{name}") == ""

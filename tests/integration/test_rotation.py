"""The certificate authorities of a cluster are replaced under writes."""

import socket
import ssl
import time
from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile.core.team.rotation import ACTIONS, PUPPET, SIGN

from .lab import Home
from .stores import Stores
from .web import node_addresses
from .website import await_service, describe_shop, sql

# The files by which a node logs in to the servers of the others, and the ports of these servers.
LOGINS = {
    "/etc/sirikata-cluster/etcd/node.pem": (12379, 12380, 25432),
    "/etc/sirikata-cluster/redis/queue/node.pem": (12450, 12460),
    "/etc/sirikata-cluster/volumes/node.pem": (24007,),
    "/etc/sirikata-cluster/proxy/peer.pem": (12443, 12444),
}
AGENT = "/var/lib/puppet/ssl/certs/node0.* /var/lib/puppet/ssl/private_keys/node0.*"

Login = tuple[str, int, Path]


@pytest.fixture(scope="module")
def shop(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    made = describe_shop(home, tmp_path_factory.mktemp("rotation"), suite)
    made.up()
    yield made
    made.cluster.ok("down", "--delete-data")


def copy_logins(shop: Stores, folder: Path) -> list[Login]:
    """The address and port of each server, with a copy of the certificate that node0 has for it."""
    folder.mkdir()
    addresses = node_addresses(shop.cluster)
    master = shop.machine("puppet").said("hostname -I").split()[0]
    servers = {AGENT: [(master, 8140)]}
    for path, ports in LOGINS.items():
        servers[path] = [(address, port) for address in addresses for port in ports]

    logins = []
    for number, (paths, endpoints) in enumerate(servers.items()):
        copy = folder / f"{number}.pem"
        copy.write_text(shop.machine("node0").said(f"cat {paths}"))
        logins += [(address, port, copy) for address, port in endpoints]
    return logins


def is_accepted(login: Login) -> bool:
    address, port, certificate = login
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    # With TLS 1.3, a client learns of a refusal only after the handshake.
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    # The Puppet server would promise a session ticket, and send none.
    context.options |= ssl.OP_NO_TICKET
    context.load_cert_chain(certificate)
    with socket.create_connection((address, port), timeout=30) as plain:
        try:
            context.wrap_socket(plain).close()
        except (ssl.SSLError, ConnectionError):
            return False
    return True


def interrupt(shop: Stores, task: str, *texts: str) -> None:
    """Kill a command once it has printed those texts, one after the other."""
    with shop.cluster.home.start(task, shop.cluster.name) as command:
        assert command.stderr
        lines = []
        for text in texts:
            for line in command.stderr:
                lines.append(line)
                if text in line:
                    break
            else:
                pytest.fail("".join(lines))
        command.kill()


@pytest.mark.timeout(2400)  # a new cluster, and three commands that restart its servers
def test_an_interrupted_rotation_ends_all_former_certificates_and_loses_no_write(
    shop: Stores, tmp_path: Path
) -> None:
    await_service(shop)
    began = time.time()
    assert sql(shop, "create table kept as select 42") == "SELECT 1"
    former = copy_logins(shop, tmp_path / "former")
    assert [login for login in former if not is_accepted(login)] == []

    interrupt(shop, "corosync.rotate-key", ACTIONS[PUPPET], "configure the Puppet master")
    interrupt(shop, "corosync.rotate-key", ACTIONS[SIGN], "configure the servers of db")
    await_service(shop)
    assert "postgresql-ca.crt need the new one" in shop.up().err

    await_service(shop)
    assert [login for login in former if is_accepted(login)] == []
    assert [login for login in copy_logins(shop, tmp_path / "new") if not is_accepted(login)] == []
    assert sql(shop, "table kept") == "42"
    assert shop.require_all_files()
    assert shop.lost_keys(began) == []
    assert shop.steps() == []

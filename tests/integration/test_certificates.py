"""Certificates of the proxy: the user's own, and those of an ACME directory."""

import json
import os
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.effects import certificates

from . import programs
from .acme_client import acme_client
from .lab import Home, eventually, machine
from .mirrored import DOMAIN, Mirrored, mirrored
from .pebble import Pebble, pebble
from .web import PING, PONG, Site, load, open_websocket

DAY = 24 * 3600


@pytest.fixture(scope="module")
def shop(real_machines: None, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mirrored]:
    programs.require("pebble", "pebble")
    with mirrored(tmp_path_factory.mktemp("certificates"), suite) as operator:
        yield operator


@contextmanager
def with_keys(shop: Mirrored, keys: str, **secrets: str) -> Iterator[Mirrored]:
    """The operator with those variables, and with those lines in the file for the time of the block."""
    text = shop.file.read_text()
    shop.file.write_text(keys + text)
    try:
        yield replace(shop, home=Home(shop.home.path, secrets))
    finally:
        shop.file.write_text(text)


@contextmanager
def with_acme(shop: Mirrored, folder: Path, lifetime: int) -> Iterator[tuple[Mirrored, Pebble]]:
    """Only DOMAIN leads to the cluster.  Local machines have no DNS, so their hosts files say so."""
    address = shop.cluster.spec()["proxy_ip"]
    for index in range(3):
        shop.cluster.machine(index).said(f"echo '{address} {DOMAIN}' >>/etc/hosts")
    with (
        pebble(folder, address.rpartition(".")[0] + ".1", address, lifetime) as directory,
        with_keys(shop, f"acme: {directory.directory}\nacme-root: ROOT\n", ROOT=directory.root) as operator,
    ):
        yield operator, directory


def serials(sites: list[Site]) -> set[int | None]:
    served = [site.certificate() for site in sites]
    return {certificate.serial_number if certificate else None for certificate in served}


def test_a_certificate_of_the_user_serves_its_names_and_is_replaced_by_its_secret(
    shop: Mirrored, tmp_path: Path
) -> None:
    issuer = certificates.authority("a company")
    first = certificates.issue(issuer, [DOMAIN], client=False).decode()
    sites = shop.sites(certificates.public(issuer).decode())
    with with_keys(shop, "certificates: [SHOP]\n", SHOP=first) as operator:
        operator.up()
        [before] = serials(sites)
        assert before is not None
        assert None not in serials(shop.sites(name="www.example.org"))

        (tmp_path / "new.pem").touch(0o600)
        (tmp_path / "new.pem").write_bytes(certificates.issue(issuer, ["*.example.org"], client=False))
        with load(sites, slow=False) as result:
            shop.cluster.ok("secrets.set", "SHOP", f"--file={tmp_path}/new.pem")
        assert result.failures == []
        [after] = serials([*sites, replace(sites[0], name="www.example.org")])
        assert after not in (None, before)
        assert "is used by the proxy" in shop.cluster.fab("secrets.remove", "SHOP").err
    shop.up()
    assert None not in serials(shop.sites())


def test_a_certificate_renews_without_this_host_and_one_that_cannot_raises_an_alert(
    shop: Mirrored, tmp_path: Path
) -> None:
    with with_acme(shop, tmp_path, lifetime=120) as (operator, directory):
        sites = shop.sites(directory.authority)
        done = operator.up()
        assert "www.example.org gets no certificate: DNS has no address for it" in done.err
        assert directory.orders() == 1
        [first] = serials(sites)
        assert first is not None

        # So short a certificate may expire before the timers have brought the next one.
        def served() -> set[str]:
            files = "sha256sum /etc/sirikata-cluster/proxy/acme-*"
            return {shop.cluster.machine(index).said(files) for index in range(3)}

        before = served()
        others = shop.sites(name="www.example.org")
        with load(others) as result, open_websocket(sites[0]) as websocket:
            eventually(lambda: served().isdisjoint(before), within=60, what="all nodes have a new one")
            eventually(lambda: None not in serials(sites), within=20, what="all nodes serve a new one")
            websocket.sendall(PING)
            assert websocket.recv(2) == PONG
        assert first not in serials(sites)
        assert (result.failures, result.endings) == ([], [])

    def is_reported() -> bool:
        problems = " ".join(shop.cluster.status()["problems"])
        timeline = shop.cluster.ok("cluster.timeline").out
        return all(f"the certificate of {DOMAIN} " in text for text in (problems, timeline))

    eventually(is_reported, within=60, what="an alert about the certificate")
    shop.up()
    assert shop.cluster.status()["problems"] == []
    for index in range(3):
        assert (
            shop.cluster.machine(index).said("find /etc/sirikata-cluster -name acme -o -name 'acme-*'") == ""
        )


def test_a_certificate_survives_new_machines_without_another_order(shop: Mirrored, tmp_path: Path) -> None:
    cluster = shop.cluster
    with with_acme(shop, tmp_path, lifetime=90 * DAY) as (operator, directory):
        operator.up()
        ordered = serials(shop.sites(directory.authority))
        assert None not in ordered
        assert operator.colleague("bob").steps() == []

        # Like one that a node has renewed since the last command.
        secrets = shop.home.path / "clusters" / cluster.name / "secrets"
        saved = max(secrets.glob(f"acme-*-{DOMAIN}.pem"), key=os.path.getmtime)
        saved.unlink()
        assert machine("remove", cluster.id, "puppet").exit == 0
        operator.up()
        cluster.ok("cluster.nodes.replace", "1")
        assert serials(shop.sites(directory.authority)) == ordered

        saved.unlink()
        cluster.ok("down")
        operator.up()
        assert serials(shop.sites(directory.authority)) == ordered
        assert directory.orders() == 1
        assert json.loads(cluster.ok("service.status", "web", "--json").out)["state"] == "running"


def test_a_node_that_does_not_reach_its_own_name_orders_without_the_check(tmp_path: Path) -> None:
    with acme_client(tmp_path) as client:
        assert "set 'acme-check: false'" in client.renew(check=True)
        assert client.directory.orders() == 0
        assert client.renew(check=False) == ""
        assert client.certificate.exists()


def test_a_rejected_nonce_costs_no_pause(tmp_path: Path) -> None:
    with acme_client(tmp_path, bad_nonces=5) as client:
        client.stop_clock()
        # An order takes about eight nonces, so ten orders meet a rejection with a probability of 98 %.
        for _ in range(10):
            assert client.renew() == ""
            client.certificate.unlink()


def test_pauses_grow_until_the_name_gets_other_addresses(tmp_path: Path) -> None:
    with acme_client(tmp_path, answers=False) as client:
        pauses = []
        for _ in range(8):
            pauses += re.findall(r"after (\d+) minutes", client.renew())
            client.pass_minutes(int(pauses[-1]) - 2)
            client.renew()
            client.pass_minutes(3)
        assert pauses == ["20", "40", "80", "160", "320", "640", "720", "720"]
        assert client.directory.orders() == len(pauses)

        client.renew()
        client.pass_minutes(91)
        problem = client.renew(addresses=("127.0.0.2", "::ffff:127.0.0.3"))
        assert client.directory.orders() == len(pauses) + 2
        assert "its AAAA record ::ffff:127.0.0.3 first" in problem


def test_the_client_orders_although_a_power_cut_has_emptied_its_files(tmp_path: Path) -> None:
    with acme_client(tmp_path) as client:
        assert client.renew() == ""
        client.certificate.unlink()
        for path in tmp_path.glob("acme/*/**/*"):
            if path.is_file():
                path.write_bytes(b"")
        assert client.renew() == ""
        assert client.certificate.exists()

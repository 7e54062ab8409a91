"""Machines boot and rejoin by themselves after a power cut that forgets, whatever was being changed."""

import shlex
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import yaml

from . import programs
from .lab import Home, eventually, machine
from .mirrored import DOMAIN
from .pebble import pebble
from .stores import Stores
from .website import await_service, describe_shop, sites

ALL = ("puppet", "node0", "node1", "node2")
# The holders of the team's locks count only while their connections last.
SET_UP = """
cd / && set -- etc/sirikata-cluster etc/systemd/system etc/corosync etc/puppet etc/ssh var/lib/puppet/ssl \
  opt/sirikata-cluster usr/lib/sirikata-cluster usr/local/lib/sirikata-cluster
find "$@" ! -name holder ! -name 'deploying.*' \
  -printf '%p %m %u %l\n' -type f -exec sha256sum {} + 2>/dev/null || :
"""


@pytest.fixture(scope="module")
def shop(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    made = describe_shop(home, tmp_path_factory.mktemp("power"), suite)
    made.up()
    yield made
    made.cluster.ok("down", "--delete-data")


def switch(shop: Stores, state: str, names: Sequence[str]) -> None:
    with ThreadPoolExecutor() as pool:
        for done in pool.map(lambda name: machine(state, shop.cluster.id, name), names):
            assert done.exit == 0, done


def power_on(shop: Stores, names: Sequence[str], authority: str = "") -> None:
    switch(shop, "on", names)
    await_service(shop, authority)
    fetchers = ("corosync_files", "releases.sync", "proxy.sync")
    fetch = " && ".join(f"/usr/lib/sirikata-cluster/launch {program}" for program in fetchers)
    eventually(lambda: shop.machine("node1").sudo(fetch).exit == 0, within=60, what="the master serves")


def await_moment(shop: Stores, name: str, condition: str) -> None:
    """Wait on the machine itself, since a look from here takes longer than the moment lasts."""
    loop = f"until {condition}; do sleep 0.1; done"
    shop.machine(name).said(f"timeout 500 sh -c {shlex.quote(loop)}")


def cut_during_up(shop: Stores, names: Sequence[str], condition: str) -> None:
    """Cut machines once a condition holds on node1.  The command ends too, so that it repairs nothing."""
    file = shop.folder / "cluster.yaml"
    file.write_text(yaml.safe_dump(shop.document))
    with shop.cluster.home.start("up", f"--file={file}") as command:
        try:
            await_moment(shop, "node1", condition)
        except AssertionError as error:
            command.kill()
            error.add_note("".join(command.communicate()))
            raise
        assert command.poll() is None, command.communicate()
        command.kill()
        switch(shop, "off", names)


def set_up_files(shop: Stores) -> set[tuple[str, str]]:
    with ThreadPoolExecutor() as pool:
        listings = list(pool.map(lambda name: shop.machine(name).said(SET_UP), ALL))
    # The Puppet server creates this copy with mode 640, and gives it Puppet's usual mode at its next start.
    listings[0] = listings[0].replace("/ssl/certs/ca.pem 640 ", "/ssl/certs/ca.pem 644 ")
    return {(name, line) for name, text in zip(ALL, listings, strict=True) for line in text.splitlines()}


def test_a_blackout_right_after_up_loses_nothing_of_the_set_up(shop: Stores) -> None:
    shop.up()
    before = set_up_files(shop)
    switch(shop, "off", ALL)
    switch(shop, "on", ALL)
    shop.cluster.await_online()
    lost = sorted(before - set_up_files(shop))
    assert not lost, lost
    await_service(shop)


def test_a_node_and_the_master_return_from_a_cut_during_a_deployment(shop: Stores) -> None:
    app = shop.folder / "mirror/app.py"
    app.write_text(app.read_text().replace("VERSION = 1", "VERSION = 2"))
    victims = ("puppet", "node1")
    cut_during_up(shop, victims, "grep -qs 'VERSION = 2' /opt/sirikata-cluster/releases/web/*/built.py")
    power_on(shop, victims)

    shop.up()
    assert {site.json()["version"] for site in sites(shop) for _ in shop.nodes} == {2}


def test_all_return_from_a_blackout_during_a_new_secret(shop: Stores) -> None:
    shop.cluster.home.environment["API_KEY"] = "second"
    cut_during_up(shop, ALL, "grep -qs second /etc/sirikata-cluster/secrets/web.*")
    power_on(shop, ALL)

    shop.up()
    assert shop.run("web", "printenv API_KEY").out.strip() == "second"


def test_all_return_from_a_blackout_while_puppet_installs_a_package(shop: Stores) -> None:
    shop.document["packages"].append("hello")
    cut_during_up(shop, ALL, "grep -qs ' install hello:' /var/log/dpkg.log")
    power_on(shop, ALL)
    assert shop.machine("puppet").said("find /etc/puppet/code -type f -empty") == ""

    shop.up()
    for node in shop.nodes:
        assert shop.machine(node).said("hello && dpkg --audit") == "Hello, world!"


@pytest.mark.last
def test_a_certificate_is_renewed_after_a_cut_during_its_renewal(shop: Stores, tmp_path: Path) -> None:
    programs.require("pebble", "pebble")
    address = sites(shop)[0].address
    for node in shop.nodes:
        shop.machine(node).said(f"echo '{address} {DOMAIN}' >>/etc/hosts && sync /etc/hosts")

    with pebble(tmp_path, address.rpartition(".")[0] + ".1", address, 600) as directory:
        shop.cluster.home.environment["ROOT"] = directory.root
        shop.document |= {"acme": directory.directory, "acme-root": "ROOT"}
        shop.up()
        websites = sites(shop, directory.authority)
        first = websites[0].certificate()

        victims = ("puppet", shop.cluster.status()["coordinator"])
        eventually(lambda: directory.orders() == 2, within=120, what="the timer orders a certificate")
        switch(shop, "off", victims)
        power_on(shop, victims, directory.authority)

        def is_renewed() -> bool:
            return all(site.certificate() not in (None, first) for site in websites)

        eventually(is_renewed, within=60, what="all nodes serve the new certificate")

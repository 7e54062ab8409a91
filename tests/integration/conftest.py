"""Clusters of real machines, made once and shared."""

import os
from collections.abc import Iterator

import pytest

from fabfile.core.corosync.config import render
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.node import Node, node_name

from ..machines import shared
from ..sirikata import pack
from .lab import Cluster, Home, Machine, eventually, machine


@pytest.fixture(scope="module")
def trixie(home: Home) -> Cluster:
    """Three nodes of Debian 13, shared by the modules of a part: leave it with every node online."""

    def up() -> Cluster:
        home.ok("up", "trixie", timeout=1800)  # the first one builds the image
        return Cluster(home, "trixie")

    return shared("trixie", up)


@pytest.fixture(scope="module")
def bookworm(home: Home) -> Cluster:
    """Three nodes of Debian 12, shared like `trixie`."""

    def up() -> Cluster:
        home.ok("up", "bookworm", "--suite=bookworm", timeout=1800)
        return Cluster(home, "bookworm")

    return shared("bookworm", up)


@pytest.fixture(scope="module")
def debian(request: pytest.FixtureRequest, home: Home, suite: str) -> Cluster:
    """`trixie` or `bookworm`, as `--debian` selects.  `home` marks its tests as ones with machines."""
    cluster: Cluster = request.getfixturevalue(suite)
    return cluster


@pytest.fixture(scope="module")
def sirikata(trixie: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """A cluster whose nodes have the stand-in where they would have Sirikata."""

    def sync() -> Cluster:
        folder = tmp_path_factory.mktemp("sirikata")
        pack.lay_out(folder / "build")
        trixie.home.ok("sirikata.package", str(folder / "build"), f"--output={folder}/sirikata.tar.bz2")
        trixie.ok("sirikata.sync", f"{folder}/sirikata.tar.bz2")
        return trixie

    return shared("sirikata", sync)


@pytest.fixture(scope="session")
def node(request: pytest.FixtureRequest, real_machines: None) -> Iterator[Machine]:
    """A machine of a release that has the resource agent, for tests that need no cluster."""
    suite, cluster = request.param, f"agent-{request.param}-{os.getpid()}"
    assert machine("image", suite, timeout=1800).exit == 0
    prefix = machine("network", cluster).out.split("\t")[1].strip().rpartition(".")[0]
    found = Machine(cluster, "node2")
    try:
        booted = machine("boot", cluster, found.name, f"{prefix}.12", suite, stdin=b"#cloud-config\n")
        assert booted.exit == 0, booted
        eventually(
            lambda: found.sudo("systemctl is-active multi-user.target").exit == 0,
            within=60,
            what=f"{suite} is up",
        )
        _write_corosync_conf(found, suite, prefix)
        yield found
    finally:
        machine("purge", cluster)


def _write_corosync_conf(found: Machine, suite: str, prefix: str) -> None:
    """The agent is part of the image's layer, and reads this file."""
    spec = ClusterSpec(name="agent", uid="0000", size=3, suite=suite)
    nodes = [
        Node(
            index=n, name=node_name(n), address=f"{prefix}.{10 + n}", ssh_host="", state="running", id=str(n)
        )
        for n in range(3)
    ]
    conf = render(spec, nodes, config_version=1)
    assert found.sudo("cat >/etc/corosync/corosync.conf", stdin=conf.encode()).exit == 0

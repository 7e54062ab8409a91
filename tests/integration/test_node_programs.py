"""`up` replaces the programs of running nodes while their monitors and their fencing keep working."""

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from tests.paths import ROOT
from tests.releases.checkout import Checkout, check_out

from .lab import Cluster, Home, eventually

PROGRAMS = "/usr/lib/sirikata-cluster"
PROCESS = "systemctl show --property=MainPID,InvocationID sirikata-service-web"
# Without an interval, the monitor operation runs in Python.  Pacemaker's query runs the fence agent.
CALL_AGENTS = """
export OCF_RESOURCE_INSTANCE=web OCF_RESKEY_command='/bin/sleep 100000'
while sleep 0.1; do
  /usr/lib/ocf/resource.d/sirikata/service monitor && echo runs || echo "monitor: $?"
  stonith_admin --query _fencing && echo fences || echo "fencing: $?"
  [ ! -e /run/calls.end ] || break
done >/run/calls 2>&1
rm /run/calls.end
"""


@pytest.fixture(scope="module")
def earlier(home: Home, tmp_path_factory: pytest.TempPathFactory) -> Cluster:
    """Two nodes with a service, made by the last commit whose programs were single files."""
    checkout = check_out("ee0970c", home, tmp_path_factory.mktemp("earlier") / "sources")
    checkout.ok("up", "earlier", "--size=2", "--profile=cloud")
    checkout.ok("service.add", "earlier", "web", "/bin/sleep 100000", "--on=0", "--health=/bin/true")
    return Cluster(home, "earlier")


@contextmanager
def assert_no_interruption(cluster: Cluster) -> Iterator[None]:
    node = cluster.machine(0)
    process = node.said(PROCESS)
    started = node.sudo("cat >/run/calls.sh && systemd-run --collect sh /run/calls.sh", CALL_AGENTS.encode())
    assert started.exit == 0, started
    try:
        yield
    finally:
        node.said("touch /run/calls.end")
    eventually(lambda: node.sudo("test -e /run/calls.end").exit, within=60, what="the calls end")

    assert node.said("sort -u /run/calls").splitlines() == ["fences", "runs"]
    assert node.said(PROCESS) == process
    assert "fail-count" not in node.said("cibadmin --query --scope status")
    assert "fence_event" not in node.said("stonith_admin --history '*' --output-as=xml")


@pytest.fixture(scope="module")
def upgraded(earlier: Cluster) -> Cluster:
    """That cluster after its first `up` by this clone, which must not interrupt anything."""
    with assert_no_interruption(earlier):
        earlier.ok("up")
    return earlier


@pytest.fixture
def cluster(upgraded: Cluster) -> Cluster:
    """That cluster with the programs of this clone."""
    upgraded.ok("up")
    return upgraded


def test_the_package_replaces_single_programs_without_an_interruption(cluster: Cluster) -> None:
    assert "sirikata_node" in cluster.machine(0).said("cat /usr/sbin/fence_sirikata_local")
    assert "no changes" in cluster.ok("up").err


def test_a_release_with_a_new_module_arrives_without_an_interruption(
    cluster: Cluster, tmp_path: Path
) -> None:
    for name in ("data", "fabfile", "templates"):
        shutil.copytree(ROOT / name, tmp_path / name, symlinks=True)
    # A mixture of both releases would fail to import one of the two names.
    package = tmp_path / "fabfile/node"
    (package / "commands.py").rename(package / "renamed.py")
    for module in package.rglob("*.py"):
        module.write_text(module.read_text().replace(".commands import", ".renamed import"))
    node = cluster.machine(0)
    node.said(f"mkdir {PROGRAMS}/python/ancient && touch -d 2020-01-01 {PROGRAMS}/python/ancient")

    with assert_no_interruption(cluster):
        Checkout(cluster.home.path, sources=tmp_path).ok("up", cluster.name)

    node.said(f"ls {PROGRAMS}/python/*/sirikata_node/renamed.py")
    assert len(node.said(f"ls {PROGRAMS}/python").split()) == 2, "this release and the previous one"
    assert ".py" not in node.said(f"ls {PROGRAMS}")


def test_a_master_with_a_part_of_an_update_serves_none_of_it(cluster: Cluster) -> None:
    package = "/etc/puppet/code/environments/*/modules/sirikata_cluster/files/python/sirikata_node"
    cluster.machine("puppet").said(f"rm {package}/ocf.py")
    assert "only a part of an update" in cluster.machine(1).sudo("puppet agent --test").err


def test_up_repairs_a_damaged_module(cluster: Cluster) -> None:
    node = cluster.machine(1)
    node.said(f"echo damaged | tee {PROGRAMS}/python/*/sirikata_node/sirikata/servermap.py")
    cluster.ok("up")
    assert "--port" in node.said(f"{PROGRAMS}/servermap --help")


@pytest.mark.last
def test_the_updated_agents_fence_a_node_and_start_its_service_elsewhere(cluster: Cluster) -> None:
    survivor = cluster.machine(1)
    survivor.said("stonith_admin --fence node0")
    eventually(lambda: cluster.runs_on("web") == ["node1"], within=120, what="the service runs on node1")

"""Exporters on real machines, scraped by a real Prometheus with the shipped rules."""

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from . import prometheus
from .lab import Cluster, eventually
from .prometheus import Prometheus, fetch
from .rules import metrics_of_the_rules
from .web import Site, own_authority

PORTS = (9100, 9187, 9664)
FENCE_AGENT = "/usr/sbin/fence_sirikata_local"


def remove_database(cluster: Cluster) -> None:
    if cluster.spec().get("databases"):
        cluster.ok("postgresql.remove", "db", "--delete-data")


@pytest.fixture(scope="module")
def cluster(trixie: Cluster) -> Iterator[Cluster]:
    yield trixie
    remove_database(trixie)
    trixie.ok("metrics.off")


@pytest.fixture
def without_exporters(cluster: Cluster) -> None:
    """No node has a database or the package of an exporter."""
    remove_database(cluster)
    cluster.ok("metrics.off")
    cluster.ok("cluster.nodes.run", "sudo dpkg --purge prometheus-node-exporter")


@pytest.fixture
def with_metrics(cluster: Cluster) -> None:
    cluster.ok("metrics.on")


@pytest.fixture
def with_database(cluster: Cluster, with_metrics: None) -> None:
    cluster.ok("postgresql.add", "db")


@pytest.fixture
def server(cluster: Cluster, with_database: None, tmp_path: Path) -> Iterator[Prometheus]:
    """A Prometheus that has scraped each exporter, and evaluated the rules."""
    configuration = cluster.ok("metrics.config").out
    with prometheus.running(tmp_path, configuration, cluster.home.ok("metrics.rules").out) as running:
        eventually(lambda: running.values("up") == [1] * 9, within=30, what="all exporters are scraped")
        online = 'sirikata:node_status{status="online"}'
        eventually(lambda: running.values(online) == [1] * 3, within=30, what="the rules see three nodes")
        yield running


def exporters(cluster: Cluster, index: int) -> list[str]:
    """Where exporters listen on a node."""
    sockets = cluster.machine(index).said("ss -Hltnp").splitlines()
    return sorted(line.split()[3] for line in sockets if re.search("prometheus|ha_cluster", line))


def address(cluster: Cluster, index: int) -> str:
    return cluster.machine(index).said("hostname -I").split()[0]


def plan_of_up(cluster: Cluster) -> str:
    return cluster.home.ok("--dry", "up", cluster.name).out


@pytest.mark.usefixtures("without_exporters")
def test_a_port_in_use_is_refused_and_nothing_changes(cluster: Cluster) -> None:
    node = cluster.machine(1)
    node.said("systemd-run --unit=holder python3 -m http.server 9100")
    eventually(lambda: ":9100" in node.said("ss -Hltn"), within=10, what="the port is in use")
    done = cluster.fab("metrics.on")
    node.said("systemctl stop holder")
    assert done.exit == 2
    assert "port 9100, which the exporter node needs, is in use on node1" in done.err
    assert cluster.fab("metrics.config").exit == 2
    assert cluster.machine(0).sudo("test -e /usr/bin/prometheus-node-exporter").exit == 1


@pytest.mark.usefixtures("without_exporters")
def test_an_interrupted_installation_is_completed_and_exporters_listen_only_on_the_cluster_address(
    cluster: Cluster,
) -> None:
    node = cluster.machine(2)
    with cluster.home.start("metrics.on", cluster.name) as command:
        unpacked = "test -e /usr/bin/prometheus-node-exporter"
        eventually(lambda: node.sudo(unpacked).exit == 0, within=60, what="a package is unpacked")
        command.kill()
        command.communicate()
    cluster.ok("cluster.nodes.reboot", "2")
    cluster.await_online()
    assert exporters(cluster, 2) == []

    cluster.ok("up")
    for index in range(3):
        assert exporters(cluster, index) == [f"{address(cluster, index)}:{port}" for port in (9100, 9664)]
        assert "Started" not in cluster.machine(index).said(
            "journalctl --quiet --unit='prometheus*' --unit='ha_*'"
        )
    assert "nothing to do" in plan_of_up(cluster)


@pytest.mark.usefixtures("with_metrics")
def test_a_new_database_gets_an_exporter_that_is_no_superuser(cluster: Cluster) -> None:
    remove_database(cluster)
    cluster.ok("postgresql.add", "db")
    for index in range(3):
        assert "\npg_up 1\n" in fetch(f"http://{address(cluster, index)}:9187/metrics")
    assert "nothing to do" in plan_of_up(cluster)
    query = "select rolsuper, rolpassword is null from pg_authid where rolname = 'prometheus'"
    assert cluster.machine(0).said(f'cd / && runuser -u postgres -- psql -Atc "{query}"') == "f|t"


@pytest.mark.usefixtures("with_database")
def test_a_replaced_node_gets_its_exporters_and_the_same_user_ids(cluster: Cluster) -> None:
    cluster.ok("cluster.nodes.replace", "2", timeout=1800)
    assert exporters(cluster, 2) == [f"{address(cluster, 2)}:{port}" for port in PORTS]
    assert len({cluster.machine(index).said("id -u postgres") for index in range(3)}) == 1
    assert len(json.loads(cluster.ok("metrics.config", "--json").out)) == 9
    assert "nothing to do" in plan_of_up(cluster)


def test_a_healthy_cluster_has_every_metric_of_the_rules_and_no_alert(
    cluster: Cluster, server: Prometheus
) -> None:
    names = metrics_of_the_rules(cluster.home)
    # The parts `volumes` and `redis` look for these.
    names = {name for name in names if not name.startswith(("sirikata_volume", "sirikata_redis"))}
    assert [name for name in sorted(names) if not server.values(name)] == []
    assert server.values("ha_cluster_scrape_success") == [1] * 6

    # The disks and the memory are those of this host.
    own = {"DiskNearlyFull", "MemoryNearlyFull"}
    eventually(
        lambda: server.alerts("pending", "firing").keys() <= own, within=20, what="no alert is pending"
    )
    assert not server.alerts("firing")


def test_prometheus_counts_each_request_of_a_service_once(cluster: Cluster, server: Prometheus) -> None:
    command = "/usr/bin/python3 -m http.server --bind 127.0.0.1 8000"
    cluster.ok("service.add", "site", command, "--domain=site.example.org", "--port=8000")
    try:
        # Two of them pass through a second proxy.  http.server answers a POST with 501.
        for index in range(3):
            site = Site("site.example.org", address(cluster, index), own_authority(cluster))
            assert [site.request()[0], site.request(body=b"")[0]] == [200, 501]

        def figures() -> list[list[float]]:
            names = ("requests_total", "errors_total", "response_seconds_count", "starts_total")
            return [server.values(f'sum(sirikata_service_{name}{{service="site"}})') for name in names]

        eventually(lambda: figures() == [[6], [3], [6], [1]], within=45, what="the requests are counted")
        assert server.values("sum(sirikata_service_memory_bytes)")[0] > 1_000_000
        assert server.values("node_textfile_scrape_error") == [0] * 3
    finally:
        cluster.ok("service.remove", "site")


def test_faults_fire_alerts_and_up_repairs_the_exporters(cluster: Cluster, server: Prometheus) -> None:
    def await_alerts(*names: str) -> dict[str, str]:
        eventually(lambda: server.alerts("firing").keys() >= set(names), within=180, what=f"{names} fire")
        return server.alerts("firing")

    cluster.ok("alerts.add", '--command=echo "$ALERT_TEXT" >>/run/alerts')
    cluster.ok("service.add", "job", "/bin/sh -c 'while test ! -e /run/broken; do sleep 1; done'")
    for index in range(3):
        cluster.machine(index).said("touch /run/broken")
    cluster.machine(0).said("systemctl stop sirikata-exporter-postgresql-db")
    cluster.machine(1).said("mount -t tmpfs -o size=1m small /mnt && fallocate -l 1000k /mnt/filler")
    alerts = await_alerts("ServiceFailing", "ExporterDown", "DiskNearlyFull")
    assert (
        alerts["ExporterDown"] == f"Prometheus cannot scrape sirikata-postgresql on node0 of {cluster.name}"
    )
    cluster.ok("service.remove", "job")
    cluster.machine(1).said("umount /mnt")

    for index in range(3):
        cluster.machine(index).said(f"chmod -x {FENCE_AGENT}")
    cluster.ok("cluster.nodes.power-off", "2")
    alerts = await_alerts("NodeOffline", "NodeNotFenced", "DatabaseStandbyMissing")
    assert alerts["NodeOffline"] == f"node2 of {cluster.name} is offline"
    messages = "".join(cluster.machine(index).sudo("cat /run/alerts").out for index in (0, 1))
    assert "node2 was lost" in messages

    cluster.ok("cluster.nodes.power-off", "1")
    await_alerts("ClusterWithoutQuorum")

    cluster.ok("up", timeout=1800)
    eventually(lambda: server.values("up") == [1] * 9, within=30, what="all exporters are back")
    eventually(
        lambda: server.alerts("firing").keys() <= {"DiskNearlyFull"}, within=60, what="all is resolved"
    )
    cluster.ok("alerts.remove", "command")


@pytest.mark.usefixtures("with_database")
def test_a_removed_database_loses_its_exporter(cluster: Cluster) -> None:
    cluster.ok("postgresql.remove", "db", "--delete-data")
    assert exporters(cluster, 0) == [f"{address(cluster, 0)}:{port}" for port in (9100, 9664)]


@pytest.mark.usefixtures("with_metrics")
def test_off_reaches_a_node_that_was_off_by_the_next_up(cluster: Cluster) -> None:
    cluster.ok("cluster.nodes.power-off", "2")
    assert "node2 is skipped" in cluster.ok("metrics.off").err
    assert exporters(cluster, 0) == []
    cluster.ok("up")
    assert exporters(cluster, 2) == []
    assert "nothing to do" in plan_of_up(cluster)


def test_the_option_of_up_does_the_same(cluster: Cluster) -> None:
    remove_database(cluster)
    cluster.ok("metrics.off")
    cluster.ok("up", "--metrics")
    assert len(exporters(cluster, 1)) == 2
    cluster.ok("up", "--no-metrics")
    assert exporters(cluster, 1) == []

"""The cluster of the story takes each fault once, and every kind of data has a witness."""

import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager

import pytest

from ..lab import BUSY, eventually
from ..splits import deaf_to
from ..stores import FAULTS, FILES, KEYS, LEDGERS, MEDIA, Stores
from ..test_rented import HOSTS, open_ports
from .test_story import FAILOVER_PAUSE
from .world import NODES, World, world

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(3600)]

# The seconds for which PostgreSQL may confirm no order.
DATABASE_PAUSE = 40


@pytest.fixture(scope="module")
def production(tmp_path_factory: pytest.TempPathFactory, suite: str) -> Iterator[World]:
    """Beside the visitor, ledgers on every node write to Redis and to a volume."""
    with world(tmp_path_factory.mktemp("faults"), suite) as made:
        site = made.site
        shutil.copytree(LEDGERS, site.folder / "ledgers")
        site.document |= {"users": ["shop"], "packages": ["python3-redis"]}
        site.document["volumes"]["media"] = {}
        site.document["services"] |= {
            "files": {**FILES, "env": {"ROUNDS": 20}},
            "keys": KEYS,
            "direct": {
                "command": "/bin/sleep infinity",
                "user": "shop",
                "copies": "all",
                "volumes": ["media:/srv/in:direct"],
            },
        }
        site.up()
        yield made


@contextmanager
def failed(production: World, node: str, fault: str) -> Iterator[None]:
    """The visitor keeps ordering.  Afterwards, the node has returned, and no confirmed order is lost."""
    customer = production.customer
    victim = production.site.victim(node)
    survivor = production.hosts.hosts[NODES[production.site.others(node)[0]]]
    began = time.monotonic()
    with customer.ordering(), customer.reading(at=survivor.address):
        assert FAULTS[fault].make(victim)
        try:
            yield
        finally:
            FAULTS[fault].lift(victim)
        production.await_whole()

    customer.require_all_orders()
    customer.require_pauses_below(FAILOVER_PAUSE * BUSY, since=began)
    assert customer.pauses(began)["postgresql"] < DATABASE_PAUSE * BUSY
    require_as_before(production, node)


def require_as_before(production: World, node: str) -> None:
    """The host serves visitors again, knows the others, and is closed to strangers."""
    host = production.hosts.hosts[NODES[node]]
    # The proxies take turns among the nodes that claim to run the single instance behind `disk`.
    for store in ("postgresql", *["disk"] * 8):
        order = production.customer.place_order(store, at=host.address)
        assert order.is_confirmed, order.done
    assert host.machine.said("getent hosts node0 node1 node2 | wc -l") == "3"
    assert open_ports(host.address) == {22, 80, 443}


def lock_is_free(site: Stores, node: str, lock: str) -> bool | None:
    """None if that node cannot tell."""
    done = site.machine(node).sudo(f"flock --nonblock --conflict-exit-code=9 {lock} true")
    return {0: True, 9: False}.get(done.exit)


def require_noticed(site: Stores, lost: str, earlier_timeline: str) -> None:
    problems = "\n".join(site.cluster.status()["problems"])
    assert f"queue lacks its replica on {lost}" in problems
    assert f"the volumes lack their replica on {lost}" in problems

    failover = "queue has failed over to node"
    eventually(
        lambda: timeline(site).count(failover) > earlier_timeline.count(failover),
        within=30,
        what="an alert is raised",
    )


def timeline(site: Stores) -> str:
    return site.cluster.ok("cluster.timeline").out


@pytest.mark.parametrize("fault", FAULTS)
def test_a_host_with_every_primary_the_disk_and_a_lock_is_lost_and_returns(
    production: World, fault: str
) -> None:
    site = production.site
    lost = site.primary()
    survivors = site.others(lost)
    production.gather_on(lost)
    lock = f"{MEDIA}/lock-of-{lost}"
    site.machine(lost).said(f"systemd-run flock {lock} sleep infinity")
    eventually(lambda: lock_is_free(site, survivors[0], lock) is False, within=10, what="it holds a lock")
    earlier_timeline = timeline(site)

    with failed(production, lost, fault):
        production.await_records(*survivors, within=20)
        eventually(lambda: lock_is_free(site, survivors[0], lock), within=20, what="its lock is free")
        site.await_writes(survivors)
        production.customer.await_service()
        production.customer.require_all_orders()
        if fault == "cable pulled":
            assert "NOREPLICAS" in site.redis_cli(lost, "set", "cut", "off").out
            eventually(lambda: site.machine(lost).sudo(f"ls {MEDIA}").exit, within=10, what="it gets errors")
        require_noticed(site, lost, earlier_timeline)

    assert site.primary() != lost
    site.require_all_keys()
    site.require_all_files()
    site.require_no_stale_read()


def left_over_a_link(site: Stores) -> list[str]:
    problems = str(site.cluster.status()["problems"])
    return [node for node in NODES if f"the link between {node} and" in problems]


def test_with_a_broken_link_two_hosts_serve_and_dns_leaves_the_third_out(production: World) -> None:
    site = production.site
    customer = production.customer
    production.await_whole()
    primary = production.database_primary()
    other, bystander = site.others(primary)
    began = time.monotonic()

    with customer.ordering():
        with deaf_to(site, (primary, other), (other, primary)):
            eventually(lambda: len(production.published()) == 2, within=45, what="DNS leaves a host out")
            assert bystander in production.published()

            # Until one end of the link has left, the keeper of the records may take the other one out.
            eventually(lambda: left_over_a_link(site), within=30, what="the status names a host")
            [outside] = left_over_a_link(site)
            assert outside != bystander
            production.await_records(*site.others(outside), within=45)
            site.await_writes(site.others(outside))
            customer.await_service()
        production.await_whole()

    customer.require_all_orders()
    customer.require_pauses_below(FAILOVER_PAUSE * BUSY, since=began)
    require_as_before(production, outside)
    site.require_all_keys()
    site.require_all_files()
    site.require_no_stale_read()


def test_a_deployment_reaches_every_visitor_while_the_host_of_a_standby_is_lost(production: World) -> None:
    site = production.site
    production.await_whole()
    lost = site.others(production.database_primary())[-1]

    with failed(production, lost, "cable pulled"):
        production.await_records(*site.others(lost), within=20)
        production.customer.await_service()
        production.deploy(f"without {lost}")
        assert {production.customer.get("").out for _ in range(10)} == {f"without {lost}"}

    address = production.hosts.hosts[NODES[lost]].address
    assert {production.customer.get("", at=address).out for _ in range(10)} == {f"without {lost}"}


@pytest.mark.last
def test_the_hosts_are_released_clean(production: World) -> None:
    # After a boot, Puppet's agent waits for up to half an hour.
    awaits_agent = ["its agent has not run since the machine has started"]
    assert [step for step in production.site.steps() if step["details"] != awaits_agent] == []
    production.site.cluster.ok("down", timeout=1800)

    # A release keeps the files that services have written in their working directory.
    paths = "/var/lib/sirikata-{volumes,redis,cluster/*} /etc/systemd/system/*/sirikata-*"
    leftovers = f"bash -c 'ls -d {paths}'; pgrep -l 'gluster|redis'"
    for host in HOSTS:
        assert production.hosts[host].sudo(leftovers).out.split() in ([], ["/var/lib/sirikata-cluster/work"])

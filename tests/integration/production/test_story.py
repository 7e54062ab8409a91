"""A Compose project goes to production, gets a deployment, and loses its first host."""

import time
from collections.abc import Iterator
from datetime import datetime

import pytest

from ..lab import BUSY
from ..stores import FAULTS
from ..stranger import listener, stranger
from .customer import STORES
from .world import NODES, World, marked_world

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(3600)]

# The seconds for which a store may confirm no order.  A single instance restarts for a deployment, and after
# a loss, visitors have the dead address until its TTL ends.
DEPLOYMENT_PAUSE = 20
FAILOVER_PAUSE = 60


@pytest.fixture(scope="module")
def production(tmp_path_factory: pytest.TempPathFactory, suite: str) -> Iterator[World]:
    with marked_world(tmp_path_factory.mktemp("production"), suite) as made:
        # Unlike the containers, it listens on the hosts themselves, and no key names its debugger's port.
        game = {"command": listener(27015, 5678), "copies": "all", "open-ports": ["27015/udp"]}
        services = made.site.document["services"]
        services["game"] = game
        (made.site.folder / "hello.sh").write_text("#!/bin/sh\necho hello\n")
        for name in ("game", "archive"):
            services[name]["configs"] = {"/opt/hello": "./hello.sh"}
        made.up()
        yield made


def require_only_the_offers(production: World) -> None:
    with stranger(production.hosts) as outsider:
        for host in NODES.values():
            assert {"tcp/5678", "udp/5678", "tcp/5432"} <= outsider.listening(host)
            assert outsider.reached(host) == {"tcp/22", "tcp/80", "tcp/443", "udp/27015"}


def test_a_visitor_who_knows_only_the_domain_writes_to_each_store(production: World) -> None:
    volumes = production.await_whole()["volumes"]
    assert {volume["name"]: bool(volume["disk"]) for volume in volumes} == {"uploads": False, "archive": True}

    for store in STORES:
        order = production.customer.place_order(store)
        assert order.is_confirmed, order.done
    production.customer.require_all_orders()
    assert production.site.steps() == []


def test_a_stranger_reaches_only_ssh_the_proxy_and_the_open_port(production: World) -> None:
    require_only_the_offers(production)


def test_a_deployment_loses_no_order(production: World) -> None:
    customer = production.customer
    began = time.monotonic()
    with customer.ordering():
        production.deploy("second")

    assert customer.get("").out == "second"
    customer.require_all_orders()
    customer.require_pauses_below(DEPLOYMENT_PAUSE * BUSY, since=began)


def test_the_loss_and_the_return_of_the_first_host_lose_no_order(production: World) -> None:
    customer = production.customer
    first = production.site.victim("node0")
    production.gather_on("node0")

    began = time.monotonic()
    with customer.ordering():
        assert FAULTS["power cut"].make(first)
        try:
            production.await_records("node1", "node2", within=20)
            customer.await_service()
            customer.require_all_orders()
        finally:
            FAULTS["power cut"].lift(first)
        production.await_whole()

    customer.require_all_orders()
    customer.require_pauses_below(FAILOVER_PAUSE * BUSY, since=began)
    require_only_the_offers(production)


def test_each_store_has_an_encrypted_backup_that_verifies(production: World) -> None:
    orders = [production.customer.place_order(store) for store in STORES]
    cluster = production.site.cluster
    for volume in ("uploads", "archive"):
        cluster.ok("volume.backup", volume)
    cluster.ok("postgresql.check-backup", "db")

    for repository in ("volume.uploads", "volume.archive", "redis.queue", "cluster.secrets"):
        assert production.bucket.names(f"shop/{repository}/snapshots/"), repository
    production.bucket.require_encrypted("quince77", *(order.id for order in orders))
    production.await_whole()


def test_deleted_orders_return_from_the_backups_and_later_ones_stay(production: World) -> None:
    cluster, customer = production.site.cluster, production.customer
    primary = production.site.machine(production.database_primary())
    psql = "runuser -u postgres -- psql -qAt -v ON_ERROR_STOP=1"

    assert customer.place_order("postgresql").is_confirmed
    before = datetime.now().isoformat()
    primary.said(f"cd /; {psql} orders -c 'delete from orders'")
    with customer.ordering():
        cluster.ok("postgresql.restore", "db/orders", f"--time={before}", "--into=earlier")

    primary.said(
        f"cd /; {psql} earlier -c 'copy orders to stdout' | {psql} orders -c 'copy orders from stdin'"
    )
    primary.said(f"cd /; {psql} orders -c 'set role clerk' -c 'drop database earlier'")
    customer.require_all_orders()


def test_a_confined_container_has_only_what_its_keys_leave_it(production: World) -> None:
    script = f"""
        grep -E 'CapBnd|NoNewPrivs' /proc/self/status | cut -f2
        touch /file || echo read-only
        for peer in queue/6379 web/8000 {production.zone.address}/{production.zone.port}; do
            if bash -c ": </dev/tcp/$peer"; then echo "$peer"; fi
        done
    """
    said = production.site.cluster.ok("service.run", "archive", script, "--exec").out.split()
    assert said == ["0000000000000001", "1", "read-only", "queue/6379"]


@pytest.mark.parametrize("service", ["game", "archive"], ids=["program", "container"])
def test_a_script_of_configs_runs_although_the_hosts_have_noexec(production: World, service: str) -> None:
    assert "noexec" in production.site.machine("node0").said("findmnt -no OPTIONS /run")
    assert production.site.cluster.ok("service.run", service, "/opt/hello").out == "hello\n"


def test_the_secrets_are_only_where_the_manual_has_them(production: World) -> None:
    assert production.leaked() == []

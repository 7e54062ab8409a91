"""Deleted rows return from the backups of a database of 2 GB, on rented hosts, while visitors write to it."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

import pytest

from ..integration.lab import eventually
from ..integration.production.world import World, world
from ..measured import Row

pytestmark = pytest.mark.usefixtures("real_machines")

BALLAST = "create table ballast as select n, repeat(md5(n::text), 30) from generate_series(1, 2000000) n"


@pytest.fixture(scope="module")
def production(tmp_path_factory: pytest.TempPathFactory) -> Iterator[World]:
    with world(tmp_path_factory.mktemp("large-copy"), "trixie") as made:
        yield made


def test_deleted_orders_return_and_a_service_restarts_meanwhile(production: World, table: list[Row]) -> None:
    cluster, customer = production.site.cluster, production.customer
    production.await_whole()
    primary = production.site.machine(production.database_primary())
    psql = "runuser -u postgres -- psql -qAt -v ON_ERROR_STOP=1"

    def query(database: str, sql: str) -> str:
        return primary.said(f"cd /; {psql} {database} -c 'set role clerk' -c \"{sql}\"")

    query("orders", BALLAST)
    assert int(query("orders", "select pg_database_size('orders')")) > 2e9
    assert customer.place_order("postgresql").is_confirmed
    before = datetime.now().isoformat()
    query("orders", "delete from orders")

    with customer.ordering(), ThreadPoolExecutor() as pool:
        command = ("postgresql.restore", "db/orders", f"--time={before}", "--into=earlier")
        copy = pool.submit(cluster.ok, *command, timeout=3000)
        folders = "ls /var/lib/postgresql/*/"
        eventually(lambda: primary.said(folders) != "db", within=120, what="it restores the backup")
        cluster.ok("service.restart", "web")
        assert not copy.done()
        table.append(("postgresql.restore --into, for 2 GB", copy.result().seconds, ""))

    assert query("earlier", "select count(*) from ballast") == "2000000"
    primary.said(
        f"cd /; {psql} earlier -c 'copy orders to stdout' | {psql} orders -c 'copy orders from stdin'"
    )
    customer.require_all_orders()

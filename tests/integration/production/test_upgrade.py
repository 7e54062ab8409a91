"""The previous release has put the story's project on rented hosts.  This one upgrades it under orders."""

import time
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import pytest
import yaml

from tests.releases.record import is_in_history, unpack

from ..lab import BUSY, FAB, call
from ..test_upgrade import PREVIOUS_RELEASE
from .customer import STORES
from .test_story import DEPLOYMENT_PAUSE, FAILOVER_PAUSE
from .world import NAME, NODES, World, empty_world

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(3600)]


@dataclass
class Former:
    """`orders`: the one of each store that the previous release has backed up before `moment`."""

    world: World
    orders: dict[str, str]
    moment: datetime


@pytest.fixture(scope="module")
def former(tmp_path_factory: pytest.TempPathFactory, suite: str) -> Iterator[Former]:
    if not is_in_history(PREVIOUS_RELEASE):
        pytest.skip(f"the history of this clone does not have {PREVIOUS_RELEASE}")
    sources = tmp_path_factory.mktemp("release")
    unpack(PREVIOUS_RELEASE, sources)

    with empty_world(tmp_path_factory.mktemp("upgrade"), suite) as world:
        site = world.site

        def former_fab(*words: str) -> None:
            done = call([str(FAB), *words], cwd=sources, env=site.cluster.home.env, timeout=3000)
            assert done.exit == 0, done

        file = site.folder / "cluster.yaml"
        file.write_text(yaml.safe_dump(site.document))
        former_fab("up", f"--file={file}")
        world.await_records(*NODES)

        orders = [world.customer.place_order(store) for store in STORES]
        assert [order.done for order in orders if not order.is_confirmed] == []
        for volume in ("uploads", "archive"):
            former_fab("volume.backup", NAME, volume)
        for node in NODES:
            site.machine(node).said("systemctl start sirikata-backups.service")
        yield Former(world, {order.store: order.id for order in orders}, datetime.now(UTC))


@pytest.fixture(scope="module")
def upgraded(former: Former) -> World:
    world = former.world
    print(world.site.fab("plan"))
    began = time.monotonic()
    with world.customer.ordering():
        # Any change brings the new programs, which must work before `up` has converted anything.
        assert "run the Puppet agents" in world.site.cluster.ok("service.restart", "web").err
        print(world.site.up())
        world.await_whole()

    failed = [order for order in world.customer.orders if not order.is_confirmed]
    print(f"{len(failed)} of {len(world.customer.orders)} orders have failed: {failed}")
    world.customer.require_pauses_below(FAILOVER_PAUSE * BUSY, since=began)
    return world


def test_the_upgrade_loses_no_order_and_leaves_no_step(upgraded: World) -> None:
    upgraded.customer.require_all_orders()
    assert upgraded.site.steps() == []


def test_the_upgraded_cluster_deploys_and_returns_to_the_former_image(upgraded: World) -> None:
    customer = upgraded.customer
    began = time.monotonic()
    with customer.ordering():
        upgraded.deploy("second")
        assert customer.get("").out == "second"
        upgraded.site.cluster.ok("service.rollback", "web")
        assert customer.get("").out == "first"

    customer.require_all_orders()
    customer.require_pauses_below(DEPLOYMENT_PAUSE * BUSY, since=began)


@pytest.mark.last
def test_the_former_backups_restore_on_new_hosts(former: Former, upgraded: World, tmp_path: Path) -> None:
    upgraded.site.cluster.ok("postgresql.backup", "db")
    upgraded.lose_everything(tmp_path / "heir")

    print(upgraded.site.up("--restore", f"--time={former.moment.isoformat(timespec='seconds')}"))

    upgraded.await_whole()
    restored = {store: upgraded.customer.get(store).out for store in STORES}
    assert restored == former.orders

"""The previous release has put the story's project on rented hosts.  This one upgrades it under writes.

All tests share that one upgrade.  Those with the mark `last` go on to change the cluster.
"""

import json
import shlex
import time
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
import yaml

from .. import earlier
from ..lab import BUSY, Done, eventually
from ..stores import FAULTS, Stores
from . import witnesses
from .customer import STORES
from .test_story import DEPLOYMENT_PAUSE, FAILOVER_PAUSE
from .witnesses import Guest
from .world import NAME, NODES, World, empty_world

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(3600)]

GRAPH = "/var/lib/sirikata-volumes/mount/.meta/graphs/active"
MAP = "python3 -c 'import mmap; mmap.mmap(0, 0, prot=mmap.PROT_READ)'"
SELECT = """
import sqlite3
for row in sqlite3.connect("/srv/rows/notes.db").execute("select name from rows"):
    print(*row)
"""


@dataclass(frozen=True, kw_only=True)
class Former:
    """The cluster as the previous release has left it.

    orders  the one of each store that it has backed up before `moment`
    runs    those of the guestbook's copies
    mounts  the processes of each node's mounts
    """

    release: earlier.Release
    world: World
    guest: Guest
    orders: dict[str, str]
    moment: datetime
    runs: list[str]
    mounts: list[str]


@dataclass(frozen=True, kw_only=True)
class Upgrade:
    """What was seen on the way.  The tests judge it, so that one wrong result does not end all of them.

    refusals        of `up` with and without the file, which lacks the disks
    programs        the files of a node's programs after that
    first_change    the restart that brings the new programs
    direct_mapping  a program's attempt to map a file after that, in a direct mount
    cached_mapping  the same in a plain mount
    mounts          the processes of each node's mounts after that
    plan            the steps for the file with the disks
    pauses          the most seconds without a confirmed order during all of it, by store
    """

    refusals: list[Done]
    programs: str
    first_change: Done
    direct_mapping: Done
    cached_mapping: Done
    mounts: list[str]
    plan: list[Any]
    pauses: dict[str, float]


def mounts(site: Stores) -> list[str]:
    """The programs of each node's mounts, with their process ids."""
    return [
        site.machine(node).said("pgrep --list-full --full 'sbin/glusterfs .*mount[.]vol'") for node in NODES
    ]


@pytest.fixture(scope="module")
def former(tmp_path_factory: pytest.TempPathFactory, suite: str) -> Iterator[Former]:
    release = earlier.unpacked(earlier.PREVIOUS_RELEASE, tmp_path_factory.mktemp("release"))
    with empty_world(tmp_path_factory.mktemp("upgrade"), suite) as world:
        site = world.site
        site.document["services"]["web"]["copies"] = "all"  # as the previous release's `init` wrote it
        witnesses.add_container_options(site)
        witnesses.add_programs(site)
        release.up(site)
        world.await_records(*NODES)
        site.await_writes(site.nodes)
        eventually(lambda: site.all_logs("rows"), within=20, what="SQLite commits")

        orders = [world.customer.place_order(store) for store in STORES]
        assert [order.done for order in orders if not order.is_confirmed] == []
        for volume in ("uploads", "archive"):
            release.ok(site.cluster.home, "volume.backup", NAME, volume)
        for node in NODES:
            site.machine(node).said("systemctl start sirikata-backups.service")

        guest = Guest(world)
        yield Former(
            release=release,
            world=world,
            guest=guest,
            orders={order.store: order.id for order in orders},
            moment=datetime.now(UTC),
            runs=guest.runs(),
            mounts=mounts(site),
        )


@pytest.fixture(scope="module")
def upgrade(former: Former) -> Upgrade:
    world = former.world
    site = world.site
    began = time.monotonic()
    with world.customer.ordering(), former.guest.signing():
        refusals = [site.fab("up", "--yes"), site.cluster.fab("up")]
        programs = site.machine("node0").said("find /usr/lib/sirikata-cluster/python")

        # Any change brings the new programs, which must work before `up` has converted anything.
        first_change = site.cluster.ok("service.restart", "web")
        site.cluster.ok("service.restart", "direct")
        direct_mapping = site.run("direct", f"{MAP} </srv/in/first.txt")
        cached_mapping = site.run("files", f"{MAP} <media/first.txt")
        mounts_before_up = mounts(site)

        witnesses.ask_for_disks(site)
        witnesses.add_stranger(site)
        plan = site.steps()
        print(site.up("--yes"))
        world.await_whole()

    failed = [order for order in world.customer.orders if not order.is_confirmed]
    print(f"{len(failed)} of {len(world.customer.orders)} orders have failed: {failed}")
    return Upgrade(
        refusals=refusals,
        programs=programs,
        first_change=first_change,
        direct_mapping=direct_mapping,
        cached_mapping=cached_mapping,
        mounts=mounts_before_up,
        plan=plan,
        pauses=world.customer.pauses(began),
    )


@pytest.fixture(scope="module")
def upgraded(former: Former, upgrade: Upgrade) -> World:
    return former.world


def test_up_refuses_volumes_that_need_the_cache_before_any_change(upgrade: Upgrade) -> None:
    for refused in upgrade.refusals:
        assert refused.exit == 2, refused
        assert (
            "'notes.db' is an SQLite database, which needs a replicated disk. Add 'disk: 1G'" in refused.err
        )
        assert "a program has 'pages' as shared memory" in refused.err
    assert "volumes/client.py" not in upgrade.programs


def test_the_first_change_brings_the_programs_and_keeps_both_mounts(former: Former, upgrade: Upgrade) -> None:
    assert "run the Puppet agents" in upgrade.first_change.err
    assert "No such device" in upgrade.direct_mapping.err
    assert upgrade.cached_mapping.exit == 0, upgrade.cached_mapping
    assert upgrade.mounts == former.mounts


def test_the_upgrade_needs_no_consent_and_leaves_no_step(
    upgrade: Upgrade, upgraded: World, tmp_path: Path
) -> None:
    assert [step for step in upgrade.plan if step["consent"]] == []
    site = upgraded.site
    assert site.steps() == []
    assert site.cluster.status()["failures"] == []

    colleague = replace(site.cluster, home=replace(site.cluster.home, path=tmp_path / "colleague"))
    assert replace(site, cluster=colleague).steps() == []


def test_the_upgrade_loses_no_write(former: Former, upgrade: Upgrade, upgraded: World) -> None:
    site = upgraded.site
    upgraded.customer.require_all_orders()
    former.guest.require_all_entries()
    site.require_all_files()
    assert site.lost_keys(former.moment.timestamp()) == []

    print(f"seconds without an order: {upgrade.pauses}")
    assert max(upgrade.pauses.values()) < FAILOVER_PAUSE * BUSY


@pytest.mark.usefixtures("upgraded")
def test_the_upgrade_restarts_no_copy_of_a_service_without_volumes(former: Former) -> None:
    assert all(former.runs)
    assert former.guest.runs() == former.runs


def test_sqlite_has_moved_to_a_disk_with_all_its_rows_and_stays_there(upgraded: World) -> None:
    site = upgraded.site
    committed = {name for name, _ in site.all_logs("rows")}
    assert committed <= set(site.run("notes", shlex.join(["python3", "-c", SELECT])).out.split())

    without_disk = site.document | {"volumes": site.document["volumes"] | {"rows": {}}}
    refused = replace(site, document=without_disk).fab("up", "--yes")
    assert (refused.exit, "'notes.db' is an SQLite database" in refused.err) == (2, True), refused


def test_a_former_data_folder_is_closed_to_new_services(upgraded: World) -> None:
    site = upgraded.site
    assert site.run("diary", "cat /srv/diary/entry").out.split() == ["dear"]
    assert "Permission denied" in site.run("stranger", "cat /srv/diary/entry").err


def test_each_node_has_one_mount_without_a_cache(upgraded: World) -> None:
    site = upgraded.site
    assert "No such device" in site.run("files", f"{MAP} <media/first.txt").err
    for node in map(site.machine, NODES):
        assert node.said("findmnt --noheadings --types=fuse.glusterfs | wc -l") == "1"
        assert node.said(f"cat {GRAPH}/replica-2/options/strict-locks") == "on"


def test_no_monitor_keeps_the_code_of_the_previous_release(upgraded: World) -> None:
    show = "systemctl show --value --timestamp=unix --property=ExecMainStartTimestamp"
    for node in map(upgraded.site.machine, NODES):
        installed = int(node.said("stat --format=%Y /usr/lib/sirikata-cluster/launch"))
        for unit in ("events", "names", "proxy-watch", "patroni-monitor@db"):
            assert int(node.said(f"{show} sirikata-{unit}").removeprefix("@")) >= installed, unit


def test_the_previous_release_refuses_the_cluster_from_any_home(
    former: Former, upgraded: World, tmp_path: Path
) -> None:
    site = upgraded.site
    file = site.folder / "cluster.yaml"
    file.write_text(yaml.safe_dump(site.document))
    for home in (site.cluster.home, replace(site.cluster.home, path=tmp_path / "colleague")):
        done = former.release.fab(home, "up", f"--file={file}")
        assert (done.exit, "newer version" in done.err) == (1, True), done
    assert site.steps() == []


@pytest.mark.last
def test_afterwards_it_deploys_and_returns_to_the_former_image(upgraded: World) -> None:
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
def test_afterwards_the_database_and_the_sites_fail_over(former: Former, upgraded: World) -> None:
    site = upgraded.site
    guest = former.guest
    primary = upgraded.database_primary()
    victim = site.victim(primary)

    with upgraded.customer.ordering(), guest.signing():
        assert FAULTS["power cut"].make(victim)
        try:
            upgraded.await_records(*site.others(primary), within=20)
            upgraded.customer.await_service()
            guest.await_entries()
            guest.require_all_entries()
        finally:
            FAULTS["power cut"].lift(victim)
        upgraded.await_whole()

    upgraded.customer.require_all_orders()
    guest.require_all_entries()
    releases = json.loads(site.cluster.ok("service.releases", "guestbook", "--json").out)
    current = {release["id"] for release in releases if release["status"] == "current"}
    eventually(lambda: guest.releases() == current, within=30, what=f"every node serves {current}")


@pytest.mark.last
def test_afterwards_the_former_backups_restore_on_new_hosts(
    former: Former, upgraded: World, tmp_path: Path
) -> None:
    upgraded.site.cluster.ok("postgresql.backup", "db")
    upgraded.lose_everything(tmp_path / "heir")
    # Only the orders are compared, so the programs would cost time for nothing.
    witnesses.remove_programs(upgraded.site)

    print(upgraded.site.up("--restore", f"--time={former.moment.isoformat(timespec='seconds')}"))

    upgraded.await_whole()
    restored = {store: upgraded.customer.get(store).out for store in STORES}
    assert restored == former.orders

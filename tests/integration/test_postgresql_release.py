"""A cluster with PostgreSQL goes from Debian 12 to 13, and can return if its dump does not load there."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from .lab import Cluster, Home
from .minio import minio
from .rig import rig
from .shop import Shop, shop
from .stores import MEDIA

pytestmark = pytest.mark.timeout(3000)  # each test creates several clusters

DATA = [*["kept"] * 3, "a-token"]
HOSTS = ("one", "two", "three")


def version(site: Shop) -> str:
    return site.sql("show server_version_num")[:2]


def dumps(site: Shop) -> list[Path]:
    return list(site.cluster.home.path.glob(f"clusters/{site.cluster.name}/secrets/data-postgresql*"))


def test_the_data_survive_a_failed_upgrade_and_then_a_good_one(home: Home, tmp_path: Path) -> None:
    with minio(tmp_path / "minio") as s3:
        site = shop(Home(home.path, s3.environment | {"TOKEN": "a-token"}), tmp_path, suite="bookworm")
        site.document["services"]["db"]["postgresql"]["locale"] = "en_US.UTF-8"
        site.up()
        site.write("kept")
        site.sql("create unique index on entries (text)")
        # PostgreSQL 17 has dropped this extension.
        site.sql("create extension adminpack")
        cluster = site.cluster
        assert "unavailable until" in cluster.ok("cluster.roll", "--release=trixie", "--dry").out

        failed = cluster.fab("cluster.roll", "--release=trixie", timeout=1500)
        assert (failed.exit, "adminpack" in failed.err, len(dumps(site))) == (1, True, 1), failed
        cluster.ok("cluster.roll", "--release=bookworm", timeout=1500)
        assert (version(site), site.read()) == ("15", DATA)

        site.sql("drop extension adminpack")
        site.document["backup"] = s3.backup
        site.up()
        cluster.ok("cluster.roll", "--release=trixie", timeout=1500)
        assert (version(site), site.read(), dumps(site)) == ("17", DATA, [])
        collation = "datcollate, datcollversion = pg_database_collation_actual_version(oid)"
        assert site.sql(f"select {collation} from pg_database where datname = 'db'") == "en_US.UTF-8|t"

        site.document["suite"] = "trixie"
        assert site.steps() == []
        site.write("newer")
        site.back_up()
        cluster.ok("postgresql.check-backup", "db")
        cluster.ok("cluster.status", "--check")
        assert cluster.fab("cluster.roll", "--release=bookworm").exit == 2
        cluster.ok("down", "--delete-data")


@contextmanager
def installed(suite: str, folder: Path) -> Iterator[Shop]:
    """A cluster of own hosts, after a new installation of that release."""
    wanted = [{"name": host, "packages": True, "suite": suite} for host in HOSTS]
    with rig(f"reinstalled-{os.getpid()}", folder / suite, *wanted) as hosts:
        hosts.know(*HOSTS)
        document = {
            "name": "own",
            "volumes": {"media": {}},
            "firewall": True,
            "hosts": [f"debian@{host}" for host in HOSTS],
            "services": {"db": {"postgresql": {}}},
        }
        site = Shop(Cluster(hosts.owner(folder / "home"), "own"), folder, document)
        site.machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}
        yield site


def test_own_hosts_get_their_database_back_after_their_owner_has_upgraded_them(
    real_machines: None, tmp_path: Path
) -> None:
    with installed("bookworm", tmp_path) as site:
        site.up()
        site.sql("create table notes as select 'kept' as text")
        site.machine("node0").said(f"echo kept >{MEDIA}/file")
        refused = site.cluster.fab("cluster.roll", "--release=trixie")
        assert (refused.exit, "add --release-hosts" in refused.err) == (2, True), refused
        site.cluster.ok("cluster.roll", "--release=trixie", "--release-hosts")
    with installed("trixie", tmp_path) as site:
        site.up()
        assert (version(site), site.sql("table notes"), dumps(site)) == ("17", "kept", [])
        assert site.machine("node1").said(f"cat {MEDIA}/file") == "kept"
        assert "package e2fsprogs was not removed" in str(site.cluster.ok("down", "--delete-data"))

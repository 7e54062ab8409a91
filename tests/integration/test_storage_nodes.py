"""A volume and a Redis through the life of a cluster: from one node of Debian 12 to three of Debian 13."""

import json
import shutil
from collections.abc import Iterator

import pytest

from .lab import Home
from .stores import BRICK, MEDIA, Stores, described, stores

pytestmark = pytest.mark.usefixtures("real_machines")


@pytest.fixture(scope="module")
def site(home: Home, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Stores]:
    folder = tmp_path_factory.mktemp("life")
    with stores(home, folder, volume=True, redis=True, suite="bookworm", size=1) as made:
        yield made


@pytest.fixture
def three(site: Stores) -> Stores:
    if site.document["size"] != 3:
        site.await_whole()
        site.document["size"] = 3
        site.up()
    return site


def require_everything(site: Stores) -> None:
    site.require_all_files()
    assert site.lost_keys() == []


def test_one_node_is_unprotected_and_two_are_refused(site: Stores) -> None:
    status = site.await_whole()
    assert [store["state"] for store in (*status["volumes"], *status["redis"])] == ["unprotected"] * 2
    assert "the volume media is not protected: one node has its only replica" in status["warnings"]
    refused = site.cluster.fab("cluster.nodes.add")
    assert (refused.exit, "neither has a majority" in refused.err) == (2, True)
    refused = site.cluster.fab("cluster.nodes.terminate", "--index=0", "--force")
    assert (refused.exit, "only replica" in refused.err) == (2, True)


def test_one_node_grows_to_three_with_its_data(three: Stores) -> None:
    require_everything(three)
    assert three.steps() == []
    assert "neither has a majority" in three.cluster.fab("cluster.nodes.remove", "2").err


def test_a_replaced_node_gets_its_replicas(three: Stores) -> None:
    primary = three.primary()
    require_everything(three)
    three.cluster.ok("cluster.nodes.replace", primary.removeprefix("node"))
    assert three.cluster.status()["volumes"][0]["state"] == "protected"
    require_everything(three)


def test_a_user_gets_the_id_that_the_files_have(three: Stores) -> None:
    three.cluster.ok("cluster.nodes.standby", "1")
    three.machine("node1").said("usermod --uid 900 shop")
    assert "the user shop has another id on node1" in str(three.cluster.status()["problems"])
    three.cluster.ok("up")
    three.cluster.ok("cluster.nodes.standby", "1", "--off")
    assert three.machine("node1").said("id -u shop") == three.machine("node0").said(f"stat -c %u {MEDIA}")
    three.await_whole()


def test_a_new_node_takes_the_replicas_of_a_removed_one_while_services_run(three: Stores) -> None:
    three.cluster.ok("cluster.nodes.add", "--force")
    three.await_whole()
    assert three.machine("node3").said(f"ls -A {BRICK}") == ""
    require_everything(three)

    started = "systemctl show --property=MainPID sirikata-service-files"
    before = three.machine("node1").said(started)
    three.cluster.ok("cluster.nodes.remove", "0")
    assert list(three.await_whole()["volumes"][0]["replicas"]) == ["node3", "node1", "node2"]
    assert three.machine("node1").said(started) == before
    require_everything(three)
    assert three.steps() == []


def test_a_roll_loses_nothing(three: Stores) -> None:
    three.cluster.ok("cluster.roll", "--reboot")
    require_everything(three)
    three.require_no_stale_read()


def test_the_next_release_of_debian_has_all_data(three: Stores) -> None:
    require_everything(three)
    three.cluster.ok("cluster.roll", "--release=trixie", timeout=1800)
    three.document["suite"] = "trixie"
    assert "13." in three.machine("node1").said("cat /etc/debian_version")
    require_everything(three)


def test_after_down_only_the_home_with_the_archives_starts_the_services(three: Stores) -> None:
    require_everything(three)
    three.cluster.ok("down")
    secrets = three.cluster.home.path / "clusters" / three.cluster.name / "secrets"
    other = Home(three.folder / "other")
    shutil.copytree(three.cluster.home.path, other.path, ignore=shutil.ignore_patterns("data-*"))
    assert "data-volume.media.tar.gz" in three.cluster.fab("cluster.destroy").err

    refused = three.fab("up", home=other)
    assert (refused.exit, "no node has its files" in refused.err) == (2, True), refused
    three.cluster.ok("up")
    require_everything(three)
    assert list(secrets.glob("data-*.tar.gz")) == []


@pytest.mark.last
def test_backups_outlast_down_and_fill_a_new_cluster(
    three: Stores, tmp_path_factory: pytest.TempPathFactory
) -> None:
    place = str(three.folder / "backups")
    three.document["volumes"]["media"] = {"backup": place}
    del three.document["services"]["keys"], three.document["services"]["queue"]
    three.up("--yes", "--delete-data")
    assert three.machine("node1").sudo("pgrep 'redis-server|haproxy'").exit == 1
    three.require_all_files()
    assert "save the volume" not in three.cluster.ok("down").err
    three.cluster.ok("up")
    three.require_all_files()
    three.cluster.ok("down")

    # Another user, on a cluster that has run without volumes.
    new = described(
        three.cluster.home, tmp_path_factory.mktemp("new"), size=1, users=["other"], name="successor"
    )
    new.cluster.name = "successor"
    new.up()
    new.document["volumes"] = {"media": {"backup": place}}
    new.document["services"]["web"] = {
        "command": "/bin/sleep infinity",
        "user": "other",
        "volumes": ["media:/srv/in"],
    }
    assert f"--source={place}" in new.fab("up").err
    new.document["volumes"] = {"media": {}}
    new.up()
    new.cluster.ok("volume.restore", "media", f"--source={place}")
    names = new.run("web", "touch /srv/in/first.txt && ls /srv/in").out.split()
    assert {name for name, *_ in three.all_logs("files")} <= set(names)
    assert "--delete-data" in new.cluster.fab("volume.restore", "media", f"--source={place}").err

    new.document |= {"volumes": {}, "services": {}}
    new.up("--yes", "--delete-data")
    assert new.machine("node0").sudo("pgrep gluster").exit == 1
    assert json.loads(new.fab("plan", "--json").out)["steps"] == []
    new.cluster.ok("down")

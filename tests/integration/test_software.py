"""Packages, users, files and Puppet code of the user's, on real machines of Debian 12."""

from pathlib import Path

import pytest

from .lab import Cluster, Home

CLASS = "class motd (String $text) { file { '/etc/motd': content => $text } }\n"


@pytest.fixture(scope="module")
def cluster(home: Home) -> Cluster:
    """Two nodes; node1 has the type `cache`."""
    home.ok("up", "software", "--size=2", "--suite=bookworm", timeout=1800)
    cluster = Cluster(home, "software")
    cluster.ok("cluster.nodes.set-type", "1", "cache")
    return cluster


def saved(cluster: Cluster) -> str:
    return (cluster.home.path / "clusters" / cluster.name / "spec.json").read_text()


def write_code(folder: Path, manifest: str) -> str:
    (folder / "modules/motd/manifests").mkdir(parents=True)
    (folder / "modules/motd/manifests/init.pp").write_text(manifest)
    (folder / "data/nodes").mkdir(parents=True)
    (folder / "data/common.yaml").write_text("motd::text: everywhere\n")
    (folder / "data/nodes/node1.yaml").write_text("motd::text: here\n")
    return str(folder)


@pytest.fixture(scope="module")
def cache(cluster: Cluster) -> None:
    """The service `cache` runs from a package that only its type of node has."""
    cluster.ok("packages.add", "memcached", "--type=cache")
    cluster.ok("service.add", "cache", "/usr/bin/memcached -u nobody", "--on=capability:cache")


@pytest.fixture(scope="module")
def motd(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> None:
    """The nodes have the class `motd`."""
    cluster.ok("puppet.code", write_code(tmp_path_factory.mktemp("code"), CLASS))
    cluster.ok("classes.add", "motd")


@pytest.fixture(scope="module")
def site(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The only page of the service `site`, in the folder that it is deployed from."""
    page = tmp_path_factory.mktemp("site") / "index.html"
    page.write_text("one")
    options = (
        f"--source={page.parent}",
        "--ready=tcp:8080",
        "--copies=all",
        "--address=auto",
        "--min-uptime=1",
    )
    cluster.ok("service.add", "site", "/usr/bin/python3 -m http.server 8080", *options)
    return page


@pytest.mark.usefixtures("cache")
def test_a_package_comes_to_its_type_without_its_daemon(cluster: Cluster) -> None:
    assert cluster.machine(0).sudo("test -e /usr/bin/memcached").exit == 1
    node = cluster.machine(1)
    state = node.said("systemctl show --property=UnitFileState,ActiveEnterTimestampMonotonic memcached")
    assert sorted(state.split()) == ["ActiveEnterTimestampMonotonic=0", "UnitFileState=disabled"]
    assert "is used by cache" in cluster.fab("packages.remove", "memcached").err


def test_unknown_packages_are_refused_at_once(cluster: Cluster) -> None:
    before = saved(cluster)
    done = cluster.fab("packages.add", "hello,memcashed,python3.")
    assert done.exit == 2
    assert "'python3.' is not the name of a Debian package" in done.err
    done = cluster.fab("packages.add", "hello,memcashed,hell.o")
    assert (done.exit, done.err.count("Debian has no package")) == (2, 2), done
    assert saved(cluster) == before


@pytest.mark.usefixtures("motd")
def test_own_classes_get_their_data_and_broken_ones_are_refused(cluster: Cluster, tmp_path: Path) -> None:
    assert [cluster.machine(index).said("cat /etc/motd") for index in range(2)] == ["everywhere", "here"]

    before = saved(cluster)
    done = cluster.fab("puppet.code", write_code(tmp_path / "broken", CLASS.replace("=>", "=")))
    assert (done.exit, "Syntax error" in done.err, "init.pp" in done.err) == (2, True, True), done
    assert saved(cluster) == before
    cluster.ok("puppet.agents.restart")


def test_copies_switch_one_at_a_time(cluster: Cluster, site: Path) -> None:
    site.write_text("two")
    assert "move the address of site" in cluster.ok("service.deploy", "site", str(site.parent)).err
    assert [cluster.machine(index).said("curl -s localhost:8080") for index in range(2)] == ["two", "two"]


@pytest.mark.usefixtures("cache", "motd")
def test_a_new_node_gets_users_files_packages_classes_and_releases(
    cluster: Cluster, site: Path, tmp_path: Path
) -> None:
    (tmp_path / "conf").mkdir()
    (tmp_path / "conf/app.conf").write_text("workers = 4")
    (tmp_path / "conf/app.conf").chmod(0o640)
    (tmp_path / "conf/default").symlink_to("app.conf")
    cluster.ok("cluster.nodes.put", str(tmp_path / "conf"), "/srv/app/conf", "--keep", "--sudo")
    cluster.ok("users.add", "app")

    cluster.ok("cluster.nodes.replace", "1", timeout=1800)
    node = cluster.machine(1)
    assert node.said("cat /srv/app/conf/default /etc/motd") == "workers = 4here"
    assert node.said("stat -c '%a %U' /srv/app/conf/app.conf /var/lib/app").split()[1::2] == ["root", "app"]
    assert node.said("stat -c %a /srv/app/conf/app.conf") == "640"
    cluster.ok("service.status", "cache", "--wait=120")
    assert node.said("curl -s --retry 20 --retry-connrefused localhost:8080") == site.read_text()
    assert "no changes" in cluster.ok("up").err


@pytest.mark.last
@pytest.mark.usefixtures("cache", "site")
def test_a_removed_package_is_uninstalled(cluster: Cluster) -> None:
    cluster.ok("service.remove-all")
    cluster.ok("packages.remove", "memcached")
    assert cluster.machine(1).sudo("test -e /usr/bin/memcached").exit == 1
    left = cluster.machine(1).said("find /opt/sirikata-cluster -mindepth 2 -printf '%P\\n' | sort")
    assert left.split() == ["images/blobs", "images/work"], "only the empty folders for archives stay"

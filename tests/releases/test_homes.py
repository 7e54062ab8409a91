"""Homes that earlier releases wrote open whole, and their clusters are changed like any others."""

import json
import os
import re
import shutil
import socket
from collections.abc import Mapping
from dataclasses import asdict, replace
from pathlib import Path
from typing import Any

import pytest

from fabfile import Cluster, Service
from fabfile.core.clusterfile.read import read_services
from fabfile.core.clusterfile.surroundings import Surroundings
from fabfile.core.services import file as service_file
from fabfile.core.services.data import folders
from fabfile.core.spec.application import CLUSTER
from fabfile.effects.store.store import Store
from fabfile.flows.backups.secrets import is_due
from fabfile.flows.releases.secrets import is_stale, variables
from tests.ec2lab.laboratory import Laboratory
from tests.tasks.conftest import Fab
from tests.tasks.conftest import fab as fab

from .record import INTERFACE

HOMES = Path(__file__).parent / "homes"
CLUSTERS = sorted(path.parent for path in HOMES.glob("*/clusters/*/spec.json"))


@pytest.fixture(params=CLUSTERS, ids=lambda path: f"{path.parents[1].name}-{path.name}")
def saved(
    request: pytest.FixtureRequest,
    fab: Fab,
    ec2_lab: Laboratory,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> Path:
    """The folder of a cluster as a release wrote it, with a copy of its home; no machine exists."""
    look_up = socket.getaddrinfo

    def known(host: Any, *more: Any, **options: Any) -> Any:
        if host not in ("127.0.0.1", "localhost"):  # another host may have the name of one in the homes
            raise socket.gaierror(socket.EAI_NONAME, "Name or service not known")
        return look_up(host, *more, **options)

    found: Path = request.param
    home = tmp_path / "home"
    shutil.copytree(found.parents[1], home)
    for path in [home, *home.rglob("*")]:
        path.chmod(0o700 if path.is_dir() else 0o600)
        os.utime(path, (0, 0))  # long ago: an interrupted launch of yesterday is not repeated
    monkeypatch.setattr(socket, "getaddrinfo", known)
    return found


def holds(now: Any, then: Any) -> bool:
    """Whether a document has everything that another one has; in mappings there may be more."""
    if isinstance(then, Mapping):
        return all(key in now and holds(now[key], value) for key, value in then.items())
    if isinstance(then, list):
        return len(now) == len(then) and all(map(holds, now, then, strict=True))
    return bool(now == then)


def written(folder: Path, name: str) -> dict[str, Any]:
    """A document of the release, without the number of its form; empty if it wrote none."""
    path = folder / name
    text = path.read_text() if path.exists() else "{}"
    # Format 2 leaves these defaults unset.
    text = text.replace('"kill_mode": "control-group"', '"kill_mode": ""')
    found: dict[str, Any] = json.loads(re.sub(r'"stop_timeout": 20\b', '"stop_timeout": null', text))
    return {key: value for key, value in found.items() if key != "format"}


def test_a_cluster_is_listed_and_shown_as_it_was_saved(saved: Path, fab: Fab) -> None:
    listed = {each["name"]: each for each in json.loads(fab("cluster.list", "--json").stdout)}
    assert set(listed) == {path.name for path in saved.parent.iterdir()}
    shown = fab("cluster.show", saved.name, "--json")
    assert shown.returncode == 0, shown
    assert holds(json.loads(shown.stdout)["spec"], written(saved, "spec.json"))
    assert holds(json.loads(json.dumps(asdict(Store(saved.name).state()))), written(saved, "state.json"))


# What `--json` prints: objects of a class, by the record of the release, with more keys.
DOCUMENTS = {
    "cluster.list": ("", "name provider size running problem"),
    "cluster.nodes.list own": ("Node", "type capabilities"),
    "cluster.members.info own": ("Node", "node_id"),
    "cluster.status own": ("Status", ""),
    "service.list own": ("ServiceView", ""),
    "service.status own web": ("ServiceView", ""),
}


@pytest.mark.parametrize("saved", [path for path in CLUSTERS if path.name == "own"], indirect=True)
def test_documents_for_programs_have_every_key(saved: Path, fab: Fab) -> None:
    record = json.loads(INTERFACE.read_text())
    for command, (kind, more) in DOCUMENTS.items():
        document = json.loads(fab(*command.split(), "--json").stdout)
        found = document[0] if isinstance(document, list) else document
        fields = set(record["attributes"].get(kind, "").split())
        assert fields | set(more.split()) <= set(found), command


@pytest.mark.parametrize("saved", [path for path in CLUSTERS if path.name == "guestbook"], indirect=True)
def test_a_home_of_format_2_keeps_the_account_and_the_release_of_its_service(saved: Path) -> None:
    spec = Cluster(saved.name).spec()
    [release] = spec.releases
    assert spec.services[0].user == written(saved, "spec.json")["services"][0]["user"] != ""
    assert [bool(Store(saved.name).archive(sha256)) for sha256, _ in release.content.archives] == [True]


def as_written(service: Service) -> Service:
    """Without what the tool adds to a file's service, such as an account of its own."""
    user = "" if service.user == f"service-{service.id}" else service.user
    return replace(service, release="", secrets_version="", config_versions=(), user=user)


def test_its_services_are_exported_and_read_again(saved: Path) -> None:
    spec = Cluster(saved.name).spec()
    # A services file has none of an application's services.
    exported = [service for service in spec.services if spec.owner(service.id) == CLUSTER]
    if exported:
        text = service_file.write(exported)
        again = read_services("services.yaml", text, Surroundings(), spec).spec.services
        assert {service.id: service for service in again} == {
            service.id: as_written(service) for service in exported
        }


@pytest.mark.parametrize("saved", [path for path in CLUSTERS if path.name == "compat-d"], indirect=True)
def test_releases_secrets_operators_and_receivers_are_listed(saved: Path, fab: Fab) -> None:
    releases = json.loads(fab("service.releases", saved.name, "web", "--json").stdout)
    assert [release["status"] for release in releases] == ["superseded", "current"]
    assert "API_KEY" in fab("secrets.list", saved.name).stdout
    assert "ci" in fab("operators.list", saved.name).stdout.split()
    assert {"syslog", "webhook"} <= set(fab("alerts.list", saved.name).stdout.split())


@pytest.mark.parametrize("saved", [path for path in CLUSTERS if path.name == "compat-e"], indirect=True)
def test_domains_workers_and_schedules_are_kept(saved: Path) -> None:
    services = {service.id: service for service in Cluster(saved.name).spec().services}
    assert services["web"].domains == ("shop.example.org", "example.org/shop")
    assert services["worker"].extends == "web"
    assert services["nightly"].schedule == "0 3 * * *"


@pytest.mark.parametrize("saved", [path for path in CLUSTERS if path.name == "compat-f"], indirect=True)
def test_volumes_and_redis_are_kept_and_the_secrets_of_their_service_do_not_change(saved: Path) -> None:
    session = Cluster(saved.name)._look()
    [web] = session.spec.services
    assert [(volume.name, volume.created) for volume in session.spec.volumes] == [("media", True)]
    assert [(redis.id, redis.created) for redis in session.spec.redis] == [("queue", True)]
    assert set(variables(session, web) or ()) == {"REDIS_URL", "BROKER_URL"}
    assert not is_stale(session, web)


@pytest.mark.parametrize("saved", [path for path in CLUSTERS if path.name == "compat-g"], indirect=True)
def test_a_container_keeps_its_image_and_secrets_and_their_backup_stays_current(
    saved: Path, fab: Fab
) -> None:
    [release] = json.loads(fab("service.releases", saved.name, "web", "--json").stdout)
    assert release["status"] == "current"
    session = Cluster(saved.name)._look()
    [web] = session.spec.services
    assert (web.image, web.publish) == ("/srv/shop/web.tar", ("2222:22",))
    assert not is_stale(session, web)
    assert session.spec.backup.to == "/srv/shop/backups"
    assert not is_due(session)


@pytest.mark.parametrize("saved", [path for path in CLUSTERS if path.name == "compat-h"], indirect=True)
def test_a_disk_and_the_options_of_backups_are_kept(saved: Path) -> None:
    session = Cluster(saved.name)._look()
    [rows] = session.spec.volumes
    assert (rows.disk_bytes, rows.backup_pause, rows.created) == (100 << 20, 30, True)
    assert (session.spec.backup.hours, session.spec.backup.days) == (6, 30)
    assert not is_due(session)


@pytest.mark.parametrize("saved", [path for path in CLUSTERS if path.name == "compat-i"], indirect=True)
def test_applications_keep_their_services_their_secrets_and_what_they_may_use(saved: Path) -> None:
    session = Cluster(saved.name)._look()
    owners = [(owner.name, owner.has_prefix, owner.ids) for owner in session.spec.applications]
    assert owners == [("blog", True, ("blog-web",)), ("wiki", False, ("wiki",))]
    assert session.spec.allowed == (("queue", "blog"),)
    [web] = [service for service in session.spec.services if service.id == "blog-web"]
    assert set(variables(session, web) or ()) == {"REDIS_URL", "SECRET_KEY"}
    assert not is_stale(session, web)


def test_a_service_stays_that_would_be_refused_today(saved: Path, fab: Fab) -> None:
    spec = Store(saved.name).folder / "spec.json"
    document = json.loads(spec.read_text())
    document["services"] = [{"id": "web", "command": "/bin/cat /srv/x | /bin/sort > /srv/y && /bin/true"}]
    spec.write_text(json.dumps(document))
    assert fab("cluster.show", saved.name).returncode == 0


def test_it_is_changed_and_is_otherwise_the_same(saved: Path, fab: Fab) -> None:
    before, secrets = Cluster(saved.name).spec(), {path.name for path in saved.glob("secrets/*")}
    done = fab("service.remove-all", saved.name)
    assert done.returncode == 0, done
    left_folders = tuple((folder.index, folder.path) for folder in folders(before.services))
    assert Cluster(saved.name).spec() == replace(before, services=(), releases=(), left_folders=left_folders)
    if "authkey" in secrets:
        assert "has a key" in fab("corosync.keygen", saved.name).stdout
    store = Store(saved.name)
    store.update_state(config_version=7)
    assert holds(
        json.loads(json.dumps(asdict(store.state()))), written(saved, "state.json") | {"config_version": 7}
    )
    assert {path.name for path in store.folder.glob("secrets/*")} >= secrets


def test_it_is_ended(saved: Path, fab: Fab) -> None:
    """Also where a launch was cut, of which this account has no instance, and where its hosts are lost."""
    hosts = range(len(Cluster(saved.name).spec().adhoc.hosts))
    lost = [word for index in hosts for word in ("adhoc.forget", saved.name, str(index))]
    for archive in Store(saved.name).folder.glob("secrets/data-*"):
        refused = fab("cluster.destroy", saved.name)
        assert (refused.returncode, str(archive) in refused.stderr) == (1, True)
        archive.unlink()
    done = fab(*lost, "down", saved.name, "cluster.destroy", saved.name)
    assert done.returncode == 0, done
    assert not Store(saved.name).folder.exists()

"""A service without a user gets an account of its own, and a saved one keeps the user that it has."""

import json
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile import UsageError
from fabfile.core.pacemaker import edit
from fabfile.core.services import accounts
from fabfile.core.spec.names import own_account
from fabfile.core.spec.volume import Volume
from fabfile.flows import loop
from fabfile.flows.services import apply, goals, phase
from tests.builders import service
from tests.flows.deployments import Deployments, deployments

MEDIA = {"volumes": ["media:/srv/media"]}


@pytest.fixture
def cluster(tmp_path: Path) -> Iterator[Deployments]:
    with deployments(tmp_path / "home") as made:
        made.session.save_spec(replace(made.saved, volumes=(Volume(name="media", created=True),)))
        yield made


@pytest.fixture
def with_root(cluster: Deployments) -> Deployments:
    """A cluster with the service `web`, as version 1.3.0 has saved and configured it."""
    apply.apply(cluster.session, [service()])
    path = cluster.session.store.folder / "spec.json"
    document = json.loads(path.read_text().replace("service-web", "")) | {"format": 1}
    path.write_text(json.dumps(document))
    cluster.edit(lambda cib: edit.erase(cib, lambda pair: pair.get("name") == "user"))
    return cluster


def users(cluster: Deployments) -> dict[str, str]:
    """The user of each service, as its resource agent takes it."""
    return {saved.id: cluster.running(saved.id)[0].get("user", "root") for saved in cluster.saved.services}


def test_only_a_service_that_says_so_runs_as_root(cluster: Deployments) -> None:
    wanted = [
        service("web"),
        service("worker", extends="web"),
        service("other"),
        service("admin", user="root"),
        service("helper", extends="admin"),
    ]
    apply.apply(cluster.session, wanted)

    own = {"web": "service-web", "worker": "service-web", "other": "service-other"}
    assert users(cluster) == own | {"admin": "root", "helper": "root"}
    assert apply.apply(cluster.session, wanted).empty
    assert cluster.report.warnings == []


def test_a_service_that_stops_saying_so_loses_root(cluster: Deployments) -> None:
    apply.apply(cluster.session, [service(user="root"), service("worker", extends="web")])
    apply.apply(cluster.session, [service()], keep_others=True)
    assert users(cluster) == {"web": "service-web", "worker": "service-web"}


def test_a_saved_service_keeps_root_and_its_process_until_it_gets_a_user(with_root: Deployments) -> None:
    starts = with_root.starts
    assert loop.take(with_root.session, phase.PHASE) == []
    assert apply.apply(with_root.session, [service()]).empty
    assert apply.apply(with_root.session, [service(user="root")]).empty
    assert (users(with_root), with_root.starts) == ({"web": "root"}, starts)

    phase.forecast(goals.read_goal(with_root.session, [service()]), with_root.session)
    [warning] = with_root.report.warnings
    assert "web runs as root" in warning and "'user: service-web'" in warning

    apply.apply(with_root.session, [service(user="service-web")])
    assert users(with_root) == {"web": "service-web"}
    assert apply.apply(with_root.session, [service()]).empty


def test_a_new_service_beside_a_saved_one_gets_its_own_account(with_root: Deployments) -> None:
    apply.apply(with_root.session, [service(), service("new")])
    assert users(with_root) == {"web": "root", "new": "service-new"}


def test_two_accounts_cannot_write_to_one_volume(cluster: Deployments) -> None:
    with pytest.raises(UsageError, match="such as service-web, or add :ro"):
        apply.apply(cluster.session, [service("web", **MEDIA), service("resizer", **MEDIA)])
    assert cluster.saved.services == ()

    apply.apply(cluster.session, [service("web", **MEDIA), service("resizer", user="service-web", **MEDIA)])
    assert set(users(cluster).values()) == {"service-web"}

    apply.apply(cluster.session, [service("web", **MEDIA), service("resizer")])
    assert users(cluster) == {"web": "service-web", "resizer": "service-resizer"}


def test_an_account_does_not_take_the_files_of_a_container(cluster: Deployments) -> None:
    services = [service("box", image="debian", **MEDIA), service("web", user="service-web", **MEDIA)]
    [problem] = accounts.problems(cluster.saved, services, ["web"], keep_others=False)
    assert "would take the files of a volume from the container box" in problem.text


def test_a_renamed_service_keeps_the_account_that_has_its_files(cluster: Deployments) -> None:
    apply.apply(cluster.session, [service("web", **MEDIA)])
    apply.apply(cluster.session, [service("site", **MEDIA)])
    assert users(cluster) == {"site": "service-web"}
    assert apply.apply(cluster.session, [service("site", **MEDIA)]).empty

    apply.apply(cluster.session, [service("site", **MEDIA), service("web")])
    assert users(cluster) == {"site": "service-site", "web": "service-web"}


def test_long_ids_get_distinct_names_that_systemd_accepts() -> None:
    names = {own_account("x" * 60 + end) for end in "ab"}
    assert len(names) == 2 and {len(name) for name in names} == {31}

"""Services that extend another one, and others' addresses, on a simulated cluster."""

import itertools
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.errors import ClusterError, UsageError
from fabfile.core.spec.service import Service
from fabfile.flows.services import hosts, remove
from tests.builders import service
from tests.flows.deployments import deployments

from .test_commands import Shop


def worker(service_id: str = "worker", **changes: Any) -> Service:
    return service(service_id, extends="web", **changes)


@pytest.fixture
def shop(tmp_path: Path) -> Iterator[Shop]:
    with deployments(tmp_path / "home") as cluster:
        made = Shop(cluster, tmp_path / "source")
        made.set_secret("first")
        made.apply(made.web("1"), worker(env={"ROLE": "worker"}))
        yield made


def releases(shop: Shop) -> set[str]:
    """Those that any process runs from."""
    shop.state()
    return {process.parameters["release"] for process in shop.cluster.processes.values()}


def test_one_upload_and_one_migration_move_all_and_a_rollback_returns_their_settings(shop: Shop) -> None:
    first = releases(shop)
    shop.deploy("2", env={"COLOUR": "blue"})
    assert len(releases(shop) - first) == 1
    assert shop.cluster.running("worker")[0]["env"] == "COLOUR=blue ROLE=worker"
    assert shop.cluster.migrations == [("web", "migrate")] * 2
    assert [release.service.id for release in shop.cluster.saved.releases] == ["web", "web"]

    shop.rollback()
    assert releases(shop) == first
    assert shop.cluster.running("worker")[0]["env"] == "ROLE=worker"


def test_web_goes_first_and_the_others_restart_beside_its_later_copies(shop: Shop) -> None:
    others = [worker("cleanup", schedule="@daily"), worker(copies="all")]
    shop.apply(shop.web("1"), *others)
    shop.cluster.stops.clear()
    shop.apply(*others, shop.web("2"))
    turns = [["web"], ["cleanup", "web", "worker"], ["web"], ["worker", "worker"]]
    stops = iter(shop.cluster.stops)
    assert [sorted(itertools.islice(stops, len(turn))) for turn in turns] == turns


def test_a_release_that_fails_in_web_reaches_no_worker(shop: Shop) -> None:
    shop.cluster.stops.clear()
    with pytest.raises(ClusterError, match="web failed on node0"):
        shop.deploy("2", env={"MODE": "exits"})
    assert shop.cluster.stops == ["web"]


def test_if_one_fails_all_return_and_a_new_one_never_gets_the_failed_release(shop: Shop) -> None:
    first = releases(shop)
    with pytest.raises(ClusterError, match="web has returned to release 1"):
        shop.apply(shop.web("2"), worker(env={"MODE": "exits"}), worker("mailer"))
    assert releases(shop) == first
    assert shop.cluster.saved.service("mailer") is None

    shop.apply(shop.web("2"), worker(), worker("mailer"))
    assert len(releases(shop) - first) == 1


def test_after_any_interruption_up_leaves_all_on_one_release(shop: Shop) -> None:
    restore = shop.cluster.snapshot()
    for count in itertools.count():
        restore()
        if not shop.cluster.killed(lambda: shop.deploy("2"), after=count):
            break
        shop.up()
        assert len(releases(shop)) == 1


def test_a_base_cannot_go_before_those_that_extend_it(shop: Shop) -> None:
    with pytest.raises(UsageError, match="other services refer to it: worker"):
        remove.remove(shop.cluster.session, "web")


def test_a_service_restarts_with_the_new_address_of_another(
    shop: Shop, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(hosts, "check_hosts", lambda *_: None)  # the simulation has no network
    client = service("client", env_from={"URL": "redis://{cache.address}:6379"})
    for address in ("10.0.0.1", "10.0.0.2"):
        shop.apply(service("cache", address=address), client)
        assert shop.cluster.secrets_of("client") == [{"URL": f"redis://{address}:6379"}]


def test_without_a_source_a_migration_runs_when_it_is_new_or_changed(shop: Shop) -> None:
    shop.cluster.migrations.clear()
    for script in ("first", "first", "second"):
        shop.apply(service("packaged", migrate=script))
    assert shop.cluster.migrations == [("packaged", "first"), ("packaged", "second")]

"""Which release is current, which one a rollback takes, and which are kept."""

from dataclasses import replace

from fabfile.core.releases import history
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.release import Content
from fabfile.core.spec.service import Service
from tests.builders import service, spec

CONTENT = Content(index="i", archives=(("a", 1),), files=1, bytes=1)


def version(release: str) -> Service:
    return service(source="/app", release=release)


def after(*deployments: str) -> ClusterSpec:
    """A cluster after deployments of those releases; one whose name starts with `bad` fails."""
    cluster = spec()
    for release in deployments:
        cluster = history.begin(cluster, version(release), CONTENT, "2026-01-01 00:00:00")
        if not release.startswith("bad"):
            cluster = replace(cluster, services=(version(release),))
        cluster = history.prove(history.settle(cluster, ["web"], "failed"), ["web"])
    return cluster


def statuses(cluster: ClusterSpec) -> dict[str, str]:
    return {release.service.release: release.status for release in cluster.releases}


def test_a_failed_release_leaves_the_current_one_and_keeps_no_files() -> None:
    cluster = after("a", "b", "bad")
    assert statuses(cluster) == {"a": "superseded", "b": "current", "bad": "failed"}
    assert [release.number for release in history.stored(cluster)] == [1, 2]


def test_failures_never_displace_good_releases() -> None:
    cluster = after("a", "b", *(f"bad{number}" for number in range(20)))
    assert history.previous(cluster, "web").service.release == "a"
    assert [release.number for release in cluster.releases] == [1, 2, 19, 20, 21, 22]


def test_the_current_release_and_four_good_ones_are_kept() -> None:
    assert list(statuses(after(*"abcdefgh"))) == list("defgh")


def test_a_rollback_skips_a_release_that_was_rolled_back() -> None:
    cluster = after("a", "b", "c")
    cluster = history.activate(cluster, history.previous(cluster, "web"), former="rolled back")
    assert statuses(cluster) == {"a": "superseded", "b": "current", "c": "rolled back"}
    assert history.previous(cluster, "web").service.release == "a"


def test_a_first_release_that_never_ran_is_no_target_of_a_rollback() -> None:
    cluster = history.begin(spec(services=(version("a"),)), version("a"), CONTENT, "")
    cluster = history.settle(cluster, ["web"], "failed")
    cluster = history.begin(replace(cluster, services=(version("b"),)), version("b"), CONTENT, "")
    assert statuses(history.settle(cluster, ["web"], "failed")) == {"a": "failed", "b": "current"}


def test_an_interrupted_deployment_is_resumed_only_by_the_same_one() -> None:
    cluster = history.begin(after("a"), version("b"), CONTENT, "first")
    assert history.unsettled(cluster) == ["web"]
    assert history.begin(cluster, version("b"), CONTENT, "second") == cluster
    other = history.begin(cluster, version("c"), CONTENT, "second")
    assert statuses(other) == {"a": "current", "b": "interrupted", "c": "pending"}


def test_the_releases_of_a_removed_service_go() -> None:
    cluster = replace(after("a", "b"), services=())
    assert history.settle(cluster, history.unsettled(cluster), "interrupted").releases == ()


def test_a_service_keeps_its_place_with_the_settings_of_another_release() -> None:
    now = service(command="/bin/new", on=2, address="10.0.3.50", release="b", memory="1G")
    then = service(command="/bin/old", on=1, address="10.0.3.9", release="a")
    assert history.with_settings(now, then) == service(
        command="/bin/old", on=2, address="10.0.3.50", release="a"
    )


def test_the_release_that_ran_last_is_kept_however_old_it_is() -> None:
    cluster = after(*"abcde")
    cluster = history.activate(cluster, cluster.releases[0], former="rolled back")
    assert history.previous(cluster, "web") is None
    cluster = history.begin(replace(cluster, services=(version("f"),)), version("f"), CONTENT, "")
    cluster = history.settle(cluster, ["web"], "failed")
    assert history.previous(cluster, "web").service.release == "a"

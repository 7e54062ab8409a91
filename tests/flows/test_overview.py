"""All clusters: a row each, whatever is wrong with one of them."""

from typing import Any

import pytest

from fabfile.core.ec2.instances import FoundCluster
from fabfile.core.errors import ClusterError
from fabfile.core.spec.ec2 import Ec2Options
from fabfile.effects.providers.ec2 import api as ec2
from fabfile.effects.providers.ec2.provider import Ec2Provider
from fabfile.effects.providers.local.provider import LocalProvider
from fabfile.effects.ssh.options import SshOptions
from fabfile.effects.store.store import Store
from fabfile.flows import overview
from tests.builders import node, spec

from .fakes import Told
from .scripted import master


@pytest.fixture(autouse=True)
def providers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(LocalProvider, "nodes", lambda self: [master(), node(0), node(1, state="stopped")])
    monkeypatch.setattr(Ec2Provider, "nodes", lambda self: [master(), node(0)])
    monkeypatch.setattr(overview.ec2, "is_configured", lambda: False)


def on_ec2(name: str, region: str = "") -> None:
    """A cluster that has launched machines."""
    Store(name).save_spec(spec(name, provider="ec2", ec2=Ec2Options(region=region)))
    Store(name).update_state(attempts=1)


def rows(report: Told) -> list[tuple[Any, ...]]:
    return [(row["name"], row["running"], row["problem"]) for row in overview.overview(report, SshOptions())]


def test_a_cluster_is_a_row_and_a_damaged_one_says_so(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(overview.adopt, "lost", lambda region: pytest.fail("nobody here uses EC2"))
    Store("demo").save_spec(spec())
    Store("broken").save_spec(spec("broken"))
    (Store("broken").folder / "spec.json").write_text("{")
    (broken, demo) = rows(Told())
    assert demo == ("demo", 1, "")
    assert broken[:2] == ("broken", None)
    assert "is damaged" in broken[2]


def test_the_regions_of_clusters_on_ec2_are_searched_for_lost_ones(monkeypatch: pytest.MonkeyPatch) -> None:
    searched: list[str] = []
    lost = FoundCluster(name="old", id="old-1ab0", nodes=3, running=2, spec=None, problem="")

    def search(region: str) -> list[FoundCluster]:
        searched.append(region)
        return [lost]

    monkeypatch.setattr(overview.adopt, "lost", search)
    for name in ("a", "b"):
        on_ec2(name, "eu-west-1")
    found = rows(Told())
    assert searched == ["eu-west-1"]
    assert found[2][:2] == ("old", 2)
    assert found[2][2].endswith("fab cluster.adopt old --id=old-1ab0 --region=eu-west-1")
    monkeypatch.setenv("AWS_DEFAULT_REGION", "eu-west-1")
    ec2.forget_sessions()
    try:
        assert rows(Told())[2][2].endswith("fab cluster.adopt old --id=old-1ab0"), "which looks there itself"
    finally:
        ec2.forget_sessions()


def test_an_ec2_that_does_not_answer_is_a_warning(monkeypatch: pytest.MonkeyPatch) -> None:
    def fails(region: str) -> list[FoundCluster]:
        raise ClusterError("no credentials")

    monkeypatch.setattr(overview.adopt, "lost", fails)
    on_ec2("a")
    on_ec2("b", "eu-west-1")
    report = Told()
    assert rows(report) == [("a", 1, ""), ("b", 1, "")]
    (warning,) = report.warnings
    assert "no credentials" in warning


def test_a_puppet_master_that_is_gone_is_in_the_row(monkeypatch: pytest.MonkeyPatch) -> None:
    gone = master(state="terminated", reason="reclaimed by EC2")
    monkeypatch.setattr(LocalProvider, "nodes", lambda self: [gone, node(0)])
    Store("demo").save_spec(spec())
    said = "its Puppet master is terminated (reclaimed by EC2). To boot it: fab up demo"
    assert rows(Told()) == [("demo", 1, said)]


def test_ec2_is_not_asked_for_a_cluster_that_never_launched(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Ec2Provider, "nodes", lambda self: pytest.fail("nothing was launched"))
    monkeypatch.setattr(overview.adopt, "lost", lambda region: [])
    Store("a").save_spec(spec("a", provider="ec2", ec2=Ec2Options(region="us-west-9")))
    assert rows(Told()) == [("a", 0, "")]

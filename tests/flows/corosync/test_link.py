"""A second link comes and goes by one reload; nodes that have no address for it are named before."""

import math
from collections.abc import Iterator
from dataclasses import dataclass, field, replace

import pytest

from fabfile.core.corosync import config
from fabfile.core.errors import UsageError
from fabfile.core.result import Result
from fabfile.core.spec.node import Node
from fabfile.core.spec.request import new_request
from fabfile.flows import loop, settings
from fabfile.flows.corosync import link
from fabfile.flows.facts import corosync
from fabfile.flows.puppet import master as puppet_master
from fabfile.flows.session import Session

from . import members


@dataclass
class Cluster(members.Cluster):
    """Members that are in more networks: their addresses there, by name.

    pings  how often node0 still shows its second link to node1 as down
    """

    present: dict[str, str] = field(default_factory=dict)  # type: ignore[assignment]
    pings: float = 0

    def _corosync(self, name: str, node: Node, stdin: bytes) -> str:
        status = super()._corosync(name, node, stdin)
        if (name, node.name) == ("corosync/show-status", "node0") and self.pings:
            self.pings -= 1
            return f"{status}link=2 1 down\n"
        return status

    def second_network(self, *, wanted: bool) -> str:
        return "198.51.100.0/24"

    def run(self, node: Node, script: str) -> Result:
        assert script.startswith("hostname")
        return Result(0, f"{node.address} {self.present.get(node.name, '')}\n", "")


def choose(session: Session, wanted: str) -> None:
    loop.take(session, settings.phase(settings.requested(session, new_request("demo", {"link": wanted}))))


@pytest.fixture(autouse=True)
def _no_puppet(monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setattr(puppet_master, "publish", lambda *_: None)
    return


def linked() -> Cluster:
    """A cluster that runs, whose nodes are in 10.1.0.0/24, too."""
    cluster = Cluster(present={f"node{index}": f"10.1.0.{10 + index}" for index in range(3)})
    for place, machine in enumerate(cluster.machines):
        object.__setattr__(machine, "id", f"machine {place}")
    cluster.formed()
    return cluster


def up(cluster: Cluster) -> list[str]:
    return link.reconcile_link(
        cluster.session, corosync.addresses(cluster.session, cluster.session.running())
    )


def test_the_members_take_a_second_link_by_one_reload_and_lose_it_by_another() -> None:
    cluster = linked()
    for wanted, links in (("10.1.0.0/24", {"10.1.0.10", "10.1.0.11", "10.1.0.12"}), ("off", {""})):
        cluster.ran.clear()
        choose(cluster.session, wanted)
        assert len(up(cluster)) == 1
        assert [name for name, _ in cluster.ran].count("corosync/reload") == 1
        for text in cluster.loaded.values():
            assert {member.link for member in config.members(text)} == links
        assert up(cluster) == []


def test_a_new_link_gets_the_time_to_connect() -> None:
    cluster = linked()
    choose(cluster.session, "10.1.0.0/24")
    up(cluster)
    cluster.pings = 3
    link.wait_until_connected(cluster.session)
    assert cluster.pings == 0
    assert corosync.links(cluster.session, cluster.machines) == []


def test_a_link_that_never_connects_is_left_to_the_status(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(link, "_CONNECT_TIMEOUT", 0.3)
    cluster = linked()
    choose(cluster.session, "10.1.0.0/24")
    up(cluster)
    cluster.pings = math.inf
    link.wait_until_connected(cluster.session)
    (view,) = corosync.links(cluster.session, cluster.machines)
    assert str(view) == "link 1 does not connect node0, node1"


def test_each_node_without_an_address_there_is_named_and_nothing_changes() -> None:
    cluster = linked()
    cluster.present = {"node1": "10.1.0.11"}
    with pytest.raises(UsageError) as raised:
        choose(cluster.session, "10.1.0.0/24")
    assert [problem.subject for problem in raised.value.problems] == ["node0", "node2"]
    assert cluster.spec.link == ""


def test_a_node_that_came_later_without_one_is_a_warning_and_all_have_one_link() -> None:
    cluster = linked()
    choose(cluster.session, "10.1.0.0/24")
    del cluster.present["node2"]
    assert up(cluster) == []
    (warning,) = cluster.report.warnings
    assert warning.startswith("node2: it has no address in 10.1.0.0/24")


@pytest.mark.parametrize(
    ("wanted", "said"), [("eth1", "must be a network"), ("own", "cannot create a second network")]
)
def test_what_cannot_be_a_second_link_is_refused(wanted: str, said: str) -> None:
    cluster = linked()
    cluster.spec = replace(cluster.spec, provider="ec2")
    with pytest.raises(UsageError, match=said):
        choose(cluster.session, wanted)


def test_another_network_needs_the_old_link_to_go_first() -> None:
    cluster = linked()
    choose(cluster.session, "10.1.0.0/24")
    with pytest.raises(UsageError, match=r"has a second link over 10\.1\.0\.0/24"):
        choose(cluster.session, "10.2.0.0/24")

"""Rolling work: one node after the other, without its services, and on from where it stopped."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

import pytest

from fabfile.core.corosync import config
from fabfile.core.corosync.status import MemberStatus
from fabfile.core.errors import ClusterError, NodeError
from fabfile.core.pacemaker.rolling import Work
from fabfile.core.result import Result
from fabfile.core.spec.node import Node
from fabfile.flows.facts import corosync as facts
from fabfile.flows.membership import roll
from fabfile.flows.nodes import commands, updates
from fabfile.flows.session import Session
from fabfile.library import previews
from tests.builders import node, nodes, service, spec
from tests.flows import simulated
from tests.flows.simulated import FILES

RESTART, LEAVE = Work("restart"), "pacemaker/leave"


@dataclass
class Cluster(simulated.Cluster):
    """`stuck`: the node whose Pacemaker does not stop."""

    stuck: str = ""
    conf: str = ""

    def text(self, name: str) -> str:
        return self.conf

    def sudo(self, node: Node, script: str, **options: Any) -> Result:
        if node.name == self.stuck and FILES[LEAVE] in script:
            raise NodeError(node.name, "a command exited with 1", "it does not stop")
        return super().sudo(node, script, **options)

    @property
    def left(self) -> list[str]:
        """The nodes that left, in that order."""
        return [name for file, name in self.ran if file == LEAVE]


def test_each_node_leaves_once_and_a_service_moves_once() -> None:
    cluster = Cluster().with_services(service("web"))
    assert roll.roll(cluster.session, RESTART) == cluster.left == ["node1", "node2", "node0"]
    assert cluster.places == {"web": "node1"}
    assert (cluster.standby, cluster.marks) == ({}, {})


def test_the_same_command_goes_on_where_it_stopped() -> None:
    cluster = Cluster(stuck="node2")
    with pytest.raises(
        ClusterError, match=r"Stopped at node2. To resume there: fab cluster.roll demo --restart;"
    ):
        roll.roll(cluster.session, RESTART)
    assert (cluster.left, [*cluster.standby]) == (["node1"], ["node2"])
    cluster.stuck = ""
    assert roll.roll(cluster.session, RESTART) == ["node2", "node0"]
    assert cluster.report.notes == ["node1: already done by the interrupted command"]
    assert (cluster.standby, cluster.marks) == ({}, {})


def test_a_node_that_was_in_standby_before_stays_in_it() -> None:
    cluster = Cluster(standby={"node1": ""})
    assert sorted(roll.roll(cluster.session, RESTART)) == ["node0", "node1", "node2"]
    assert cluster.standby == {"node1": ""}


def test_nothing_is_done_that_would_cost_the_quorum() -> None:
    cluster = Cluster(machines=[*nodes(2), node(2, state="stopped", switched_off=True)])
    with pytest.raises(ClusterError, match="would have no quorum"):
        roll.roll(cluster.session, RESTART)
    cluster.machines[2] = node(2, state="stopped")
    with pytest.raises(ClusterError, match="node2: is stopped"):
        roll.roll(cluster.session, RESTART)
    assert not cluster.left


def test_a_dry_run_shows_the_order() -> None:
    cluster = Cluster().with_services(service("web"))
    steps = previews.preview(lambda: roll.roll(cluster.session, RESTART)).steps
    assert [step.subject for step in steps] == ["node1", "node2", "node0"]
    assert not cluster.ran


def test_a_command_that_fails_leaves_its_node_in_standby(monkeypatch: pytest.MonkeyPatch) -> None:
    def execute(
        session: Session, chosen: commands.Chosen, command: str, *, hear: object
    ) -> dict[str, Result]:
        return {node.name: Result(3, "", "") for node in chosen.nodes}

    monkeypatch.setattr(commands, "execute", execute)
    cluster = Cluster()
    with pytest.raises(ClusterError, match=r"exited with 3\n.* fab cluster.roll demo --run='exit 3' --on=1;"):
        roll.roll(cluster.session, Work("run", "exit 3"), on=1)
    assert [*cluster.standby] == ["node1"]


@pytest.mark.parametrize(
    ("size", "tied", "restarted"),
    [
        (2, [True, True], ["node1", "node0"]),
        (2, [False, False], []),
        (3, [True, False, False], []),
        (4, [False, True, False, True], ["node2", "node0"]),
    ],
)
def test_members_restart_that_break_ties_otherwise_than_their_file_says(
    monkeypatch: pytest.MonkeyPatch, size: int, tied: list[bool], restarted: list[str]
) -> None:
    def found(session: Session, nodes: Sequence[Node]) -> dict[str, MemberStatus]:
        return {
            node.name: MemberStatus(active=True, tie_breaker=breaks)
            for node, breaks in zip(nodes, tied, strict=True)
        }

    monkeypatch.setattr(facts, "member_statuses", found)
    text = config.render(spec(size=size), nodes(size), config_version=1)
    cluster = Cluster(spec=spec(size=size), machines=nodes(size), conf=text)
    changed = roll.restart_outdated_corosync(cluster.session)
    assert (cluster.left, bool(changed)) == (restarted, bool(restarted))


def test_services_that_cannot_move_keep_members_from_restarting(monkeypatch: pytest.MonkeyPatch) -> None:
    old = {f"node{index}": MemberStatus(active=True) for index in range(4)}
    monkeypatch.setattr(facts, "member_statuses", lambda session, nodes: old)
    text = config.render(spec(size=4), nodes(4), config_version=1)
    cluster = Cluster(machines=nodes(4), conf=text, maintenance=True).with_services(service("web"))
    assert roll.restart_outdated_corosync(cluster.session) == []
    (warning,) = cluster.report.warnings
    assert "fab cluster.maintenance demo off\nThen restart corosync on node0, node1" in warning
    assert not cluster.left


def test_members_do_not_restart_where_that_would_cost_the_quorum(monkeypatch: pytest.MonkeyPatch) -> None:
    old = {f"node{index}": MemberStatus(active=True) for index in range(4)}
    monkeypatch.setattr(facts, "member_statuses", lambda session, nodes: old)
    text = config.render(spec(size=4), nodes(4), config_version=1)
    off = node(3, state="stopped", switched_off=True)
    cluster = Cluster(spec=spec(size=4), machines=[*nodes(3), off], conf=text)
    assert roll.restart_outdated_corosync(cluster.session) == []
    assert "2 of 4 nodes, but it needs 3" in cluster.report.warnings[0]


def test_only_nodes_with_updates_are_upgraded_and_one_that_was_interrupted(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(updates, "available", lambda session, node: node.name == "node0")
    monkeypatch.setattr(updates, "take", lambda session, node: None)
    upgrade = Work("upgrade")
    cluster = Cluster(standby={"node2": upgrade.mark})
    assert roll.roll(cluster.session, upgrade) == ["node2", "node0"]


@pytest.mark.parametrize(("on", "expected"), [(None, ["puppet", "node1"]), (1, ["node1"])])
def test_an_upgrade_of_all_nodes_begins_with_the_machine_of_the_puppet_master(
    monkeypatch: pytest.MonkeyPatch, on: int | None, expected: list[str]
) -> None:
    upgraded: list[str] = []
    puppet = replace(node(), index=-1, name="puppet", role="master")
    monkeypatch.setattr(updates, "own_master", lambda session: [puppet])
    monkeypatch.setattr(updates, "available", lambda session, node: node.name in ("puppet", "node1"))
    monkeypatch.setattr(updates, "take", lambda session, node: upgraded.append(node.name))
    assert roll.roll(Cluster().session, Work("upgrade"), on=on) == upgraded == expected

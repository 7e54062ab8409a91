"""Power: the node is looked at again afterwards, and a connection to it is not used again."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.errors import NodeError, NotFound, UsageError
from fabfile.core.spec.node import Node
from fabfile.flows.machines import power, terminate
from fabfile.flows.session import Session
from tests.builders import adhoc, node, nodes, service, spec
from tests.flows.fakes import FakeProvider, FakeRemote, opened


def test_a_node_is_switched_off_and_on() -> None:
    session: Any = opened(spec(), nodes())
    assert power.off(session, 1).state == "stopped"
    assert [each.state for each in session.members()] == ["running", "stopped", "running"]
    assert power.on(session, 1).state == "running"
    assert session.remote.forgotten == ["node1", "node1"]


def test_a_node_that_takes_the_quorum_with_it_is_switched_off_with_a_warning() -> None:
    session: Any = opened(spec(), nodes())
    power.off(session, 1)
    assert session.report.warnings == []
    power.off(session, 2)
    (warning,) = session.report.warnings
    assert "1 of 3 nodes, but it needs 2" in warning
    assert "fab cluster.nodes.power-on demo 2" in warning
    power.off(session, 0)
    assert len(session.report.warnings) == 1, "nothing runs that could miss it"


class Slow(FakeRemote):
    """Connections to machines that answer at the third attempt."""

    attempts = 0

    def connect(self, node: Node) -> None:
        self.attempts += 1
        if self.attempts < 3:
            raise NodeError(node.name, "refused the connection")


def test_a_node_that_is_switched_on_answers_afterwards() -> None:
    session: Any = replace(opened(spec(), nodes(), boot_timeout=10.0), remote=Slow())  # type: ignore[arg-type]
    power.off(session, 1)
    power.on(session, 1)
    assert session.remote.attempts == 0, "a machine that was never contacted admits nobody"
    session.store.update_state(keyed={"id1": "198.18.0.11"})
    power.off(session, 1)
    assert session.remote.attempts == 0
    power.on(session, 1)
    assert session.remote.attempts == 3


def test_a_reboot_needs_no_switch_and_the_rest_says_that_there_is_none() -> None:
    session: Any = opened(spec("own"), nodes(1), FakeProvider)
    power.reboot(session, 0)
    assert session.provider.done == ["reboot node0"]
    for act in (power.off, power.on):
        with pytest.raises(UsageError, match="'own' consists of your own hosts"):
            act(session, 0)


def test_a_node_that_does_not_exist_is_not_switched() -> None:
    with pytest.raises(NotFound, match="no node 3"):
        power.off(opened(spec(), nodes()), 3)


def test_terminated_machines_leave_no_keys_behind() -> None:
    session: Session = opened(spec(), nodes(2))
    session.store.update_state(keyed={"id0": "198.18.0.10"})
    assert [node.name for node in terminate.terminate(session)] == ["node0", "node1"]
    assert session.provider.done == ["terminate node0 node1", "release"]  # type: ignore[attr-defined]
    assert session.store.state().keyed == {}
    assert terminate.terminate(session) == []


def test_a_node_leaves_the_cluster_before_it_is_terminated() -> None:
    session: Any = opened(spec(services=(service(stop_timeout=100),)), nodes())
    session.store.update_state(keyed={"id1": "198.18.0.11"})
    assert terminate.terminate_node(session, 1).state == "terminated"
    ((name, script),) = [each for each in session.remote.scripts if "irreversibly pacemaker" in each[1]]
    assert name == "node1"
    assert "seconds=1" in script
    assert session.provider.done == ["terminate node1"]
    assert session.store.state().keyed, "it is known that the cluster lacks it"


def test_a_node_that_does_not_run_is_terminated_without_a_word_to_it() -> None:
    session: Any = opened(spec(), [node(0), node(1, state="stopped"), node(2, state="terminated")])
    terminate.terminate_node(session, 1)
    assert [name for name, _ in session.remote.scripts if name == "node1"] == []
    assert terminate.terminate_node(session, 2).state == "terminated"
    assert session.provider.done == ["terminate node1"]
    assert session.report.notes == ["node2 is terminated: nothing to do"]


def test_a_host_of_the_users_is_not_released_by_itself() -> None:
    with pytest.raises(
        UsageError, match=r"fab cluster\.nodes\.remove own 1; .* fab cluster\.nodes\.replace own 1 --host="
    ):
        terminate.terminate_node(opened(adhoc(), nodes(), FakeProvider), 1)

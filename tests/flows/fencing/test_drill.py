"""A node that is fenced for a test: what proves that it was this one."""

from dataclasses import dataclass, replace
from typing import Any, cast

import pytest

from fabfile.core.errors import ClusterError, NodeError, UsageError
from fabfile.core.pacemaker.status import STATUS_COMMAND
from fabfile.core.result import Result
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.node import Node
from fabfile.flows.fence_drill import AGE_COMMAND, Drill, drill
from fabfile.flows.session import Session
from tests.builders import adhoc, nodes, service, spec
from tests.paths import ROOT

from ..fakes import FakeProvider, opened
from ..scripted import Scripted

LOST = (ROOT / "tests/core/pacemaker/golden/pacemaker-3.0-fencing.xml").read_text()
WHOLE = LOST.replace('online="false"', 'online="true"').replace('unclean="true"', 'unclean="false"')
RESOURCE = '<resource id="web" role="Started" active="true"><node name="node2"/></resource></resources>'


class Members(Scripted):
    """Three members: node2 leaves when it is fenced, and comes back `age` seconds old."""

    def __init__(self, age: str = "0", *, back: bool = True, status: str = WHOLE) -> None:
        super().__init__({})
        self.age, self.looks = age, [status]
        self.later = [LOST, WHOLE] if back else [LOST]
        self.error: NodeError | None = None

    def sudo(self, node: Node, script: str, **options: Any) -> Result:
        self.scripts.append((node.name, script))
        if "stonith_admin --reboot" in script:
            if self.error:
                raise self.error
            self.looks = list(self.later)
        if script == AGE_COMMAND:
            return Result(0, f"{self.age}\n", "")
        if script != STATUS_COMMAND:
            return Result(0, "", "")
        # node1 is the last of those that are asked at each look.
        return Result(0, self.looks.pop(0) if node.name == "node1" and self.looks[1:] else self.looks[0], "")


@dataclass
class Played:
    """A test of node2's fencing, and what its members were asked."""

    session: Session
    remote: Members

    def drill(self, **options: bool) -> Drill:
        return drill(self.session, 2, **options)

    def refusal(self) -> str:
        with pytest.raises(ClusterError) as caught:
            self.drill()
        return str(caught.value)


def played(remote: Members, wanted: ClusterSpec | None = None, **changes: Any) -> Played:
    session = opened(wanted or spec(**changes), nodes(), FakeProvider)
    return Played(replace(session, remote=cast(Any, remote)), remote)


def test_a_node_that_was_cut_is_a_member_again() -> None:
    test = played(Members())
    done = test.drill()
    assert done.node == "node2"
    assert done.back is not None and done.back >= done.fenced
    assert test.remote.scripts_with("stonith_admin --reboot") == ["node1"], "the coordinator has it fenced"
    assert test.remote.forgotten == ["node2"]


def test_a_node_that_stays_away_is_no_proof_of_a_fault() -> None:
    assert played(Members("", back=False)).drill().back is None


@pytest.mark.parametrize("back", [True, False])
def test_a_node_that_ran_on_means_that_another_machine_was_cut(back: bool) -> None:
    said = played(Members("86400", back=back), adhoc("demo")).refusal()
    assert (
        "the fence device of node2 powered off a different machine: node2 has been running for 86400 s"
        in said
    )
    assert "fab adhoc.fence demo --file=FILE up demo" in said


def test_a_node_that_is_cut_while_it_has_another_one_fenced_is_named() -> None:
    remote = Members()
    remote.error = NodeError("node0", "the connection broke")
    said = played(remote, adhoc("demo")).refusal()
    assert said.startswith("node0: the connection broke, while it was fencing node2.")
    assert "fab adhoc.fence demo --file=FILE up demo" in said


def test_what_the_cluster_says_of_a_failure_is_shown_with_the_next_step() -> None:
    remote = Members()
    remote.error = NodeError("node0", "a command exited with 1", "node2 was not fenced: No route to host")
    said = played(remote).refusal()
    assert said.startswith(
        "node2 was not fenced: No route to host. To check the device: fab fencing.status demo"
    )


def test_nobody_is_cut_where_it_would_cost_the_quorum_or_a_service() -> None:
    without_fencing = WHOLE.replace('stonith-enabled="true"', 'stonith-enabled="false"')
    assert "fencing is off" in played(Members(status=without_fencing)).refusal()
    alone = WHOLE.replace('name="node0" id="1" online="true"', 'name="node0" id="1" online="false"')
    assert "would lose its quorum" in played(Members(status=alone)).refusal()
    kept = played(
        Members(status=WHOLE.replace("</resources>", RESOURCE)),
        services=(service(on=2, failover=False),),
    )
    with pytest.raises(UsageError, match=r"web cannot run on any other node.*--force"):
        kept.drill()
    assert not kept.remote.scripts_with("stonith_admin --reboot")
    assert kept.drill(force=True).node == "node2"

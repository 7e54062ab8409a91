"""corosync.conf in one transaction over all nodes: taken by all of them or by none."""

from collections.abc import Iterator, Sequence

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fabfile.core.corosync import config
from fabfile.core.errors import ClusterError, NodeFailures, UsageError
from fabfile.core.spec.node import Node
from fabfile.flows.corosync import distribute
from fabfile.flows.facts import corosync
from fabfile.flows.puppet import master as puppet_master
from fabfile.flows.session import Session
from fabfile.tasks.show import corosync as show
from tests.builders import node, nodes, spec
from tests.flows.scripted import master

from .members import Cluster


@pytest.fixture(scope="module", autouse=True)
def _calls() -> Iterator[list[str]]:
    """Puppet that only notes what is published and where its agents run."""
    calls: list[str] = []

    def publish(session: Session, file: str, content: bytes) -> None:
        calls.append(f"publish {config.config_version(content.decode())}")

    def run(session: Session, machines: Sequence[Node]) -> None:
        calls.append(f"agents on {len(machines)}")

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(puppet_master, "publish", publish)
        patch.setattr(distribute.agents, "run", run)
        yield calls


@pytest.fixture
def puppet(_calls: list[str]) -> list[str]:
    """What Puppet was asked for in a test."""
    _calls.clear()
    return _calls


def test_a_new_member_reaches_every_node_and_the_master(puppet: list[str]) -> None:
    cluster = Cluster().formed()
    cluster.machines = nodes(4)
    done = distribute.distribute(cluster.session)
    assert (done.version, done.nodes) == (2, ["node0", "node1", "node2", "node3"])
    assert done.differences[0] == "+ node 4: node3 198.18.0.13"
    assert {config.config_version(text) for text in cluster.files.values()} == {2}
    assert puppet == ["publish 2", "agents on 4"]


def test_what_takes_effect_at_the_next_start_is_named_with_the_command_for_that() -> None:
    cluster = Cluster(machines=nodes(2)).formed()
    cluster.machines = nodes(3)
    distribute.distribute(cluster.session)
    (warning,) = cluster.report.warnings
    assert "only when corosync restarts: quorum.auto_tie_breaker." in warning
    assert warning.endswith("fab cluster.roll demo --restart")


def test_the_version_stays_where_nothing_changes() -> None:
    cluster = Cluster().formed()
    assert distribute.distribute(cluster.session).version == 1


@pytest.mark.parametrize("step", ["stage", "commit", "verify"])
def test_a_step_that_fails_on_a_node_puts_the_old_file_back_on_all(step: str, puppet: list[str]) -> None:
    cluster = Cluster(fails=(f"corosync/{step}", "node1")).formed()
    before = dict(cluster.files)
    cluster.machines = nodes(4)[1:]
    with pytest.raises(NodeFailures, match="refused") as raised:
        distribute.distribute(cluster.session)
    assert raised.value.exit_code == 1, "nothing is partly done"
    assert {name: cluster.files[name] for name in before} == before
    assert puppet[-1:] == ["publish 1"], "the master has the old file again"
    assert cluster.ran[-1][0] == "corosync/reload"


WHOLE = config.render(spec(), nodes(), config_version=1)
# What may become of a file, with what is said of it.
DAMAGE = {
    "is missing": None,
    "is empty": "",
    "is not text": "\0" * 40,
    "is damaged (line 1 'stray' is not 'name {', 'key: value' or '}')": f"stray\n{WHOLE}",
    "is damaged (line 51 ends the file with an open section: a '}' is missing)": WHOLE.rstrip().rstrip("}"),
    "names no members": "totem {\n    version: 2\n}\n",
    "has lines that end in CR LF": WHOLE.replace("\n", "\r\n"),
    "differs from the file on the other nodes": WHOLE.replace("198.18.0.11", "198.18.0.99"),
    "has version 0, not 1": WHOLE.replace("config_version: 1", "config_version: 0"),
}


@given(
    st.dictionaries(st.sampled_from(["node0", "node1", "node2"]), st.sampled_from(sorted(DAMAGE)), max_size=1)
)
def test_a_damaged_file_is_repaired_on_whichever_node_it_is(damage: dict[str, str]) -> None:
    cluster = Cluster().formed()
    for name, problem in damage.items():
        text = DAMAGE[problem]
        cluster.files.pop(name)
        cluster.files |= {} if text is None else {name: text}
    assert distribute.distribute(cluster.session).differences == []
    assert cluster.files == dict.fromkeys(["node0", "node1", "node2"], WHOLE)
    assert cluster.report.warnings == [
        f"{name}: its corosync.conf {problem}; it is replaced" for name, problem in damage.items()
    ]


def test_files_that_are_damaged_on_all_nodes_are_replaced(puppet: list[str]) -> None:
    cluster = Cluster().formed()
    cluster.files = dict.fromkeys(cluster.files, "stray")
    distribute.distribute(cluster.session)
    assert set(cluster.files.values()) == {WHOLE}
    assert len(cluster.report.warnings) == 3


def test_the_master_is_never_given_a_damaged_file_back(puppet: list[str]) -> None:
    cluster = Cluster(fails=("corosync/verify", "node1")).formed()
    cluster.files["node0"] = "stray"
    with pytest.raises(NodeFailures, match="refused"):
        distribute.distribute(cluster.session)
    assert puppet == ["publish 1", "publish 1"]


def test_a_cluster_without_quorum_is_not_changed() -> None:
    cluster = Cluster(quorate=False).formed()
    cluster.machines = nodes(4)
    with pytest.raises(ClusterError, match=r"no quorum\. Bring its nodes back: fab up demo"):
        distribute.distribute(cluster.session)
    assert "corosync/commit" not in {name for name, _ in cluster.ran}


def test_a_node_that_is_switched_off_is_named() -> None:
    cluster = Cluster().formed()
    cluster.machines = [*nodes(2), node(2, state="stopped", switched_off=True)]
    assert distribute.distribute(cluster.session).absent == {}
    assert cluster.report.warnings == ["node2 is skipped: it is switched off"]


def test_a_node_that_should_run_and_does_not_is_named_with_the_way_back(
    capsys: pytest.CaptureFixture[str],
) -> None:
    cluster = Cluster().formed()
    cluster.machines = [*nodes(2), node(2, state="terminated", reason="reclaimed by EC2")]
    done = distribute.distribute(cluster.session)
    said = "node2: is terminated (reclaimed by EC2). To launch it again: fab up demo"
    assert [str(error) for error in done.absent.values()] == [said]
    with pytest.raises(NodeFailures, match="1 of 3 nodes") as caught:
        show.distributed(done)
    assert caught.value.exit_code == 3
    assert "is on node0, node1" in capsys.readouterr().out


def test_nothing_is_staged_while_the_clusters_own_master_does_not_run() -> None:
    cluster = Cluster(spec=spec()).formed()
    cluster.machines = [*nodes(), master(state="terminated", reason="reclaimed by EC2")]
    cluster.ran.clear()
    with pytest.raises(ClusterError, match=r"is not running: it is terminated \(reclaimed by EC2\)"):
        distribute.distribute(cluster.session)
    assert cluster.ran == []


def test_a_member_that_came_back_with_another_address_leaves_first() -> None:
    cluster = Cluster().formed()
    cluster.machines = [*nodes(2), nodes(3, address="198.18.0.99")[2]]
    assert distribute.make_way(
        cluster.session, corosync.addresses(cluster.session, cluster.session.running())
    ) == ["node2"]
    assert {config.config_version(cluster.files[name]) for name in ("node0", "node1")} == {3}


def test_the_number_of_the_file_is_that_of_the_last_change() -> None:
    cluster = Cluster().formed()
    cluster.machines = [*nodes(2), nodes(3, address="198.18.0.99")[2]]
    done = distribute.distribute(cluster.session)
    assert {config.config_version(text) for text in cluster.files.values()} == {done.version}
    assert cluster.known.config_version == done.version


def test_a_running_corosync_is_not_given_a_new_address_of_a_member() -> None:
    cluster = Cluster(machines=nodes(1)).formed()
    cluster.machines = nodes(1, address="198.18.0.99")
    with pytest.raises(UsageError, match=r"node 1 .* moves from 198.18.0.10 to 198.18.0.99"):
        distribute.distribute(cluster.session)


def test_the_first_file_is_for_nodes_that_exist() -> None:
    cluster = Cluster(machines=[])
    with pytest.raises(ClusterError, match="has no nodes yet"):
        distribute.render_conf(cluster.session)


def test_the_views_of_the_others_are_shown_before_a_node_that_is_absent_is_named(
    capsys: pytest.CaptureFixture[str],
) -> None:
    cluster = Cluster().formed()
    cluster.machines = [*nodes(2), node(2, state="terminated", reason="reclaimed by EC2")]
    with pytest.raises(NodeFailures, match="node2: is terminated") as caught:
        show.views(lambda: distribute.status(cluster.session))
    assert caught.value.exit_code == 3
    out = capsys.readouterr().out
    assert "node0" in out and "node1" in out and "node2" not in out
    cluster.machines = nodes()
    show.views(lambda: distribute.status(cluster.session))

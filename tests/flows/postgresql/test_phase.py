"""What `up` plans for databases."""

from dataclasses import replace

import pytest

from fabfile.core.postgresql.etcd import State
from fabfile.core.postgresql.patroni import Server
from fabfile.core.preview import Step
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.database import Database
from fabfile.flows.phase import steps_of
from fabfile.flows.postgresql.phase import PHASE, DatabaseFacts, Facts, plan, warnings

SPEC = ClusterSpec(databases=(Database(id="db", address="198.18.0.100"),), name="demo", uid="3f2a", size=3)
MEMBERS = dict.fromkeys(SPEC.node_names, State(data=True, members=tuple(SPEC.node_names), keys={}))


@pytest.mark.parametrize(
    ("database", "steps"),
    [
        (DatabaseFacts(), []),
        (DatabaseFacts(started=False, led=False), [Step("db", "start it")]),
        (DatabaseFacts(configured=False), [Step("db", "configure its Patroni")]),
        (DatabaseFacts(led=False), [Step("db", "wait for a primary")]),
        (DatabaseFacts(read_only=True), [Step("db", "wait for a standby that confirms its writes")]),
        (DatabaseFacts(absent=["role a"]), [Step("db", "create its roles and databases", ("role a",))]),
        (DatabaseFacts(uncreated=["postgis"]), [Step("db", "create its extensions", ("postgis",))]),
        (DatabaseFacts(is_blank=True), [Step("db", "record that it has data")]),
    ],
)
def test_each_difference_is_a_step(database: DatabaseFacts, steps: list[Step]) -> None:
    assert steps_of(plan(SPEC, Facts(databases={"db": database}, members=MEMBERS))) == steps


def test_a_new_machine_joins_etcd_and_gets_a_server() -> None:
    database = DatabaseFacts(uninstalled=["node2"], outdated={"node2": ["/a"]})
    assert steps_of(plan(SPEC, Facts(databases={"db": database}, members=MEMBERS | {"node2": State()}))) == [
        Step("node2", "join etcd"),
        Step("node2", "install the packages of db"),
        Step("node2", "configure its server of db", ("/a",)),
    ]


def test_a_lost_database_is_left_alone_and_makes_up_fail() -> None:
    facts = Facts(lost=["shop"])
    assert steps_of(plan(SPEC, facts)) == []
    [shortfall] = PHASE.shortfalls(SPEC, facts)
    assert "fab postgresql.add demo shop --delete-data" in shortfall


def test_an_etcd_that_refuses_writes_is_compacted() -> None:
    members = {name: replace(state, refusal="no space") for name, state in MEMBERS.items()}
    assert steps_of(plan(SPEC, Facts(databases={"db": DatabaseFacts()}, members=members))) == [
        Step("demo", "compact and defragment etcd, which refuses writes", ("no space",))
    ]


def test_an_extension_that_nodes_lack_is_a_warning() -> None:
    database = DatabaseFacts(extensions={"node0": [], "node1": ["postgis"], "node2": ["postgis"]})
    [warning] = warnings(SPEC, Facts(databases={"db": database}, members=MEMBERS))
    assert "postgis, which is not installed on node1, node2" in warning


def test_a_patroni_of_an_earlier_launcher_is_restarted_or_named() -> None:
    database = DatabaseFacts(servers={"node0": Server(), "node1": Server(outdated=True)})
    [step] = steps_of(plan(SPEC, Facts(databases={"db": database}, members=MEMBERS)))
    assert (step.action.partition(",")[0], step.effect) == ("restart Patroni on node1", "restart")

    incomplete = Facts(databases={"db": replace(database, restartable=False)}, members=MEMBERS)
    assert steps_of(plan(SPEC, incomplete)) == []
    [shortfall] = PHASE.shortfalls(SPEC, incomplete)
    assert "Patroni on node1 runs without its latest bug fixes" in shortfall


def test_a_version_of_patroni_that_was_not_tested_is_a_warning() -> None:
    servers = {"node0": Server(patroni="4.0.7"), "node1": Server(patroni="4.1.5"), "node2": Server()}
    [warning] = warnings(SPEC, Facts(databases={"db": DatabaseFacts(servers=servers)}, members=MEMBERS))
    assert warning.startswith("Patroni 4.1.5 on node1 was not tested")

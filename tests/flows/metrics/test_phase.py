"""The steps that give nodes their exporters, and what is refused."""

import hashlib
from dataclasses import replace

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.metrics import exporters
from fabfile.core.metrics.state import State
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.database import Database
from fabfile.flows.metrics.phase import Facts, plan, require_room
from fabfile.flows.phase import steps_of
from tests.builders import spec

ADDRESS = "198.18.0.10"
OFF = spec()
ON = spec(metrics=True)
WITH_DATABASE = spec(metrics=True, databases=(Database(id="db", address="198.18.0.100", version=17),))
BARE = State(address=ADDRESS)


def complete(of: ClusterSpec) -> State:
    """A node that runs the exporters of a specification."""
    wanted = exporters.wanted(of)
    files = exporters.files(wanted, ADDRESS)
    return State(
        address=ADDRESS,
        installed=frozenset(exporters.packages(wanted)),
        files={path: hashlib.sha256(text.encode()).hexdigest() for path, (text, _) in files.items()},
        running=frozenset(exporter.unit for exporter in wanted),
    )


@pytest.mark.parametrize(
    ("wanted", "node", "steps"),
    [
        (OFF, BARE, {}),
        (ON, complete(ON), {}),
        (WITH_DATABASE, complete(WITH_DATABASE), {}),
        (ON, BARE, {"install exporters": 2, "start exporters": 2}),
        (WITH_DATABASE, complete(ON), {"install exporters": 1, "start exporters": 1}),
        (ON, complete(WITH_DATABASE), {"remove exporters": 1}),
        (OFF, complete(WITH_DATABASE), {"remove exporters": 3}),
        (ON, replace(complete(ON), address="198.18.1.10"), {"start exporters": 2}),
        (
            ON,
            replace(complete(ON), running=frozenset({"sirikata-exporter-node.service"})),
            {"start exporters": 1},
        ),
    ],
)
def test_a_node_gets_what_it_lacks_and_loses_what_is_not_wanted(
    wanted: ClusterSpec, node: State, steps: dict[str, int]
) -> None:
    planned = steps_of(plan(wanted, Facts(nodes={"node0": node})))
    assert {step.action: len(step.details) for step in planned} == steps


def test_a_primary_without_the_exporters_role_gets_it() -> None:
    facts = Facts(nodes={"node0": complete(WITH_DATABASE)}, lacking_role={"db": "node0"})
    assert [(step.subject, step.action) for step in steps_of(plan(WITH_DATABASE, facts))] == [
        ("db", "create the role prometheus")
    ]


def listening(*endpoints: str) -> State:
    return replace(BARE, foreign=frozenset(endpoints))


def test_all_ports_in_use_are_refused_at_once() -> None:
    nodes = {"node0": listening("*:9100"), "node1": listening("0.0.0.0:9100", f"{ADDRESS}:9664")}
    with pytest.raises(UsageError) as refusal:
        require_room(ON, Facts(nodes=nodes))
    first, second = refusal.value.problems
    assert "port 9100, which the exporter node needs, is in use on node0, node1" in first
    assert "port 9664, which the exporter cluster needs, is in use on node1" in second


def test_a_program_on_another_address_is_not_in_the_way() -> None:
    require_room(ON, Facts(nodes={"node0": listening("127.0.0.1:9100", "*:19100")}))

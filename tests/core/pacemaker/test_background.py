"""The status of services that start or stop in the background, or have lost their process."""

import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from fabfile.core.pacemaker import reasons, views
from fabfile.core.pacemaker.formation import until_script
from fabfile.node.shared import crm_mon
from tests import builders
from tests.programs import run_with

# `site` has a copy on node0 and node1, and `worker` runs on node0.
GOLDEN = Path(__file__).parent / "golden/pacemaker-3.0-long-start.xml"


def status_xml(*marks: str, ended: str = "") -> str:
    """With attributes such as `node0 starting-site`, and a service that has `ended` on node0."""
    root = ET.parse(GOLDEN).getroot()
    for stale in root.findall("node_attributes") + root.findall("failures"):
        root.remove(stale)
    attributes = ET.SubElement(root, "node_attributes")
    for mark in marks:
        node, name, *value = mark.split(" ", 2)
        entry = ET.SubElement(attributes, "node", name=node)
        ET.SubElement(entry, "attribute", name=f"sirikata-{name}", value="".join(value) or "1")
    if ended:
        failure = {"op_key": f"{ended}_asyncmon_0", "task": "asyncmon", "exitreason": "Simulated failure"}
        ET.SubElement(ET.SubElement(root, "failures"), "failure", failure, node="node0")
    ET.indent(root)
    return ET.tostring(root, encoding="unicode")


@pytest.mark.parametrize(
    ("marks", "service_id", "roles"),
    [
        (["node0 starting-worker"], "worker", {"node0": "Starting"}),
        (["node1 starting-worker"], "worker", {"node0": "Started"}),
        (["node0 starting-worker", "node0 stopping-worker"], "worker", {"node0": "Stopping"}),
        (
            ["node0 starting-worker", "node1 stopping-worker"],
            "worker",
            {"node1": "Stopping"},
        ),
        (["node1 stopping-worker"], "worker", {"node0": "Started", "node1": "Stopping"}),
        (["node1 starting-site"], "site", {"node0": "Started", "node1": "Starting"}),
        (["node1 stopping-site"], "site", {"node0": "Started", "node1": "Stopping"}),
        (["node0 stopping-removed"], "removed", {}),
    ],
)
def test_an_attribute_gives_an_instance_its_role(
    marks: list[str], service_id: str, roles: dict[str, str]
) -> None:
    status = crm_mon.parse(status_xml(*marks))
    instances = [resource for resource in status.resources if resource.id == service_id]
    assert {node: instance.role for instance in instances for node in instance.nodes} == roles


def test_a_start_that_fails_in_the_background_is_a_failed_start_with_its_reason() -> None:
    mark = r'node0 start-failure-worker 1 60.2 it wrote: gr\xfc\xdf "dich"'
    [failure] = crm_mon.parse(status_xml(mark, ended="worker")).failures
    assert (failure.operation, failure.seconds, failure.reason) == ("start", 60.2, 'it wrote: grüß "dich"')

    [failure] = crm_mon.parse(status_xml(mark, ended="site")).failures
    assert failure.operation == crm_mon.ENDED
    assert [left.resource for left in crm_mon.parse(status_xml(mark)).start_failures] == ["worker"]


@pytest.mark.parametrize(
    ("marks", "running", "stopped", "is_reached"),
    [
        (["node0 starting-worker"], "worker", "", False),
        (["node0 starting-worker"], "site", "", True),
        (["node0 starting-site"], "site", "", True),
        (["node0 starting-site", "node1 starting-site"], "site", "", False),
        (["node0 stopping-gone"], "", "gone", False),
        (["node0 stopping-worker"], "", "gone", True),
    ],
)
def test_a_command_waits_for_what_goes_on_in_the_background(
    marks: list[str], running: str, stopped: str, is_reached: bool, tmp_path: Path
) -> None:
    (tmp_path / "status.xml").write_text(status_xml(*marks))
    programs = {"cibadmin": "", "crm_mon": f"cat {tmp_path}/status.xml", "crmadmin": ""}
    script = until_script(running=running.split(), stopped=stopped.split()).replace("seconds=2", "seconds=0")
    done = run_with(programs, script, tmp_path)
    assert (done.stdout.partition("\n")[0], done.stderr) == ("reached" if is_reached else "waiting", "")


@pytest.mark.parametrize(
    ("units", "conditions", "problems"),
    [
        ({"node0": ["site", "worker"], "node1": ["site"]}, ["running", "running"], 0),
        ({}, ["running", "running"], 0),
        ({"node0": ["site"]}, ["running", "failed"], 1),
        ({"node1": []}, ["1 of 2 ready", "running"], 1),
        ({"node0": [], "node1": []}, ["failed", "failed"], 2),
    ],
)
def test_a_service_runs_only_where_it_has_a_process(
    units: dict[str, list[str]], conditions: list[str], problems: int
) -> None:
    spec = builders.spec(
        size=2, services=(builders.service("site", copies="all"), builders.service("worker"))
    )
    status = crm_mon.parse(status_xml()).checked(units)
    assert [view.condition for view in views.services(spec, builders.nodes(2), status)[:2]] == conditions
    assert ["has no process" in problem for problem in reasons.problems(spec, status)] == [True] * problems

"""The status and the nodes' monitors read a failing probe `ready` from the same output of crm_mon."""

from dataclasses import replace

import pytest

from fabfile.core.pacemaker import readiness, views
from fabfile.core.pacemaker.status import parse_status
from fabfile.node.events import status as monitor_status
from tests import builders

SPEC = builders.spec(size=3, services=(builders.service("web", copies="all"),))


def crm_mon(running: str, failing: str, *, managed: str = "true") -> str:
    """Each digit is the index of a node."""
    nodes = "".join(f'<node name="node{index}" online="true"/>' for index in "012")
    copy = f'resource id="web" role="Started" active="true" managed="{managed}"'
    copies = "".join(f'<{copy}><node name="node{index}"/></resource>' for index in running)
    attribute = '<attribute name="sirikata-unready-web" value="HTTP 500"/>'
    attributes = "".join(f'<node name="node{index}">{attribute}</node>' for index in failing)
    return f"""<pacemaker-result>
      <summary><current_dc present="true" name="node0" with_quorum="true"/><cluster_options/></summary>
      <nodes>{nodes}</nodes>
      <resources><clone id="web.copies">{copies}</clone></resources>
      <node_attributes>{attributes}</node_attributes>
    </pacemaker-result>"""


@pytest.mark.parametrize(
    ("running", "failing", "condition"),
    [
        ("012", "", "running"),
        ("01", "", "2 of 3 ready"),
        ("012", "1", "2 of 3 ready"),
        ("01", "1", "1 of 3 ready"),
        ("012", "012", "not ready"),
    ],
)
def test_a_service_is_plainly_running_only_if_every_copy_is_ready(
    running: str, failing: str, condition: str
) -> None:
    [view] = views.services(SPEC, builders.nodes(), parse_status(crm_mon(running, failing)))
    assert (view.state, view.condition) == ("running", condition)


def test_copies_that_avoid_another_service_are_not_counted() -> None:
    spec = replace(SPEC, services=(builders.service("web", copies="all", apart_from="other"),))
    [view] = views.services(spec, builders.nodes(), parse_status(crm_mon("01", "")))
    assert view.condition == "running"


def test_a_failing_probe_is_a_problem_only_where_the_service_runs() -> None:
    xml = crm_mon("01", "012")
    assert readiness.problems(SPEC, parse_status(xml)) == [
        f"web is not ready on node0, node1 (HTTP 500). To see why: fab service.logs {SPEC.name} web"
    ]
    status = monitor_status.parse(xml)
    assert status and status.resources["web"].unready == {"node0": "HTTP 500", "node1": "HTTP 500"}


def test_the_last_result_of_a_probe_does_not_count_during_maintenance() -> None:
    assert readiness.problems(SPEC, parse_status(crm_mon("012", "012", managed="false"))) == []


def test_a_doubtful_probe_is_no_problem_and_the_service_stays_ready() -> None:
    xml = crm_mon("01", "012").replace("unready", "doubt").replace("HTTP 500", "port 80 belongs to nginx")
    status = parse_status(xml)
    assert readiness.problems(SPEC, status) == []
    assert readiness.doubts(status, ["web"]) == [
        "web counts as ready on node0, node1, but port 80 belongs to nginx"
    ]
    assert readiness.serving_nodes("web", status, ()) == ("node0", "node1")

"""A number of copies: its checks, its resource in the CIB, its plan and its status."""

import xml.etree.ElementTree as ET
from dataclasses import replace
from typing import Any

import pytest

from fabfile.core import memory
from fabfile.core.pacemaker import edit, foreign, views
from fabfile.core.services.attempts import Attempts
from fabfile.core.services.capacity import wish_problems
from fabfile.core.services.change import put
from fabfile.core.services.difference import Changed
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.service import Service, restarts_with, validate
from fabfile.node.service.order import Relations
from fabfile.node.shared import crm_mon
from tests.builders import nodes, service

from .test_addresses import cib_of
from .test_background import status_xml
from .test_copies import read

WEB = service("web", copies=2, port=8000)
WORKER = service("worker", copies=5)
SPEC = ClusterSpec(name="demo", uid="0000", size=3, services=(WORKER,))
PLACES = ["node0", "node1", "node2", "node0", "node1"]


def refusals(wanted: Service) -> list[str]:
    problems = validate(wanted, range(3)) + wish_problems([wanted, service("other")], range(3), {"gpu": [1]})
    return [problem.field for problem in problems]


@pytest.mark.parametrize(
    ("options", "fields"),
    [
        ({"copies": 99}, []),
        ({"copies": 4, "image": "app", "ready": "tcp:80"}, []),
        ({"copies": 3, "expose": ["8000"]}, []),
        ({"copies": 1, "on": 2}, []),
        ({"copies": 0}, ["copies"]),
        ({"copies": 100}, ["copies"]),
        ({"copies": 4, "expose": ["8000"]}, ["copies"]),
        ({"copies": 4, "ready": "tcp:8000"}, ["copies"]),
        ({"copies": 4, "pidfile": "/run/a.pid"}, ["copies"]),
        ({"copies": 2, "expose": ["8000"], "on": "capability:gpu"}, ["copies"]),
        ({"copies": 2, "on": 1}, ["on"]),
        ({"copies": 2, "beside": "other"}, ["beside"]),
    ],
)
def test_a_number_that_cannot_run_is_refused(options: dict[str, Any], fields: list[str]) -> None:
    assert refusals(service(**options)) == fields


def test_each_change_of_the_copies_is_read_back_and_nothing_of_it_is_foreign() -> None:
    cib = cib_of(service("other"))
    for wanted in (
        WORKER,
        replace(WORKER, copies=2),
        replace(WORKER, copies="all"),
        WORKER,
        service("worker"),
    ):
        put(cib, [wanted], nodes())
        assert read(cib)["worker"] == wanted
        assert foreign.foreign(ET.tostring(cib, encoding="unicode")) == []
        is_unique = cib.find(".//nvpair[@name='globally-unique']") is not None
        assert is_unique == wanted.copies.isdecimal()


def test_copies_that_may_share_a_node_are_placed_before_other_services_tip_the_balance() -> None:
    resources = edit.section(cib_of(service("other"), WEB, WORKER), "resources")
    assert [resource.get("id") for resource in resources] == ["worker.copies", "other", "web.copies"]


@pytest.mark.parametrize(
    ("before", "copies", "restarts"),
    [(WORKER, 1, False), (WORKER, 9, False), (WEB, 3, False), (WEB, "all", False), (WORKER, "all", True)],
)
def test_a_new_number_restarts_nothing(before: Service, copies: int | str, restarts: bool) -> None:
    assert Changed(before=before, after=replace(before, copies=copies)).restarts == restarts


@pytest.mark.parametrize(("number", "restarts"), [(1, True), (2, False)])
def test_copies_start_after_a_number_of_copies_on_any_node(number: int, restarts: bool) -> None:
    first = replace(WEB, copies=number)
    then = service("front", copies="all", after="web")
    cib = cib_of(first, then)
    assert edit.meta(cib.findall(".//clone[@id='front.copies']")[0], "interleave") == "false"
    assert (cib.findall(".//rsc_order")[0].get("symmetrical") == "true") == restarts
    assert restarts_with(then, first) == restarts


def test_a_node_needs_memory_for_its_share_after_a_loss() -> None:
    assert memory.needs(replace(SPEC, services=(replace(WORKER, memory="100M"),)), 0)["worker"] == 300


def status(*marks: str, places: list[str] = PLACES) -> crm_mon.ClusterStatus:
    """The copies of the worker run on those nodes."""
    root = ET.fromstring(status_xml(*marks))
    resources = root.findall("resources")[0]
    resources.clear()
    clone = ET.SubElement(resources, "clone", id="worker.copies", unique="true")
    for number, node in enumerate(places):
        state = {"resource_agent": "ocf:sirikata:service", "role": "Started", "active": "true"}
        ET.SubElement(ET.SubElement(clone, "resource", state, id=f"worker:{number}"), "node", name=node)
    return crm_mon.parse(ET.tostring(root, encoding="unicode"))


@pytest.mark.parametrize(
    ("marks", "condition"),
    [
        ([], "running"),
        (["node0 starting-worker:3"], "4 of 5 ready"),
        (["node0 stopping-worker:0"], "4 of 5 ready"),
        (["node1 unready-worker:4 it is ill"], "4 of 5 ready"),
        (["node2 stopping-worker:5"], "running"),
    ],
)
def test_the_status_counts_each_copy_of_a_node(marks: list[str], condition: str) -> None:
    [view] = views.services(SPEC, nodes(), status(*marks))
    assert (view.id, view.condition) == ("worker", condition)


def test_a_copy_without_a_process_is_missed_although_its_neighbour_runs() -> None:
    [view] = views.services(SPEC, nodes(), status().checked({"node0": ["worker:0"]}))
    assert view.serving == ("node0", "node1", "node1", "node2")


def test_a_change_is_complete_when_all_copies_run_and_the_surplus_ones_have_stopped() -> None:
    assert Attempts([WORKER]).are_complete(status())
    assert not Attempts([WORKER]).are_complete(status(places=PLACES[:3]))
    assert not Attempts([WORKER]).are_complete(status("node2 stopping-worker:5"))


@pytest.mark.parametrize(("number", "awaited"), [(1, ["worker"]), (2, [])])
def test_only_a_single_copy_waits_for_a_stop_on_another_node(number: int, awaited: list[str]) -> None:
    cib = ET.Element("cib")
    cib.append(next(cib_of(replace(WORKER, copies=number)).iter("configuration")))
    moving = status("node0 stopping-worker:0", places=["node1"])
    assert Relations(cib).before_start("worker", "node1", moving) == awaited

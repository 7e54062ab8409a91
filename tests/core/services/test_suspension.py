"""A stop for a part of a command differs from one that a user has asked for."""

import xml.etree.ElementTree as ET

import pytest

from fabfile.core.pacemaker import edit
from fabfile.core.pacemaker.foreign import foreign
from fabfile.core.services import change, suspension
from fabfile.node.proxy import stopped
from tests.builders import nodes, service

IDS = ("web", "worker")


@pytest.fixture
def cib() -> ET.Element:
    """A user has stopped `worker`, and then a command has suspended both."""
    cib = ET.fromstring("<cib><configuration><resources/><constraints/></configuration></cib>")
    change.put(cib, [service(name) for name in IDS], nodes(3))
    change.halt(cib, ["worker"])
    suspension.suspend(cib, IDS, "first")
    return cib


def text(cib: ET.Element) -> str:
    return ET.tostring(cib, encoding="unicode")


def roles(cib: ET.Element) -> list[str | None]:
    return [edit.meta(primitive, change.ROLE) for primitive in edit.primitives(cib, IDS)]


def test_the_controller_and_the_nodes_tell_the_two_stops_apart(cib: ET.Element) -> None:
    assert (suspension.suspended(cib), change.halted(text(cib))) == (["web"], {"worker"})
    assert (stopped.suspended_ids(cib), stopped.stopped_ids(cib)) == ({"web"}, {"worker"})
    assert foreign(text(cib)) == []


def test_the_status_names_the_command_that_starts_it(cib: ET.Element) -> None:
    [problem] = suspension.problems("demo", text(cib))
    assert problem.endswith("start web: fab up demo")


def test_a_repeated_command_starts_what_the_first_has_stopped_but_not_the_other(cib: ET.Element) -> None:
    suspension.suspend(cib, IDS, "second")
    assert "first" not in text(cib)
    suspension.resume(cib, IDS)
    assert roles(cib) == [None, "Stopped"]


def test_a_user_who_stops_a_suspended_service_keeps_it_stopped(cib: ET.Element) -> None:
    change.halt(cib, ["web"])
    assert "first" not in text(cib)
    suspension.resume(cib, IDS)
    assert roles(cib) == ["Stopped", "Stopped"]

"""Orders that hold a start back, but restart nothing."""

import xml.etree.ElementTree as ET
from typing import Any

import pytest

from fabfile.core.pacemaker import orders
from fabfile.core.pacemaker.cib import parse_services
from fabfile.core.pacemaker.foreign import foreign
from fabfile.core.services import change
from fabfile.core.spec.relations import set_problems
from fabfile.core.spec.service import Service, restarts_with
from tests.builders import nodes, service

FRONT = service("front", depends_on=("back",))


def configured(*services: Service) -> ET.Element:
    cib = ET.fromstring("<cib><configuration/></cib>")
    change.put(cib, services, nodes())
    return cib


def test_a_dependency_is_an_order_until_the_service_has_run() -> None:
    cib = configured(service("back", copies="all"), FRONT)
    orders.await_dependencies(cib, [FRONT])
    [order] = cib.iter("rsc_order")
    assert (order.get("first"), order.get("then"), order.get("symmetrical")) == (
        "back.copies",
        "front",
        "false",
    )
    assert orders.awaiting(cib) == {"front"}
    assert foreign(ET.tostring(cib, encoding="unicode")) == []

    orders.release(cib, ["front"])
    assert list(cib.iter("rsc_order")) == []
    assert parse_services(ET.tostring(cib, encoding="unicode"), nodes())["front"] == FRONT


def test_a_circle_of_both_kinds_of_order_is_refused() -> None:
    [problem] = set_problems([FRONT, service("back", after=("front",))], [0, 1, 2])
    assert "front -> back -> front" in problem.text


@pytest.mark.parametrize(
    ("back", "front", "restarts"),
    [
        ({"copies": "all", "expose": ("80",)}, {}, False),
        ({"copies": "all", "image": "nginx"}, {}, False),
        ({"copies": "all", "port": 80}, {"beside": ("back",)}, True),
        ({"copies": "all", "port": 80}, {"copies": "all"}, True),
        ({"copies": "all"}, {}, True),
        ({"port": 80}, {}, True),
    ],
)
def test_a_single_instance_outlasts_the_restart_of_a_copy_behind_the_proxy(
    back: dict[str, Any], front: dict[str, Any], restarts: bool
) -> None:
    first = service("back", **back)
    then = service("front", after=("back",), **front)
    cib = configured(first, then)
    [order] = cib.iter("rsc_order")
    assert (order.get("symmetrical") == "true") == restarts_with(then, first) == restarts

    order.set("symmetrical", "true")  # as an earlier version has left it
    assert orders.spare_clients(cib) == (set() if restarts else {"front"})
    assert orders.spare_clients(cib) == set()


def test_no_service_waits_for_a_dependency_that_is_held() -> None:
    cib = configured(service("back", copies="all"), FRONT)
    orders.await_dependencies(cib, [FRONT], held=["back"])
    assert orders.awaiting(cib) == set()

"""A service follows the one that its option `with` names, and its failures never move that."""

import xml.etree.ElementTree as ET

import pytest

from fabfile.core.pacemaker import influence
from fabfile.core.pacemaker.cib import parse_services, services_xml
from fabfile.core.pacemaker.foreign import foreign
from fabfile.core.services import change
from fabfile.core.spec.service import Service
from tests.builders import nodes, service

DB = service("db")
APP = service("app", beside=("db",), address="10.0.0.9")
ADDRESS = "address.10.0.0.9"


def configured(*services: Service) -> ET.Element:
    cib = ET.fromstring("<cib><configuration/></cib>")
    change.put(cib, services, nodes())
    return cib


def followers(cib: ET.Element) -> set[tuple[str | None, str | None]]:
    """Each resource that follows another one without influence on it, and that one."""
    colocations = cib.iterfind(".//rsc_colocation[@influence='false']")
    return {(colocation.get("rsc"), colocation.get("with-rsc")) for colocation in colocations}


@pytest.mark.parametrize(
    ("services", "expected"),
    [
        ([DB, service("app", beside=("db",))], {("app", "db")}),
        ([DB, service("app", beside=("db",), on=1, failover=False)], set()),
        ([DB, service("app", address="10.0.0.9")], set()),
        ([DB, APP], {("app", "db"), ("app", ADDRESS), (ADDRESS, "db")}),
        ([service("db", address="10.0.0.9"), APP], {("app", "db"), ("app", ADDRESS)}),
    ],
)
def test_a_service_and_its_own_address_follow_without_influence(
    services: list[Service], expected: set[tuple[str, str]]
) -> None:
    cib = configured(*services)
    assert followers(cib) == expected
    text = ET.tostring(cib, encoding="unicode")
    assert list(parse_services(text, nodes()).values()) == services
    assert foreign(text) == []


def test_the_constraints_of_an_earlier_version_are_updated_once_and_no_resource_changes() -> None:
    cib = ET.fromstring(services_xml([DB, APP], nodes()))
    resources = [ET.tostring(resource) for resource in cib.iter("primitive")]
    assert influence.limit(cib) == {"app"}
    assert influence.limit(cib) == set()
    assert followers(cib) == followers(configured(DB, APP))
    assert [ET.tostring(resource) for resource in cib.iter("primitive")] == resources


def test_a_removed_service_takes_its_address_along() -> None:
    cib = configured(DB, APP)
    change.drop(cib, ["app"])
    assert [resource.get("id") for resource in cib.iter("primitive")] == ["db"]
    assert [constraint.get("id") for constraint in cib.iterfind(".//constraints/*")] == ["db.stays"]

"""The addresses of services in Pacemaker's configuration: shared, changed, and gone with the last service."""

import xml.etree.ElementTree as ET

import pytest

from fabfile.core.pacemaker.addresses import Agent, reached
from fabfile.core.pacemaker.cib import parse_services
from fabfile.core.services.change import drop, foreign, put, restore
from fabfile.core.spec.service import Service
from tests.builders import nodes, service

EMPTY = "<cib><configuration><resources/><constraints/></configuration></cib>"
WEB = service("web", address="10.0.3.50/24", ready="tcp:8080")
API = service("api", address="10.0.3.50", command="/bin/api --listen ADDRESS")


def cib_of(*services: Service) -> ET.Element:
    cib = ET.fromstring(EMPTY)
    put(cib, services, nodes())
    return cib


def ids(cib: ET.Element) -> list[str]:
    return [each.get("id", "") for name in ("resources", "constraints") for each in next(cib.iter(name))]


def test_services_share_the_node_of_their_address_and_only_one_that_binds_to_it_waits_for_it() -> None:
    cib = cib_of(WEB, API)
    assert ids(cib) == [
        "address.10.0.3.50",
        "web",
        "api",
        "web.at.address.10.0.3.50",
        "api.at.address.10.0.3.50",
        "api.bound.address.10.0.3.50",
        "web.stays",
        "api.stays",
    ]
    assert parse_services(ET.tostring(cib, encoding="unicode"), nodes()) == {"web": WEB, "api": API}


def test_an_address_is_no_resource_of_another_tool() -> None:
    assert foreign(ET.tostring(cib_of(WEB), encoding="unicode")) == {}


def test_an_address_goes_with_its_last_service() -> None:
    cib = cib_of(WEB, API)
    drop(cib, ["web"])
    assert "address.10.0.3.50" in ids(cib)
    drop(cib, ["api"])
    assert ids(cib) == []


def test_a_service_that_gets_another_address_loses_the_first_and_a_failed_change_restores_it() -> None:
    cib, before = cib_of(WEB), cib_of(WEB)
    put(cib, [service("web", address="fd00::5")], nodes())
    assert ids(cib) == ["web", "address.fd00--5", "web.at.address.fd00--5", "web.stays"]
    restore(cib, before, ["web"])
    assert sorted(ids(cib)) == sorted(ids(before))


def test_the_agent_of_the_addresses_is_the_providers() -> None:
    cib = ET.fromstring(EMPTY)
    put(cib, [WEB], nodes(), Agent("sirikata", "ec2-address", 60, "", {"endpoint": "http://ec2.example"}))
    address, service = cib.iter("primitive")
    assert (address.get("type"), service.get("type")) == ("ec2-address", "service")
    given = {each.get("name"): each.get("value") for each in address.iter("nvpair")}
    assert given == {"ip": "10.0.3.50", "cidr_netmask": "24", "endpoint": "http://ec2.example"}
    assert [each.get("timeout") for each in address.iter("op")] == ["60s", "20s", "20s"]


@pytest.mark.parametrize(
    ("options", "url"),
    [
        ({}, ""),
        ({"address": "10.0.3.50/24"}, "10.0.3.50"),
        ({"address": "10.0.3.50", "ready": "tcp:ADDRESS:5432"}, "10.0.3.50:5432"),
        ({"address": "10.0.3.50", "health": "http://localhost:8080/alive"}, "http://10.0.3.50:8080"),
        ({"address": "fd00::5", "health": "http://[::1]/alive"}, "http://[fd00::5]:80"),
        ({"address": "10.0.3.50", "ready": "/usr/bin/redis-cli ping"}, "10.0.3.50"),
    ],
)
def test_the_probes_tell_where_a_service_is_reached(options: dict[str, str], url: str) -> None:
    assert reached(service("web", **options)) == url

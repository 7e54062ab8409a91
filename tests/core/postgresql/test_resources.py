"""A database in Pacemaker's configuration."""

import xml.etree.ElementTree as ET

import pytest

from fabfile.core.pacemaker import edit
from fabfile.core.pacemaker.addresses import IPADDR2
from fabfile.core.pacemaker.constraints import follow_promotions
from fabfile.core.pacemaker.foreign import foreign
from fabfile.core.postgresql import resources
from fabfile.core.services import change
from fabfile.core.spec.database import Database
from fabfile.core.upgrades import database_addresses, postgresql_agent
from tests.builders import nodes, service

DB = Database(id="db", address="198.18.0.100", version=17, databases=("db",))
EMPTY = "<cib><configuration><crm_config/><nodes/><resources/><constraints/></configuration></cib>"


def configured() -> ET.Element:
    cib = ET.fromstring(EMPTY)
    resources.put(cib, DB, IPADDR2)
    return cib


def test_the_address_shares_the_node_of_the_primary_and_leaves_after_the_demotion() -> None:
    cib = configured()
    together = cib.find(".//rsc_colocation[@rsc='address.198.18.0.100']")
    assert together is not None
    assert (together.get("with-rsc"), together.get("with-rsc-role")) == ("db.copies", "Promoted")
    assert together.get("score") == "INFINITY"
    orders = [(o.get("first-action"), o.get("then-action")) for o in cib.iter("rsc_order")]
    assert orders == [("demote", "stop")]


def text(cib: ET.Element) -> str:
    return ET.tostring(cib, encoding="unicode")


def test_configured_twice_it_is_the_same() -> None:
    cib = configured()
    resources.put(cib, DB, IPADDR2)
    assert ET.canonicalize(text(cib)) == ET.canonicalize(text(configured()))


def test_the_agent_of_an_earlier_version_marks_it_as_unconverted() -> None:
    cib = text(configured())
    assert not postgresql_agent.has_former_agent(cib, "db")
    assert postgresql_agent.has_former_agent(cib.replace('type="patroni"', 'type="postgresql"'), "db")


@pytest.mark.parametrize(
    ("held", "paused"), [("", True), ("db", True), ("node0", True), ("node1", False), ("web", False)]
)
def test_patroni_pauses_while_maintenance_holds_the_address(held: str, paused: bool) -> None:
    cib = configured()
    change.put(cib, [service("web")], nodes())
    if held.startswith("node"):
        edit.set_attribute(ET.SubElement(edit.section(cib, "nodes"), "node", uname=held), "maintenance", "on")
    else:
        edit.hold(cib, held, on=True)
    assert resources.paused(text(cib), "db", primary="node0") == paused


def test_removed_it_leaves_nothing() -> None:
    cib = configured()
    node = ET.SubElement(edit.section(cib, "nodes"), "node")
    ET.SubElement(node, "nvpair", name="master-db", value="1001")
    change.drop(cib, ["db"])
    assert not list(cib.iter("nvpair"))
    assert not list(cib.iter("rsc_location"))
    assert not list(cib.iter("primitive"))


def test_services_leave_it_alone_and_it_is_not_foreign() -> None:
    cib = configured()
    before = len(list(cib.iter()))
    web = service("web", address="198.18.0.101")
    change.put(cib, [web], nodes())
    change.drop(cib, ["web"])
    assert len(list(cib.iter())) == before
    assert foreign(ET.tostring(cib, encoding="unicode")) == []


def test_the_address_can_leave_a_node_that_was_never_promoted_also_on_an_older_cluster() -> None:
    cib = configured()
    [order] = cib.iter("rsc_order")
    assert order.get("kind") == "Optional"
    assert not database_addresses.address_can_stick(text(cib), DB)

    order.set("kind", "Mandatory")
    assert database_addresses.address_can_stick(text(cib), DB)
    database_addresses.unstick_address(cib, DB)
    assert text(cib) == text(configured())


def test_the_address_of_a_promotable_service_is_corrected_too() -> None:
    cib = ET.fromstring(EMPTY)
    cache = service("cache", command="ocf:heartbeat:redis", copies="promotable", address="198.18.0.101")
    change.put(cib, [cache], nodes())
    [order] = cib.iter("rsc_order")
    order.set("kind", "Mandatory")
    assert change.satisfied_by_standbys(text(cib)) == {"cache"}
    follow_promotions(cib)
    assert order.get("kind") == "Optional"


def test_only_a_score_in_the_configuration_is_permanent() -> None:
    cib = configured()
    for name, attribute in (("node0", "master-db"), ("node1", "master-other")):
        edit.set_attribute(ET.SubElement(edit.section(cib, "nodes"), "node", uname=name), attribute, "10000")
    state = ET.SubElement(ET.SubElement(cib, "status"), "node_state", uname="node1")
    ET.SubElement(state, "nvpair", name="master-db", value="10000")
    assert database_addresses.permanently_scored(text(cib), "db") == ["node0"]

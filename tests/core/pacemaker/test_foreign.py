"""What other tools have configured, told from what was made here."""

import xml.etree.ElementTree as ET
from pathlib import Path

import pytest

from fabfile.core.pacemaker.cib import services_xml
from fabfile.core.pacemaker.foreign import against, carried, foreign
from fabfile.core.services.change import halt, put
from tests.builders import nodes, service

GOLDEN = Path(__file__).parent / "golden"
BAN = '<rsc_location id="cli-ban-web-on-node1" rsc="web" node="node1" score="-INFINITY"/>'
PREFER = '<rsc_location id="cli-prefer-web" rsc="web" node="node2" score="INFINITY"/>'
MOVING = (
    '<rsc_location id="cli-prefer-web" rsc="web"><rule id="r" score="INFINITY">'
    '<date_expression id="d" operation="lt" end="2026-01-01 00:00:00Z"/></rule></rsc_location>'
)


def configuration(constraints: str = "", options: str = "") -> str:
    return (
        f"<configuration><crm_config><cluster_property_set id='cib-bootstrap-options'>{options}"
        f"</cluster_property_set></crm_config><constraints>{constraints}</constraints></configuration>"
    )


@pytest.mark.parametrize("version", ["2.1", "3.0"])
def test_nothing_that_is_made_here_is_foreign(version: str) -> None:
    found = (GOLDEN / f"pacemaker-{version}-cib.xml").read_text()
    assert foreign(found) == []
    related = [
        service("web", on=1, after=("db",), beside=("db",)),
        service("db", on=0, failover=False),
        service("far", apart_from=("web",), on="capability:redis"),
    ]
    assert foreign(services_xml(related, nodes())) == []
    cib = ET.fromstring("<cib><configuration/></cib>")
    put(cib, [*related, service("old")], nodes())
    halt(cib, ["old"], before=["web"])
    assert foreign(ET.tostring(cib, encoding="unicode")) == []


def test_constraints_and_options_of_other_tools_are_named() -> None:
    options = "".join(
        f"<nvpair id='{name}' name='{name}' value='{value}'/>"
        for name, value in {
            "dc-version": "3.0.0",
            "no-quorum-policy": "ignore",
            "batch-limit": "5",
            "start-failure-is-fatal": "false",
        }.items()
    )
    assert foreign(configuration(BAN + MOVING, options)) == [
        "the constraint cli-ban-web-on-node1",
        "the options no-quorum-policy=ignore, batch-limit=5",
    ]


def test_what_the_agent_of_a_service_notes_is_not_foreign() -> None:
    note = "<nvpair id='note' name='cache_REPL_INFO' value='node1'/>"
    assert foreign(configuration(options=note)) == []


def test_constraints_that_bind_a_service_are_those_against_its_new_node() -> None:
    found = configuration(BAN + PREFER + MOVING)
    assert against(found, "web", "node0") == ["cli-prefer-web"]
    assert against(found, "web", "node1") == ["cli-ban-web-on-node1", "cli-prefer-web"]
    assert against(found, "web", "node2") == against(found, "db", "node1") == []


OLD = """
<configuration>
  <crm_config><cluster_property_set id="cib-bootstrap-options">
    <nvpair id="o1" name="batch-limit" value="7"/><nvpair id="o2" name="stonith-enabled" value="true"/>
  </cluster_property_set></crm_config>
  <nodes><node id="1" uname="node0"/></nodes>
  <resources>
    <primitive id="_fencing" class="stonith" type="fence_sirikata_local"/>
    <primitive id="web" class="ocf" provider="sirikata" type="service"/>
    <group id="theirs"><primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"/></group>
  </resources>
  <constraints>
    <rsc_location id="web.prefers" rsc="web" node="node0" score="50"/>
    <rsc_location id="cli-ban" rsc="web"><rule id="r">
      <date_expression id="d" operation="lt"/></rule></rsc_location>
    <rsc_location id="near" rsc="ip" node="node0" score="1"/>
  </constraints>
  <tags><tag id="all"><obj_ref id="ip"/></tag></tags>
</configuration>
"""


def test_all_is_taken_over_but_what_each_cluster_gets_and_what_ends_by_itself() -> None:
    found = ET.fromstring(carried(OLD))
    assert [section.tag for section in found] == ["crm_config", "resources", "constraints", "tags"]
    ids = [element.get("id") for element in found.iter() if element.get("id")]
    expected = ["cib-bootstrap-options", "o1", "web", "theirs", "ip", "web.prefers", "near", "all", "ip"]
    assert ids == expected


@pytest.mark.parametrize(
    ("parent", "added", "expected"),
    [
        (
            "primitive",
            '<meta_attributes><nvpair name="migration-threshold" value="1"/></meta_attributes>',
            "migration-threshold=1",
        ),
        ("clone", '<meta_attributes><nvpair name="ordered" value="true"/></meta_attributes>', "ordered=true"),
        (
            "op[@name='monitor']",
            '<meta_attributes><nvpair name="enabled" value="false"/></meta_attributes>',
            "monitor enabled=false",
        ),
        ("op[@name='monitor']", {"enabled": "false"}, "monitor enabled=false"),
        ("op[@name='monitor']", {"timeout": "1s"}, "monitor timeout=1s"),
        ("op[@name='monitor']", {"name": "notify"}, "no monitor"),
        ("op[@name='stop']", {"on-fail": "block"}, "stop on-fail=block"),
        ("operations", '<op id="theirs" name="monitor" interval="1s" timeout="20s"/>', "monitor interval=1s"),
    ],
)
def test_what_other_tools_have_set_in_a_service_is_named(
    parent: str, added: str | dict[str, str], expected: str
) -> None:
    cib = ET.fromstring(services_xml([service("web", copies="all", min_uptime=5)], nodes()))
    assert foreign(ET.tostring(cib, encoding="unicode")) == []

    [element] = cib.findall(f".//{parent}")
    if isinstance(added, str):
        element.append(ET.fromstring(added))
    else:
        element.attrib |= added
    assert foreign(ET.tostring(cib, encoding="unicode")) == [f"the setting {expected} of web"]

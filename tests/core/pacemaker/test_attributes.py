"""Capabilities of nodes in Pacemaker's configuration."""

import xml.etree.ElementTree as ET

from fabfile.core.pacemaker.attributes import differences, parse_capabilities, set_capabilities, types_in
from fabfile.core.spec.capabilities import by_name
from fabfile.core.spec.cluster import ClusterSpec
from tests.builders import spec

SPEC = ClusterSpec(name="demo", uid="3f2a", size=3, types=("default", "redis"))
CIB = """<cib><configuration><nodes>
<node id="1" uname="node0"><instance_attributes id="nodes-1">
  <nvpair id="a" name="sirikata-capability-redis" value="true"/><nvpair id="b" name="standby" value="off"/>
  <nvpair id="c" name="sirikata-capability-gpu" value="false"/>
</instance_attributes></node>
<node id="2" uname="node1"/></nodes></configuration></cib>"""


def test_the_configuration_says_which_node_has_what() -> None:
    assert parse_capabilities(CIB) == {"node0": {"redis"}, "node1": frozenset()}


def test_only_what_differs_is_changed_in_one_change() -> None:
    wanted = by_name(SPEC)
    assert differences(wanted, parse_capabilities(CIB)) == [
        ("node0", "redis", False),
        ("node1", "redis", True),
    ]
    cib = ET.fromstring(CIB)
    set_capabilities(cib, wanted)
    # node2 is not in the configuration yet.
    assert parse_capabilities(ET.tostring(cib, encoding="unicode")) == {
        name: has for name, has in wanted.items() if name != "node2"
    }
    assert cib.find(".//nvpair[@name='standby']") is not None


def test_types_are_found_again_in_the_configuration() -> None:
    found = {"node1": frozenset({"gpu", "cdn"}), "node2": frozenset({"gpu"})}
    assert types_in(found, spec()) == ("default", "cdn", "gpu")
    assert types_in(parse_capabilities(CIB), spec(size=1)) == ("redis",)

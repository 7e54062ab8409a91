"""Which names a cluster takes over, with whose consent, and which addresses it publishes."""

import xml.etree.ElementTree as ET
from dataclasses import replace

import pytest

from fabfile.core.dns import addresses, resource
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.node import Node
from fabfile.flows.dns import claims
from fabfile.flows.phase import steps_of
from fabfile.node.shared.dns_cib import Host, Parameters, parse
from fabfile.node.shared.dns_providers.domain import Domain
from fabfile.node.shared.dns_providers.provider import Record

SPEC = ClusterSpec(name="shop", uid="1111", size=1)


def facts(record: str, marker: str) -> claims.Facts:
    apex = Domain("example.org", [], [Record("TXT", "cluster=shop-1111")])
    records = [Record(*record.split())] if record else []
    www = Domain("www.example.org", records, [Record("TXT", text) for text in marker.split()])
    return claims.Facts(domains=[apex, www], addresses=["192.0.2.1"], may_ask=True)


def outcome(found: claims.Facts) -> str:
    steps = ["consent" if step.consent else "step" for step in steps_of(claims.plan(SPEC, found))]
    return " ".join(steps + ["warning" for _ in claims.shortfalls(SPEC, found)])


@pytest.mark.parametrize(
    ("record", "marker", "by_file", "by_restore", "by_command"),
    [
        ("", "", "step", "step", "step"),
        ("A 192.0.2.1", "", "step", "step", "step"),
        ("A 192.0.2.9", "cluster=shop-1111 address=192.0.2.9", "", "", ""),
        ("CNAME example.org", "", "", "", ""),
        ("CNAME example.net", "", "consent", "consent", "warning"),
        ("AAAA 2001:db8::9", "", "consent", "consent", "warning"),
        ("A 192.0.2.9", "cluster=shop-1111", "consent", "consent", "warning"),
        ("A 192.0.2.9", "cluster=shop-2222 address=192.0.2.9", "consent", "step", "warning"),
        ("A 192.0.2.9", "cluster=shop-2222 replaces=shop-1111", "warning", "warning", "warning"),
        ("A 192.0.2.9", "cluster=shop-staging-2222", "warning", "warning", "warning"),
    ],
)
def test_a_name(record: str, marker: str, by_file: str, by_restore: str, by_command: str) -> None:
    found = facts(record, marker)
    assert outcome(found) == by_file
    assert outcome(replace(found, is_successor=True)) == by_restore
    assert outcome(replace(found, may_ask=False)) == by_command


@pytest.mark.parametrize(
    ("address", "by_ssh", "configured", "former", "expected"),
    [
        ("192.0.2.1", "192.0.2.2", "192.0.2.1", "", "192.0.2.1"),
        ("10.0.0.1", "192.0.2.2", "10.0.0.1", "192.0.2.3", "192.0.2.2"),
        ("10.0.0.1", "10.0.0.1", "10.0.0.1", "192.0.2.3", "192.0.2.3"),
        ("10.0.0.1", "", "10.0.0.1", "192.0.2.3", "192.0.2.3"),
        ("10.0.0.1", "127.0.0.1", "10.0.0.1", "", "10.0.0.1"),
        # Whichever family SSH and the cluster use.
        ("192.0.2.1", "192.0.2.1", "192.0.2.1 2001:db8::1", "192.0.2.1", "192.0.2.1 2001:db8::1"),
        ("2001:db8::1", "2001:db8::1", "172.17.0.1 192.0.2.1 2001:db8::1", "", "192.0.2.1 2001:db8::1"),
        ("2001:db8::1", "192.0.2.1 2001:db8::1", "10.0.0.1 2001:db8::1", "", "192.0.2.1 2001:db8::1"),
        ("10.0.0.1", "10.0.0.1", "10.0.0.1 192.0.2.1 fd00::1 2001:db8::1", "", "192.0.2.1 2001:db8::1"),
        # A private network beside IPv6.
        ("10.0.0.1", "2001:db8::1", "10.0.0.1 2001:db8::1", "", "2001:db8::1"),
        ("10.0.0.1", "10.0.0.1", "10.0.0.1 2001:db8::1", "2001:db8::1", "2001:db8::1"),
        ("10.0.0.1", "10.0.0.1", "10.0.0.1 2001:db8::1", "10.0.0.1", "10.0.0.1 2001:db8::1"),
        # An address that the host no longer has, one of several, and a host that is down.
        ("192.0.2.1", "192.0.2.1 2001:db8::9", "192.0.2.1", "192.0.2.1 2001:db8::9", "192.0.2.1"),
        ("192.0.2.1", "", "2001:db8::2 2001:db8::1", "192.0.2.1 2001:db8::1", "192.0.2.1 2001:db8::1"),
        ("192.0.2.1", "192.0.2.1", None, "192.0.2.1 2001:db8::1", "192.0.2.1 2001:db8::1"),
    ],
)
def test_visitors_get_a_public_address_of_each_family(
    address: str, by_ssh: str, configured: str | None, former: str, expected: str
) -> None:
    node = Node(index=0, name="node0", address=address, ssh_host="one", state="running", id="")
    known = [Host("node0", address, *former.split())] if former else []
    host = addresses.host(node, by_ssh.split(), configured and configured.split(), known)
    assert host.for_visitors == tuple(expected.split())


def test_the_cib_has_the_parameters_and_the_members_of_both_versions_of_pacemaker() -> None:
    cib = ET.fromstring("""<cib><configuration/><status>
        <node_state uname="a" in_ccm="true" crmd="online"/>
        <node_state uname="b" in_ccm="false" crmd="offline"/>
        <node_state uname="c" in_ccm="1798" crmd="1799"/>
        <node_state uname="d" in_ccm="1798" crmd="0"/>
    </status></cib>""")
    hosts = (Host("a", "10.0.0.1", "2001:db8::1"), Host("c", "10.0.0.3", "192.0.2.3", "2001:db8::3"))
    parameters = Parameters(account="12ab", names=("*.example.org",), hosts=hosts)
    resource.put(cib, Parameters(account="former"))
    resource.put(cib, parameters)
    assert (parse(cib).parameters, parse(cib).online) == (parameters, {"a", "c"})

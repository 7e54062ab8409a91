"""The steps of the proxy's phase, and its address in Pacemaker's configuration."""

import xml.etree.ElementTree as ET
from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.ec2.rules import Rule, closed_web_ports
from fabfile.core.pacemaker import foreign
from fabfile.core.pacemaker.addresses import RESETTING
from fabfile.core.proxy import address
from fabfile.core.proxy.acme import Client
from fabfile.core.services import change
from fabfile.flows.phase import steps_of
from fabfile.flows.proxy.routing import Facts, plan
from fabfile.node.shared.proxy import State
from tests.builders import nodes, service, spec

SERVED = spec(services=(service(domains=["a.org"], port=8000),), proxy_ip="198.18.0.100")
GOOD = State(installed=True, responds=True, bundle="new")
WHOLE = Facts(nodes={"node0": GOOD}, bundle="new", published="new", address="address.198.18.0.100")


@pytest.mark.parametrize(
    ("changes", "actions"),
    [
        ({}, []),
        ({"nodes": {"node0": State()}}, ["install the proxy"]),
        ({"nodes": {"node0": replace(GOOD, responds=False)}}, ["start the proxy"]),
        ({"nodes": {"node0": replace(GOOD, bundle="old")}}, ["reload the proxy"]),
        ({"published": ""}, ["get the proxy's routes and certificates"]),
        ({"address": ""}, ["give the proxy the address"]),
        ({"wanted_client": "x"}, ["order and renew certificates"]),
        ({"wanted_client": "x", "client": Client(installed=True, checksum="x", problems={"a.org": "?"})}, []),
        ({"client": Client(installed=True, checksum="x")}, ["no longer renew certificates"]),
        ({"closed": ["TCP 80"]}, ["let its security group allow TCP 80"]),
    ],
)
def test_each_difference_is_a_step(changes: dict[str, Any], actions: list[str]) -> None:
    assert [
        step.action.partition(":")[0] for step in steps_of(plan(SERVED, replace(WHOLE, **changes)))
    ] == actions


def test_a_cluster_without_a_domain_has_no_proxy() -> None:
    assert steps_of(plan(spec(), Facts())) == []
    steps = steps_of(plan(replace(SERVED, services=()), WHOLE))
    assert [step.action for step in steps] == ["remove the proxy", "remove the proxy's address"]


def test_its_address_outlives_changes_of_services_and_is_not_foreign() -> None:
    cib = ET.fromstring("<cib><configuration><resources/><constraints/></configuration></cib>")
    address.put(cib, "10.0.0.5", RESETTING)
    address.put(cib, "10.0.0.6", RESETTING)
    change.put(cib, [service(address="10.0.0.7")], nodes())
    change.drop(cib, ["web"])

    text = ET.tostring(cib, encoding="unicode")
    assert [primitive.get("id") for primitive in cib.iter("primitive")] == [address.configured(text)]
    assert address.configured(text) == "address.10.0.0.6"
    assert (foreign.foreign(text), change.foreign(text)) == ([], {})


def test_a_security_group_that_admits_only_a_balancer_is_not_opened_further() -> None:
    own = Rule("-1", -1, -1, "sg-own")
    assert [rule.first for rule in closed_web_ports("sg-own", [own])] == [80, 443]
    assert closed_web_ports("sg-own", [own, Rule("tcp", 80, 443, "sg-balancer")]) == ()

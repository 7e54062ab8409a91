"""The keeper of the DNS records in Pacemaker's configuration."""

import xml.etree.ElementTree as ET
from collections.abc import Collection
from dataclasses import replace

from ..pacemaker import edit
from ..pacemaker.dns import RESOURCE, Host, Parameters, parse
from ..spec.names import is_address, is_loopback, is_private
from ..spec.node import Node

_AGENT = {"class": "ocf", "provider": "sirikata", "type": "dns"}
_OPERATIONS = {
    "start": {"interval": "0", "timeout": "60s"},
    "stop": {"interval": "0", "timeout": "60s"},
    "monitor": {"interval": "10s", "timeout": "60s"},
}


def put(cib: ET.Element, parameters: Parameters) -> None:
    """Create or replace the resource."""
    resources = edit.section(cib, "resources")
    for former in list(edit.primitives(cib, [RESOURCE])):
        resources.remove(former)
    primitive = edit.primitive(RESOURCE, _AGENT, parameters.texts(), _OPERATIONS)
    # It need not wait until its former node is fenced, which can take a minute on EC2.
    edit.set_meta(primitive, "requires", "quorum")
    resources.append(primitive)


def put_account(cib: ET.Element, checksum: str) -> None:
    """Like put(), with the names and the hosts that the resource has."""
    put(cib, replace(parse(cib).parameters, account=checksum))


def host(node: Node, ssh_address: str, known: Collection[Host]) -> Host:
    """A node with the address for its visitors: the first public one, else its address in the cluster.

    `known` counts because a colleague may reach the same host only through a private network.
    """
    former = [entry.public for entry in known if (entry.name, entry.address) == (node.name, node.address)]
    for address in (node.address, ssh_address, *former):
        if is_address(address) and not (is_private(address) or is_loopback(address)):
            return Host(node.name, node.address, address)
    return Host(node.name, node.address, node.address)

"""The keeper of the DNS records in Pacemaker's configuration."""

import xml.etree.ElementTree as ET
from dataclasses import replace

from ...node.shared.dns_cib import RESOURCE, Parameters, parse
from ..pacemaker import edit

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

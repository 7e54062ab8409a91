"""Whether and how this node may take an address.  No side effects."""

from ipaddress import ip_address, ip_network
from xml.etree.ElementTree import Element

from .. import ocf
from .client import tags_of

# By route table, the interface to which an address leads.  Empty: to something else.  None: it has no route.
Routes = dict[str, str | None]


def is_in_subnet(ip: str, subnet: str, vpc_blocks: list[str]) -> bool:
    """True for an address of the node's subnet, False for one outside of the VPC.  Else raises Failed."""
    address = ip_address(ip)
    if address.version != 4:
        reason = f"{ip} is an IPv6 address. On EC2, only IPv4 addresses can follow services"
        raise ocf.Failed(reason, ocf.ERR_CONFIGURED)
    if address in ip_network(subnet):
        return True
    if any(address in ip_network(block) for block in vpc_blocks):
        raise ocf.Failed(f"{ip} belongs to another subnet of the VPC than this node", ocf.ERR_INSTALLED)
    return False


def check_routable(ip: str) -> None:
    """Raise Failed for a public address: a route would hide its owner from the whole VPC."""
    if ip_address(ip).is_global:
        reason = f"{ip} is a public address, but not an elastic address of this account in this region"
        raise ocf.Failed(f"{reason}. To list those: aws ec2 describe-addresses", ocf.ERR_CONFIGURED)


def holder(ip: str, interfaces: list[Element], members: list[str]) -> str:
    """In words, an interface that must keep an address; empty if the address may be taken from all of them.

    It may be taken only from members of the cluster, unless it is their primary address.
    """
    for interface in interfaces:
        primary_address = interface.findtext("privateIpAddress")
        if primary_address in members and primary_address != ip:
            continue
        owner = interface.findtext("attachment/instanceId") or interface.findtext("description")
        description = f"{interface.findtext('networkInterfaceId')} of {owner or 'this account'}"
        name = tags_of(interface).get("Name")
        return f"{description} ({name})" if name else description
    return ""


def routes_to(destination: str, tables: list[Element]) -> Routes:
    """Where route tables lead a destination.  Those of gateways are left out: they cannot have the route."""
    routes: Routes = {}
    for table in tables:
        if table.find("associationSet/item/gatewayId") is not None:
            continue
        table_id = table.findtext("routeTableId", "")
        routes[table_id] = None
        for route in table.iterfind("routeSet/item"):
            if route.findtext("destinationCidrBlock") == destination:
                routes[table_id] = route.findtext("networkInterfaceId", "")
                break
    return routes


def lead_only_to(routes: Routes, interface_id: str) -> bool:
    """Whether there are routes, and all of them lead to that interface."""
    return set(routes.values()) - {None} == {interface_id}

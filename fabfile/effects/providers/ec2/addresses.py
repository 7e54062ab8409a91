"""Addresses that follow services: unused ones, and what EC2 keeps of those that are no longer used.

The nodes move them: `ec2-address` in the Puppet module.
"""

from collections.abc import Collection, Iterator
from ipaddress import IPv4Network
from typing import TYPE_CHECKING

from ....core.ec2.instances import is_living
from ....core.errors import Problem, UsageError, named
from ....core.spec.cluster import ClusterSpec
from ....core.spec.node import Node
from . import instances
from .api import Api

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import RouteTableTypeDef, RouteTypeDef

# EC2 keeps the first four addresses of a subnet and the last one (VPC User Guide, "Subnet sizing").
_RESERVED = 4
# Where an address outside of a VPC is chosen: the last part of each private range (RFC 1918).
_OUTSIDE = ("10.255.255.0/24", "172.31.255.0/24", "192.168.255.0/24")


def unused(api: Api, nodes: Collection[Node], taken: Collection[str]) -> str:
    """An address that can move between all of those nodes, and that nobody has.

    One of their subnet; if they are in several, one outside of the VPC, to which its route tables can lead.
    """
    found = instances.by_id(api, [node.id for node in nodes])
    subnets, vpc = {each["SubnetId"] for each in found}, found[0]["VpcId"]
    if len(subnets) == 1:
        (subnet,) = api.ec2.describe_subnets(SubnetIds=list(subnets))["Subnets"]
        used = {
            address["PrivateIpAddress"]
            for each in api.find("describe_network_interfaces", {"subnet-id": subnet["SubnetId"]})
            for address in each["PrivateIpAddresses"]
        }
        # From the end: the first ones are what people choose for themselves.
        block = IPv4Network(subnet["CidrBlock"])
        candidates = (str(block[number]) for number in range(block.num_addresses - 2, _RESERVED - 1, -1))
    else:
        (network,) = api.ec2.describe_vpcs(VpcIds=[vpc])["Vpcs"]
        blocks = [each["CidrBlock"] for each in network.get("CidrBlockAssociationSet", [])]
        reached = {route.get("DestinationCidrBlock", "") for _, route in _routes(api, vpc)}
        known = [IPv4Network(each) for each in {network["CidrBlock"], *blocks, *reached} - {"", "0.0.0.0/0"}]
        hosts = (host for each in _OUTSIDE for host in IPv4Network(each).hosts())
        candidates = (str(host) for host in hosts if not any(host in each for each in known))
        used = set()
    if address := next((each for each in candidates if each not in used and each not in taken), ""):
        return address
    where = "the nodes' subnet" if len(subnets) == 1 else "the ranges from which this tool chooses"
    text = f"{named('address')} must be an address here, since {where} has no unused one"
    raise UsageError(Problem("", "address", text))


def release(api: Api, spec: ClusterSpec, addresses: Collection[str]) -> None:
    """Take addresses from the cluster's instances, and delete the routes that lead to them or nowhere.

    An elastic address is disassociated with the private one that it is translated to; it stays the account's.
    """
    own = set()
    for instance in filter(is_living, instances.of_cluster(api, spec)):
        for interface in instance["NetworkInterfaces"]:
            own.add(interface["NetworkInterfaceId"])
            if leaving := [
                each["PrivateIpAddress"]
                for each in interface["PrivateIpAddresses"]
                if not each["Primary"]
                and {each["PrivateIpAddress"], each.get("Association", {}).get("PublicIp")} & {*addresses}
            ]:
                api.ec2.unassign_private_ip_addresses(
                    NetworkInterfaceId=interface["NetworkInterfaceId"], PrivateIpAddresses=leaving
                )
    destinations = [f"{address}/32" for address in addresses]
    for table, route in _routes(api):
        ended = route.get("State") == "blackhole" or route.get("NetworkInterfaceId") in own
        if ended and (destination := route.get("DestinationCidrBlock", "")) in destinations:
            api.ec2.delete_route(RouteTableId=table["RouteTableId"], DestinationCidrBlock=destination)


def _routes(api: Api, vpc: str = "") -> Iterator[tuple[RouteTableTypeDef, RouteTypeDef]]:
    """The routes in all route tables of a VPC, or of the region, each with its table."""
    for table in api.find("describe_route_tables", {"vpc-id": vpc}):
        for route in table["Routes"]:
            yield table, route

"""The three ways in which an address moves in a VPC, where ARP moves none.

Each class can `start` the address here, tell whether EC2 `leads_here`, and name a `holder` that must keep it.
`check_permissions` tries its calls as dry runs.  AssignPrivateIpAddresses and UnassignPrivateIpAddresses have
no dry run, so only a start shows whether they are allowed.
"""

import os
from xml.etree.ElementTree import Element

from .. import corosync, files
from ..shared.contract import STATE_FOLDER
from . import address_rules as rules
from .client import filters
from .interface import Interface


class Secondary:
    """An address of the node's subnet.  It stays assigned after a stop, so that no new instance gets it."""

    def __init__(self, interface: Interface, ip: str) -> None:
        self._interface = interface
        self._ip = ip

    def start(self) -> None:
        self._interface.configure(self._ip)
        if self.leads_here():
            return
        parameters = {"PrivateIpAddress.1": self._ip, "AllowReassignment": "true"}
        self._interface.call("AssignPrivateIpAddresses", parameters)
        self._interface.wait_for(self._ip, self.leads_here)

    def leads_here(self) -> bool:
        return self._interface.is_assigned(self._ip)

    def holder(self) -> str:
        selection = {"vpc-id": [self._interface.vpc], "addresses.private-ip-address": [self._ip]}
        return _find_holder(self._interface, self._ip, selection)

    def check_permissions(self) -> None:
        """Its only call has no dry run."""


class Elastic:
    """A public address of the account, which EC2 translates to a private address: its carrier.

    The carrier is an additional address.  With the primary one, the node would lose its own public address.
    """

    def __init__(self, interface: Interface, ip: str) -> None:
        self._interface = interface
        self._ip = ip
        self._carrier_file = f"{STATE_FOLDER}/address-{ip}"

    def carrier(self) -> str:
        """Empty if this node has none for the address."""
        return files.read_text(self._carrier_file).strip()

    def allocation_id(self) -> str:
        """Empty if it is not an elastic address of the account."""
        return self._describe().findtext("allocationId", "")

    def start(self) -> None:
        if not self._interface.is_assigned(self.carrier()):
            self._assign_carrier()
        self._interface.configure(self.carrier())
        if self.leads_here():
            return
        self._interface.call("AssociateAddress", {**self._association(), "PrivateIpAddress": self.carrier()})
        self._interface.wait_for(self._ip, self.leads_here)

    def stop(self) -> None:
        """EC2 disassociates it together with its carrier (EC2 User Guide, "Secondary IP addresses")."""
        carrier = self.carrier()
        self._interface.deconfigure(carrier)
        self._interface.call("UnassignPrivateIpAddresses", {"PrivateIpAddress.1": carrier})
        files.remove(self._carrier_file)

    def leads_here(self) -> bool:
        return self.carrier() in self._interface.attribute(f"ipv4-associations/{self._ip}")

    def holder(self) -> str:
        interface_id = self._describe().findtext("networkInterfaceId")
        if not interface_id:
            return ""
        return _find_holder(self._interface, self._ip, {"network-interface-id": [interface_id]})

    def check_permissions(self) -> None:
        self._interface.check_permission("AssociateAddress", self._association())

    def _assign_carrier(self) -> None:
        response = self._interface.call("AssignPrivateIpAddresses", {"SecondaryPrivateIpAddressCount": "1"})
        carrier = response.findtext("assignedPrivateIpAddressesSet/item/privateIpAddress", "")
        # Before waiting, so that the stop after a failed start releases it.
        os.makedirs(STATE_FOLDER, exist_ok=True)
        files.replace(self._carrier_file, carrier.encode())
        self._interface.wait_for(carrier, lambda: self._interface.is_assigned(carrier))

    def _association(self) -> dict[str, str]:
        return {"AllocationId": self.allocation_id(), "AllowReassociation": "true"}

    def _describe(self) -> Element:
        selection = filters({"public-ip": [self._ip]})
        items = self._interface.client.describe("DescribeAddresses", "addressesSet/item", selection)
        return items[0] if items else Element("item")


class Routed:
    """An address outside of the VPC, to which the route tables of the VPC lead."""

    def __init__(self, interface: Interface, ip: str) -> None:
        self._interface = interface
        self._ip = ip
        self._destination = f"{ip}/32"

    def start(self) -> None:
        self._interface.configure(self._ip)
        # Admits packets to and from an address that is not the interface's own.
        self._interface.call("ModifyNetworkInterfaceAttribute", {"SourceDestCheck.Value": "false"})
        self._redirect(self._routes())

    def leads_here(self) -> bool:
        """If it does, new route tables get the route, without a restart."""
        routes = self._routes()
        if not rules.lead_only_to(routes, self._interface.id):
            return False
        self._redirect(routes)
        return True

    def holder(self) -> str:
        targets = set()
        for table, target in self._routes().items():
            if target == "":
                return f"a route in {table}, which leads elsewhere"
            if target:
                targets.add(target)
        if not targets:
            return ""
        return _find_holder(self._interface, self._ip, {"network-interface-id": sorted(targets)})

    def check_permissions(self) -> None:
        self._interface.check_permission(
            "ModifyNetworkInterfaceAttribute", {"SourceDestCheck.Value": "false"}
        )
        table = next(iter(self._routes()))
        for action in ("CreateRoute", "ReplaceRoute"):
            self._interface.check_permission(action, self._route_in(table))

    def _redirect(self, routes: rules.Routes) -> None:
        for table, target in routes.items():
            if target is None:
                self._interface.call("CreateRoute", self._route_in(table))
            elif target != self._interface.id:
                self._interface.call("ReplaceRoute", self._route_in(table))

    def _route_in(self, table: str) -> dict[str, str]:
        return {"RouteTableId": table, "DestinationCidrBlock": self._destination}

    def _routes(self) -> rules.Routes:
        selection = filters({"vpc-id": [self._interface.vpc]})
        tables = self._interface.client.describe("DescribeRouteTables", "routeTableSet/item", selection)
        return rules.routes_to(self._destination, tables)


def classify(interface: Interface, ip: str) -> Secondary | Elastic | Routed:
    """How an address comes to this node.  Raises Failed if it cannot."""
    if rules.is_in_subnet(ip, interface.subnet, interface.attribute("vpc-ipv4-cidr-blocks")):
        return Secondary(interface, ip)
    elastic = Elastic(interface, ip)
    if elastic.allocation_id():
        return elastic
    rules.check_routable(ip)
    return Routed(interface, ip)


def _find_holder(interface: Interface, ip: str, selection: dict[str, list[str]]) -> str:
    client = interface.client
    interfaces = client.describe("DescribeNetworkInterfaces", "networkInterfaceSet/item", filters(selection))
    return rules.holder(ip, interfaces, corosync.member_addresses())

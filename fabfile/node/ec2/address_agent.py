"""The resource agent ocf:sirikata:ec2-address: an address that follows services on EC2.

ec2-address start|stop|monitor|validate-all|meta-data
ec2-address look IP...      whether services can get these addresses: templates/services/ec2-addresses.sh
"""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from ipaddress import ip_address, ip_network

from .. import corosync, ocf
from .addresses import Elastic, Routed, Secondary, classify
from .client import ApiError, NoProfile
from .interface import Interface

SHORT_WAIT = 5  # seconds that a stop or a monitor operation waits for EC2, since a failover waits for them
META_DATA = """<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="ec2-address" version="1.0">
<version>1.1</version>
<longdesc lang="en">
An address that moves between EC2 instances: of their subnet, an elastic one, or one outside of the VPC, to
which its route tables lead. The nodes need an instance profile.
</longdesc>
<shortdesc lang="en">An address on EC2</shortdesc>
<parameters>
<parameter name="ip" unique="1" required="1">
<longdesc lang="en">The IPv4 address.</longdesc>
<shortdesc lang="en">The IPv4 address</shortdesc>
<content type="string"/>
</parameter>
<parameter name="cidr_netmask" unique="0" required="0">
<longdesc lang="en">Has no effect, and is accepted like that of IPaddr2.</longdesc>
<shortdesc lang="en">The length of its network's prefix</shortdesc>
<content type="string"/>
</parameter>
<parameter name="endpoint" unique="0" required="0">
<longdesc lang="en">The URL of EC2's API; empty: that of the region.</longdesc>
<shortdesc lang="en">The URL of EC2's API</shortdesc>
<content type="string"/>
</parameter>
</parameters>
<actions>
<action name="start" timeout="60s"/>
<action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/>
<action name="validate-all" timeout="20s"/>
<action name="meta-data" timeout="5s"/>
</actions>
</resource-agent>"""


def start(interface: Interface, ip: str) -> int:
    with _explain_errors(interface):
        classify(interface, ip).start()
    return ocf.SUCCESS


def validate(interface: Interface, ip: str) -> int:
    with _explain_errors(interface):
        classify(interface, ip)
    return ocf.SUCCESS


def stop(interface: Interface, ip: str) -> int:
    """Never fails, since Pacemaker fences a node on which a stop fails.

    At worst EC2 leads the address to a node that no longer has it, until the next start.
    """
    elastic = Elastic(interface, ip)
    try:
        if elastic.carrier():
            elastic.stop()
        else:
            interface.deconfigure(ip)
    except Exception as error:  # noqa: BLE001
        print(f"{type(error).__name__}: {error}", file=sys.stderr)
    return ocf.SUCCESS


def monitor(interface: Interface, ip: str) -> int:
    """The address runs if Linux has it, unless EC2 says that it leads elsewhere."""
    elastic = Elastic(interface, ip)
    carrier = elastic.carrier()
    if not interface.is_configured(carrier or ip):
        if carrier:  # left over from a power failure: the address is elsewhere by now
            stop(interface, ip)
        return ocf.NOT_RUNNING

    # Unlike `classify`, this tells the kinds apart without a call of EC2's API.
    try:
        if carrier:
            leads_here = elastic.leads_here()
        elif ip_address(ip) in ip_network(interface.subnet):
            leads_here = Secondary(interface, ip).leads_here()
        else:
            leads_here = Routed(interface, ip).leads_here()
    except (OSError, ApiError) as error:
        print(error, file=sys.stderr)
        return ocf.SUCCESS
    return ocf.SUCCESS if leads_here else ocf.NOT_RUNNING


def availability(interface: Interface, ip: str) -> str:
    """`free`, `nat` (free, and Linux never has it), `away` (another subnet), `used WHO` or `no REASON`."""
    try:
        with _explain_errors(interface):
            address = classify(interface, ip)
            holder = address.holder()
            address.check_permissions()
    except ocf.Failed as error:
        return "away" if error.code == ocf.ERR_INSTALLED else f"no {error}"

    if holder:
        return f"used {holder}"
    return "nat" if isinstance(address, Elastic) else "free"


@contextmanager
def _explain_errors(interface: Interface) -> Iterator[None]:
    """Raise Failed, with the next step, for errors of EC2."""
    try:
        yield
    except ApiError as error:
        if error.is_forbidden:
            raise ocf.Failed(_missing_permission(interface, error), ocf.ERR_PERM) from error
        raise ocf.Failed(str(error)) from error
    except OSError as error:
        raise ocf.Failed(f"the metadata service of the instance did not respond ({error})") from error


def _missing_permission(interface: Interface, error: ApiError) -> str:
    cluster = corosync.cluster_name()
    step = f"fab ec2.profile-create {cluster}"
    if isinstance(error, NoProfile):
        use = f"fab up {cluster} --provider=ec2 --instance-profile={cluster}-nodes"
        return f"this node has no instance profile. To create one: {step}; to use it: {use}"

    role = interface.client.metadata.role()
    if role != f"{cluster}-nodes":
        step = f"give its role the policy that 'fab ec2.policy --nodes={cluster}' prints"
    return f"the nodes' instance profile {role} does not allow ec2:{error.action}. To allow it: {step}"


def _configured_ip() -> str:
    ip = ocf.parameter("ip")
    try:
        ip_address(ip)
    except ValueError:
        reason = f"the parameter 'ip' must be an IPv4 address, got {ip!r}"
        raise ocf.Failed(reason, ocf.ERR_CONFIGURED) from None
    return ip


OPERATIONS = {"start": start, "stop": stop, "monitor": monitor, "validate-all": validate}


def main(arguments: list[str]) -> int:
    action = arguments[0] if arguments else ""
    if action == "meta-data":
        print(META_DATA)
        return ocf.SUCCESS

    timeout = ocf.timeout(20)
    seconds = min(timeout / 2, SHORT_WAIT) if action in ("stop", "monitor") else timeout * 0.8
    interface = Interface(ocf.parameter("endpoint"), seconds)
    if action == "look":
        for ip in arguments[1:]:
            print(ip, *availability(interface, ip).split())
        return ocf.SUCCESS

    if action not in OPERATIONS:
        return ocf.ERR_UNIMPLEMENTED
    try:
        return OPERATIONS[action](interface, _configured_ip())
    except ocf.Failed as error:
        ocf.print_exit_reason(str(error))
        return error.code

"""What the provider and the machines say about DNS."""

from collections.abc import Sequence

from ...core.dns import addresses as own
from ...core.dns import files
from ...core.errors import UsageError
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...effects import host
from ...effects.ssh.config import destination
from ...effects.ssh.fan_out import at_once
from ...node.shared import dns_cib as cib
from ...node.shared.dns_providers.domain import Domain
from ...node.shared.dns_providers.provider import Account
from ...node.shared.dns_providers.zones import AT_ONCE, Zones
from ..calls import Program
from ..facts import dns
from ..releases import secrets
from ..session import Session

ADMIN = Program("dns.admin")


def token(session: Session) -> str:
    """Raises UsageError if this home lacks it."""
    spec = session.spec
    stored = secrets.value(session, spec.dns.token)
    if not stored:
        raise UsageError(
            f"the token for DNS is unknown. To set it: fab secrets.set {spec.name} {spec.dns.token}"
        )
    return stored


def zones(spec: ClusterSpec, token_value: str) -> Zones:
    """Raises DnsError."""
    return Zones(Account(**files.account(spec, token_value)))


def domains(account: Zones, names: Sequence[str]) -> list[Domain]:
    """This computer asks the provider, since the plan may come before any node.  Raises DnsError."""
    return at_once(names, account.domain, max_workers=AT_ONCE)


def ssh_addresses(session: Session, ssh_host: str) -> list[str]:
    """The addresses of the name at which SSH reaches one of the user's hosts."""
    return host.only_addresses(destination(ssh_host, options=session.remote.access.options).host)


def hosts(session: Session) -> tuple[cib.Host, ...]:
    """The user's hosts, also those that are down."""
    if session.spec.provider != "adhoc":
        return ()
    known = dns.cluster(session).parameters.hosts
    floating = session.spec.addresses
    nodes = [node for node in session.members() if node.address]
    running = [node for node in nodes if node.running]
    configured = {}
    for name, found in session.answers(running, own.CONFIGURED).items():
        configured[name] = [address for address in found if address not in floating]

    def located(node: Node) -> cib.Host:
        return own.host(node, ssh_addresses(session, node.ssh_host), configured.get(node.name), known)

    return tuple(at_once(nodes, located))


def addresses(session: Session) -> list[str]:
    """The addresses for visitors of all nodes."""
    if session.spec.provider == "adhoc":
        return [address for entry in hosts(session) for address in entry.for_visitors]
    return [node.public_address or node.address for node in session.members() if node.running]

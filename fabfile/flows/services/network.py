"""The phase of addresses: they follow a local cluster into the network that its new machines got."""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from functools import partial

from ...core.pacemaker import edit
from ...core.pacemaker.addresses import resource_id
from ...core.preview import Step
from ...core.spec.cluster import ClusterSpec
from ...core.spec.database import Database
from ...core.spec.service import Service
from ...effects.providers import is_local
from ..facts import pacemaker
from ..phase import Operation, Phase, needs_no_puppet
from ..session import Session


@dataclass(frozen=True)
class Facts:
    """The network of a local cluster; empty for other providers, whose networks never change.

    network    the first three numbers of the nodes' addresses
    resources  the ids of Pacemaker's resources: an address that is in use stays, in any network
    """

    network: str = ""
    resources: Collection[str] = ()


def gather(session: Session) -> Facts:
    if not (is_local(session.provider) and session.spec.addresses):
        return Facts()
    nodes = session.running()
    cib = edit.parse(pacemaker.cib(session, nodes))
    resources = {primitive.get("id", "") for primitive in cib.iter("primitive")}
    return Facts(nodes[0].address.rpartition(".")[0], resources)


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    owners: list[Service | Database] = [*spec.databases, *spec.services]
    steps = []
    for owner in owners:
        address = _in_network(owner.address, facts)
        if address != owner.address:
            steps.append(Step(owner.id, f"change its address to {address}"))
    if (address := _in_network(spec.proxy_ip, facts)) != spec.proxy_ip:
        steps.append(Step(spec.name, f"change the proxy's address to {address}"))
    save = partial(_save_addresses, facts=facts)
    return [Operation(steps, save, rehearse=save)]


def _save_addresses(session: Session, facts: Facts) -> None:
    def move[Owner: (Service, Database)](owners: Sequence[Owner]) -> tuple[Owner, ...]:
        return tuple(replace(owner, address=_in_network(owner.address, facts)) for owner in owners)

    spec = session.spec
    spec = replace(spec, services=move(spec.services), databases=move(spec.databases))
    session.save_spec(replace(spec, proxy_ip=_in_network(spec.proxy_ip, facts)))


def _in_network(address: str, facts: Facts) -> str:
    """The IPv4 address with the same last number in the present network."""
    if not facts.network or "." not in address or resource_id(address) in facts.resources:
        return address
    return f"{facts.network}.{address.rpartition('.')[2]}"


PHASE = Phase(questions=pacemaker.questions, gather=gather, plan=plan, precedes_puppet=needs_no_puppet)

"""Routes to services, and the phase of the proxy: every node has it, with certificates and address."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from ...core.errors import UsageError
from ...core.look import Question
from ...core.pacemaker.addresses import resource_id
from ...core.preview import Step
from ...core.proxy import acme as acme_scripts
from ...core.proxy import address, bundle, state
from ...core.proxy.acme import Client
from ...core.puppet.master import published_checksum
from ...core.releases import history
from ...core.spec import streams
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import MASTER_NAME, Node
from ...core.spec.proxy import acme_directory
from ...core.spec.routes import Route, names_of, routes_of
from ...core.spec.service import Service, ip_of
from ...core.spec.service_checks import AUTO
from ...effects.providers import is_ec2
from ...node.shared.proxy import State
from ..facts import pacemaker
from ..pacemaker import addresses, configuration
from ..phase import Operation, Phase
from ..puppet import host
from ..releases import depot
from ..session import Session
from . import acme, certificates, delivery


def require_ports(session: Session, routes: Sequence[Route], coming: Sequence[Service] = ()) -> None:
    """Raise UsageError for ports that the proxy cannot have.  The machines need not exist yet."""
    if not session.unused:
        delivery.require_ports(session, routes, coming)
    spec = delivery.with_services(session, coming)
    if _has_clients(spec, routes) and is_ec2(session.provider):
        session.provider.require_web_ports(bundle.public_ports(spec, routes))


def _has_clients(spec: ClusterSpec, routes: Sequence[Route]) -> bool:
    return bool(routes or streams.of(spec.services))


def require_possible(session: Session, routes: Sequence[Route], coming: Sequence[Service] = ()) -> None:
    """Raise UsageError with what keeps the proxy from serving those routes."""
    saved_names = names_of(routes_of(session.spec.services))
    added = [route for route in routes if route.name not in saved_names]
    problems = bundle.wildcard_problems(session.spec, added)
    problems += bundle.open_port_problems(session.spec, coming)
    if problems:
        raise UsageError(problems)

    require_ports(session, routes, coming)
    wanted = address.wanted(session.spec, routes)
    nodes = [node for node in session.members() if node.running]
    if nodes and wanted not in ("", AUTO, session.spec.proxy_ip):
        refusals = addresses.problems(session, nodes, [Service("proxy", "", address=wanted)])
        if refusals:
            raise UsageError([replace(problem, field="proxy_address") for problem in refusals])


def route(session: Session, routes: Sequence[Route], coming: Sequence[Service] = ()) -> None:
    """Let the proxy serve exactly those routes.  May be interrupted and repeated.

    `coming`: the services that are not saved yet.
    """
    spec = delivery.with_services(session, coming)
    if _has_clients(spec, routes) and is_ec2(session.provider):
        session.provider.open_web_ports(bundle.public_ports(spec, routes))
    delivery.deliver(session, routes, coming)
    reserved = {ip_of(service.address) for service in coming if service.address}
    _place_address(session, routes, reserved)
    if ordered := acme.configure(session, names_of(routes)):
        delivery.synchronize(session, depot.put(session, ordered))


def _place_address(session: Session, routes: Sequence[Route], reserved: Collection[str]) -> None:
    wanted = address.wanted(session.spec, routes)
    if wanted == AUTO:
        wanted = session.provider.unused_address(session.members(), {*session.spec.addresses, *reserved})
    former = session.spec.proxy_ip
    if wanted != former:
        session.save_spec(replace(session.spec, proxy_ip=wanted))

    resource = resource_id(wanted) if wanted else ""
    if address.configured(pacemaker.cib(session, session.running())) != resource:
        put = partial(address.put, address=wanted, agent=addresses.agent(session))
        with session.report.step(f"give the proxy the address {wanted}" if wanted else "remove its address"):
            configuration.change(session, put, running=[resource] if resource else ())
    addresses.release(session, [Service("proxy", "", address=former)])


def warn_of_certificates(session: Session) -> None:
    """Say why names lack the certificates that the user has asked for."""
    spec = session.spec
    names = names_of(routes_of(spec.services))
    for secret in certificates.unused(session, names):
        session.report.warn(
            f"the certificate in the secret {secret} does not match the domain of any service"
        )
    if spec.acme and names:
        reasons = dict(acme.client(session, session.running()).problems)
        for name in certificates.uncovered(session, names):
            if not acme_scripts.can_order(spec, name):
                reasons[name] = (
                    "none of your certificates covers this wildcard, and the cluster cannot order it without"
                    " changing its DNS records"
                )
        for sentence in acme.problems(reasons):
            session.report.warn(sentence)


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The proxy of a cluster.

    bundle         the checksum of the wanted bundle; `published`: that of the master's, empty if it has none
    client         the ACME client; `wanted_client`: the checksum that it is to have, empty for none
    address        the id of the proxy's address resource; empty if it has none
    closed         the rules that the security group lacks
    is_borrowed    whether a deployment that stands aside needs it
    """

    nodes: Mapping[str, State] = field(default_factory=dict)
    bundle: str = ""
    published: str = ""
    client: Client = field(default_factory=Client)
    wanted_client: str = ""
    address: str = ""
    closed: Sequence[str] = ()
    is_borrowed: bool = False


def questions(session: Session, node: Node) -> list[Question[Any]]:
    if node.role == "node":
        return [state.STATE, acme_scripts.CLIENT, *pacemaker.questions(session, node)]
    return [published_checksum(session.spec, bundle.FILE)]


def gather(session: Session) -> Facts:
    spec = session.spec
    routes = routes_of(spec.services)
    nodes = session.answers(session.running(), state.STATE)
    has_remains = spec.proxy_ip or any(node.installed for node in nodes.values())
    if not (bundle.is_needed(spec, routes) or has_remains):
        return Facts()
    closed = []
    if _has_clients(spec, routes) and is_ec2(session.provider):
        closed = [str(rule) for rule in session.provider.closed_web_ports(bundle.public_ports(spec, routes))]
    wanted = delivery.checksum(delivery.render(session, routes))
    return Facts(
        nodes=nodes,
        bundle=wanted,
        published=wanted
        if host.is_down(session)
        else host.ask(session, published_checksum(spec, bundle.FILE)),
        client=acme.client(session, session.running()),
        wanted_client=acme.wanted_checksum(session, names_of(routes)),
        address=address.configured(pacemaker.cib(session, session.running())),
        closed=closed,
        is_borrowed=bool(streams.of(history.being_deployed(spec, session.turn.others))),
    )


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    routes = routes_of(spec.services)
    master = spec.puppet_master or MASTER_NAME
    steps = [Step(spec.name, f"let its security group allow {rule}") for rule in facts.closed]
    if facts.published != facts.bundle:
        steps.append(Step(master, "get the proxy's routes and certificates"))
    is_needed = bundle.is_needed(spec, routes) or facts.is_borrowed
    for name, node in facts.nodes.items():
        if action := _node_action(node, facts.bundle if is_needed else ""):
            steps.append(Step(name, action))

    wanted = address.wanted(spec, routes)
    if wanted != spec.proxy_ip or facts.address != (resource_id(wanted) if wanted else ""):
        action = f"give the proxy the address: {wanted}" if wanted else "remove the proxy's address"
        steps.append(Step(spec.name, action))
    if facts.wanted_client not in ("", facts.client.checksum):
        steps.append(Step(spec.name, f"order and renew certificates: {acme_directory(spec.acme)}"))
    elif facts.client.installed and not facts.wanted_client:
        steps.append(Step(spec.name, "no longer renew certificates"))
    check = partial(require_possible, routes=routes)
    return [Operation(steps, partial(_repair, routes=routes), rehearse=check)]


def _node_action(node: State, wanted_bundle: str) -> str:
    if not wanted_bundle:
        return "remove the proxy" if node.installed else ""
    if not node.installed:
        return "install the proxy"
    if not node.responds:
        return "start the proxy"
    return "reload the proxy" if node.bundle != wanted_bundle else ""


def _repair(session: Session, routes: Sequence[Route]) -> None:
    require_possible(session, routes)
    route(session, routes)
    warn_of_certificates(session)


PHASE = Phase(questions=questions, gather=gather, plan=plan)

"""Addresses that follow services: one is chosen where none is named, and none is taken from anybody."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from ...core.errors import ClusterError, Problem, named
from ...core.look import Question
from ...core.pacemaker.addresses import RESETTING, Agent, binds, resource_id
from ...core.report import listed
from ...core.spec.database import NO_ADDRESS, Database
from ...core.spec.node import Node
from ...core.spec.service import Service, ip_of
from ...core.spec.service_checks import AUTO
from ...core.templates import script
from ...effects.providers import is_ec2
from ..facts import pacemaker
from ..session import Session

# What an address can follow.


def chosen[T: (Service, Database)](session: Session, services: Sequence[T]) -> list[T]:
    """Services with an address for `auto`: their present or an unused one.  Raises UsageError if unknown."""
    known = {owner.id: owner.address for owner in session.spec.services}
    taken = session.spec.addresses | {ip_of(owner.address) for owner in services}
    resolved = []
    for service in services:
        if service.address == AUTO:
            address = known.get(service.id) or session.provider.unused_address(session.members(), taken)
            service = replace(service, address=address)
            taken.add(address)
        resolved.append(service)
    return resolved


def agent(session: Session) -> Agent:
    """The resource agent that moves the addresses of a cluster."""
    return session.provider.address_agent if is_ec2(session.provider) else RESETTING


def release(session: Session, before: Sequence[Service | Database]) -> None:
    """Release the addresses that only earlier ones had, where the provider keeps something of them."""
    previous = {ip_of(owner.address) for owner in before if owner.address not in ("", NO_ADDRESS)}
    if is_ec2(session.provider):
        session.provider.release_addresses(previous - session.spec.addresses, session.report)


def question(session: Session, services: Sequence[Service | Database]) -> Question[Mapping[str, str]]:
    """How a node sees the addresses of those services: templates/services/addresses.sh."""
    ips = sorted({ip_of(service.address) for service in services if service.address})
    address_agent = agent(session)
    values = {"cluster": session.spec.name, **address_agent.parameters} if address_agent.parameters else {}
    look = script(address_agent.look, ips=ips, **values)
    return Question(look, lambda result: dict(line.split(" ", 1) for line in result.out.splitlines()))


def problems(
    session: Session, nodes: Sequence[Node], services: Sequence[Service | Database]
) -> list[Problem]:
    """Why services cannot have their addresses; warns of nodes that lack the network of one.

    An address that the cluster has already is shared by its services.
    """
    status = pacemaker.look(session, nodes).found
    present = {resource.id for resource in status.resources} if status else set()
    new = [service for service in services if service.address and resource_id(service.address) not in present]
    if not new:
        return []
    answers = session.ask(nodes, question(session, services))

    refusals = []
    for service in new:
        ip = ip_of(service.address)
        views = {name: answer[ip] for name, answer in answers.items() if not isinstance(answer, ClusterError)}
        if obstacle := _obstacle(service, nodes, views):
            refusals.append(Problem(service.id, "address", f"{named('address')} {ip} {obstacle}"))
        else:
            _warn_of_nodes(session, service, views)
    return refusals


def _with_verdict(views: Mapping[str, str], verdict: str) -> dict[str, str]:
    """The nodes whose view of an address starts with that word, each with the rest of its view."""
    details = {}
    for name, view in views.items():
        word, _, detail = view.partition(" ")
        if word == verdict:
            details[name] = detail
    return details


def _obstacle(service: Service | Database, nodes: Sequence[Node], views: Mapping[str, str]) -> str:
    """Why no node can take a service's address, as a predicate of the address; empty if a node can."""
    if owners := list(_with_verdict(views, "here")):
        return f"is an address of {owners[0]}. Choose an unused one"
    if users := list(_with_verdict(views, "used").values()):
        return f"is in use by {users[0]}. Choose an unused one"

    away = _with_verdict(views, "away")
    if len(away) == len(views):
        neighbours = listed([f"{node.address} ({node.name})" for node in nodes])
        instead = (
            f"set it to {NO_ADDRESS}" if isinstance(service, Database) else f"use {named('domains')} instead"
        )
        return (
            f"is in no network of the nodes. Choose an unused address beside {neighbours}; if they share no"
            f" network, as rented hosts, {instead}"
        )

    reasons = list(_with_verdict(views, "no").values())
    if len(away) + len(reasons) == len(views):
        subject, _, predicate = reasons[0].partition(" ")
        return predicate if subject == ip_of(service.address) else f"cannot move: {reasons[0]}"

    if "nat" in views.values() and isinstance(service, Service) and binds(service):
        return (
            "is a public address, which EC2 translates to private ones, so the service cannot bind to"
            " it. Let it listen on all addresses (0.0.0.0), and leave ADDRESS out of its options"
        )
    return ""


def _warn_of_nodes(session: Session, service: Service | Database, views: Mapping[str, str]) -> None:
    """Warn of the nodes that cannot take a service's address."""
    ip = ip_of(service.address)
    for name, reason in _with_verdict(views, "no").items():
        session.report.warn(f"{service.id} cannot run on {name}, where {ip} cannot move: {reason}")
    if away := list(_with_verdict(views, "away")):
        verb = "has" if len(away) == 1 else "have"
        session.report.warn(
            f"{listed(away)} {verb} no interface in the network of {ip}, so {service.id} cannot run there"
        )

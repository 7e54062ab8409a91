"""Addresses that follow services: one is chosen where none is named, and none is taken from anybody."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TypeVar

from ...core.errors import ClusterError, Problem, named
from ...core.look import Question
from ...core.pacemaker.addresses import IPADDR2, Agent, binds, resource_id
from ...core.report import listed
from ...core.spec.database import Database
from ...core.spec.node import Node
from ...core.spec.service import Service, ip_of
from ...core.spec.service_checks import AUTO
from ...core.templates import script
from ...effects.providers import is_ec2
from ..facts import pacemaker
from ..session import Session

# What an address can follow.
T = TypeVar("T", Service, Database)


def chosen(session: Session, services: Sequence[T]) -> list[T]:
    """Services with an address for `auto`: their present or an unused one.  Raises UsageError if unknown."""
    known = {each.id: each.address for each in session.spec.services}
    taken = session.spec.addresses | {ip_of(each.address) for each in services}
    found = []
    for service in services:
        if service.address == AUTO:
            address = known.get(service.id) or session.provider.unused_address(session.members(), taken)
            service = replace(service, address=address)
            taken.add(address)
        found.append(service)
    return found


def agent(session: Session) -> Agent:
    """The resource agent that moves the addresses of a cluster."""
    return session.provider.address_agent if is_ec2(session.provider) else IPADDR2


def release(session: Session, before: Sequence[Service | Database]) -> None:
    """Release the addresses that only earlier ones had, where the provider keeps something of them."""
    had = {ip_of(each.address) for each in before if each.address}
    if is_ec2(session.provider):
        session.provider.release_addresses(had - session.spec.addresses, session.report)


def question(session: Session, services: Sequence[Service | Database]) -> Question[Mapping[str, str]]:
    """How a node sees the addresses of those services: templates/services/addresses.sh."""
    ips, known = sorted({ip_of(service.address) for service in services if service.address}), agent(session)
    values = {"cluster": session.spec.name, **known.parameters} if known.parameters else {}
    look = script(known.look, ips=ips, **values)
    return Question(look, lambda done: dict(line.split(" ", 1) for line in done.out.splitlines()))


def problems(
    session: Session, nodes: Sequence[Node], services: Sequence[Service | Database]
) -> list[Problem]:
    """Why services cannot have their addresses; warns of nodes that lack the network of one.

    An address that the cluster has already is shared by its services.
    """
    status = pacemaker.look(session, nodes).found
    present = {each.id for each in status.resources} if status else set()
    new = [each for each in services if each.address and resource_id(each.address) not in present]
    if not new:
        return []
    answers = session.ask(nodes, question(session, services))
    seen = {name: each for name, each in answers.items() if not isinstance(each, ClusterError)}
    found = []
    for service in new:
        ip = ip_of(service.address)
        views = {name: each[ip] for name, each in seen.items()}
        own = [name for name, view in views.items() if view == "here"]
        others = [view.removeprefix("used ") for view in views.values() if view.startswith("used ")]
        away = [name for name, view in views.items() if view == "away"]
        unable = {name: view[3:] for name, view in views.items() if view.startswith("no ")}
        text = ""
        if own or others:
            who = f"an address of {own[0]}" if own else f"in use by {others[0]}"
            text = f"is {who}. Choose an unused one"
        elif len(away) == len(views):
            there = listed([f"{node.address} ({node.name})" for node in nodes])
            text = f"is in no network of the nodes. Choose an unused address beside {there}"
        elif len(away) + len(unable) == len(views):
            why = next(iter(unable.values()))
            text = why.removeprefix(f"{ip} ") if why.startswith(f"{ip} ") else f"cannot move: {why}"
        elif "nat" in views.values() and isinstance(service, Service) and binds(service):
            text = (
                "is a public address, which EC2 translates to private ones, so the service cannot bind to"
                " it. Let it listen on all addresses (0.0.0.0), and leave ADDRESS out of its options"
            )
        if text:
            found.append(Problem(service.id, "address", f"{named('address')} {ip} {text}"))
            continue
        for name, why in unable.items():
            session.report.warn(f"{service.id} cannot run on {name}, where {ip} cannot move: {why}")
        if away:
            session.report.warn(
                f"{listed(away)} {'have' if away[1:] else 'has'} no interface in the network of {ip}, so"
                f" {service.id} cannot run there"
            )
    return found

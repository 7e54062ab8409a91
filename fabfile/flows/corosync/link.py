"""A second link between the members, over another network, so that one network fault costs no membership."""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from ...core.corosync import config
from ...core.errors import Problem, UsageError, named
from ...core.preview import Step
from ...core.spec.link import OFF, OWN, address_in, described, format_problems
from ...core.spec.node import Node
from ...effects import changes
from ...effects.providers import is_local
from ..session import Session
from . import distribute

if TYPE_CHECKING:
    from ...effects.providers.local.provider import LocalProvider

# Prints all addresses of a node, but loopback and link-local ones (hostname(1)).
_ADDRESSES = "hostname --all-ip-addresses"


def choose(session: Session, wanted: str) -> Session:
    """Set the networks of the second link in the specification: networks, `own` or `off`; `up` applies it.

    Empty: no change.  Returns the session with the new specification.  Raises UsageError with every problem,
    including each running node that has no address in these networks.
    """
    spec, chosen = session.spec, "" if wanted == OFF else wanted
    if not wanted or chosen == spec.link:
        return session
    if chosen and spec.link:
        text = (
            f"{spec.name!r} has a second link {described(spec.link)}. Remove it first: fab up {spec.name}"
            f" {named('link')}={OFF}"
        )
        raise UsageError(Problem("", "link", text))
    problems = format_problems(chosen, "link") if chosen else []
    if chosen == OWN and not problems:
        _host(session)
    elif chosen and not problems and not session.unused:
        nodes = [node for node in session.members() if node.running]
        problems = [_missing(node, chosen) for node, address in _ask(session, nodes, chosen) if not address]
    if problems:
        raise UsageError(problems)
    deed = f"add a second link {described(chosen)}" if chosen else "remove the second link"
    changes.announce(Step(spec.name, deed))
    return session.save_spec(replace(spec, link=chosen))


def reconcile_link(session: Session, known: Mapping[str, Mapping[str, str]]) -> list[str]:
    """Configure the second link of the specification on all members.  Returns the changes.

    `known`: the members' addresses, see facts/corosync.py.  A running corosync takes the links by one reload.
    If a node has no address in the link's networks, that is a warning, and no member gets a second link.
    """
    if place := session.spec.link:
        if place == OWN:
            place = _host(session).second_network(wanted=True)
        # Remember the addresses of nodes that are not known yet.
        new = [node for node in session.members() if node.running and not node.link]
        found = _ask(session, new, place)
        for node, address in found:
            if not address:
                warning = f"{_missing(node, place).spelled()}. Until then no member has a second link"
                session.report.warn(warning)
        if links := {node.id: address for node, address in found if address}:
            session.store.update_state(links={**session.store.state().links, **links})
    elif session.store.state().links:
        session.store.update_state(links={})
        if is_local(session.provider):
            session.provider.second_network(wanted=False)
    text = session.store.text(distribute.CONF)
    members = [node for node in session.members() if node.running]
    if text is None or not all(known.get(node.name) for node in members):
        return []  # it is part of the file that joining nodes need anyway
    before = {member.name: member.link for member in config.members(text)}
    after = {member.name: member.link for member in config.members(distribute.render_conf(session))}
    if before == after or before.keys() != after.keys():
        return []
    distribute.take_members(session, members, device=session.store.state().quorum_device)
    return ["configured a second link" if any(after.values()) else "removed the second link"]


def _host(session: Session) -> "LocalProvider":
    """The provider's connector to a second network.  Raises UsageError if the provider has none."""
    if is_local(session.provider):
        return session.provider
    raise UsageError(
        f"{session.spec.name!r} cannot create a second network: give a second network that its nodes already"
        " share, for example --link=10.1.0.0/24"
    )


def _ask(session: Session, nodes: Sequence[Node], place: str) -> list[tuple[Node, str]]:
    """The address of each node in those networks; empty if it has none beside that of the first link."""

    def ask(node: Node) -> str:
        present = session.remote.run(node, _ADDRESSES).out.split()
        return address_in(place, [each for each in present if each != node.address])

    found = session.remote.fan_out(nodes, "look up addresses in the second network", ask)
    return [(node, found[node.name]) for node in nodes]


def _missing(node: Node, place: str) -> Problem:
    text = f"it has no address in {place}: assign one there, or choose another {named('link')}"
    return Problem(node.name, "link", text)

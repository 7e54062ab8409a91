"""A second link between the members, over another network, so that one network fault costs no membership."""

from collections.abc import Mapping, Sequence

from ...core.corosync import config
from ...core.corosync.status import link_views
from ...core.errors import Problem, UsageError, named
from ...core.spec.link import OFF, OWN, address_in, described, format_problems
from ...core.spec.node import Node
from ...effects.providers import is_local
from ...effects.waiting import wait_until
from ..facts.corosync import STATUS
from ..session import Session
from . import distribute

# Prints all addresses of a node, but loopback and link-local ones (hostname(1)).
_ADDRESSES = "hostname --all-ip-addresses"
# Seconds.  knet uses a link after two answered pings: knet_pong_count in corosync.conf(5).
_CONNECT_TIMEOUT = 10


def change_problems(session: Session, wanted: str) -> list[Problem]:
    """Why the cluster cannot get that second link: networks, `own`, or empty for none.

    Each running node without an address in these networks is a problem.
    """
    spec = session.spec
    if wanted in ("", spec.link):
        return []
    if spec.link:
        text = (
            f"{spec.name!r} has a second link {described(spec.link)}. Remove it first: fab up {spec.name}"
            f" {named('link')}={OFF}"
        )
        return [Problem("", "link", text)]
    if problems := format_problems(wanted, "link"):
        return problems
    if wanted == OWN:
        return [] if is_local(session.provider) else [_no_own_network(spec.name)]
    if session.unused:
        return []
    nodes = [node for node in session.members() if node.running]
    return [
        _missing(node, wanted) for node, address in _find_addresses(session, nodes, wanted) if not address
    ]


def reconcile_link(session: Session, known: Mapping[str, Mapping[str, str]]) -> list[str]:
    """Configure the second link of the specification on all members.  Returns the changes.

    `known`: the members' addresses, see facts/corosync.py.  A running corosync takes the links by one reload.
    If a node has no address in the link's networks, that is a warning, and no member gets a second link.
    """
    if session.spec.link:
        _learn_addresses(session)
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


def wait_until_connected(session: Session) -> None:
    """Give new links the time to connect.  The status names those that do not."""
    if not session.spec.link:
        return
    nodes = [node for node in session.members() if node.running]
    names = {node.node_id: node.name for node in nodes}

    def connected() -> bool:
        views = link_views(session.poll(nodes, STATUS), names)
        return not any(view.apart for view in views)

    wait_until(connected, timeout=_CONNECT_TIMEOUT)


def _no_own_network(cluster: str) -> Problem:
    text = (
        f"{cluster!r} cannot create a second network: give a second network that its nodes already"
        " share, for example --link=10.1.0.0/24"
    )
    return Problem("", "link", text)


def _learn_addresses(session: Session) -> None:
    """Store the second address of each running node that has none yet; warn of nodes without one."""
    networks = session.spec.link
    if networks == OWN:
        if not is_local(session.provider):
            raise UsageError(_no_own_network(session.spec.name))
        networks = session.provider.second_network(wanted=True)

    new = [node for node in session.members() if node.running and not node.link]
    links = {}
    for node, address in _find_addresses(session, new, networks):
        if address:
            links[node.id] = address
        else:
            problem = _missing(node, networks).spelled()
            session.report.warn(f"{problem}. Until then no member has a second link")
    if links:
        session.store.update_state(links={**session.store.state().links, **links})


def _find_addresses(session: Session, nodes: Sequence[Node], networks: str) -> list[tuple[Node, str]]:
    """The address of each node in those networks; empty if it has none beside that of the first link."""

    def ask(node: Node) -> str:
        present = session.remote.run(node, _ADDRESSES).out.split()
        return address_in(networks, [address for address in present if address != node.address])

    addresses = session.remote.fan_out(nodes, "look up addresses in the second network", ask)
    return [(node, addresses[node.name]) for node in nodes]


def _missing(node: Node, networks: str) -> Problem:
    text = f"it has no address in {networks}: assign one there, or choose another {named('link')}"
    return Problem(node.name, "link", text)

"""corosync.conf: generated from the existing nodes, and installed on all of them as one transaction."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial

from ...core.corosync import config
from ...core.errors import ClusterError, NodeFailures, UsageError
from ...core.preview import Step
from ...core.spec.node import Node
from ...effects import changes, keys
from ..facts import corosync
from ..facts.corosync import in_force
from ..nodes import commands, credentials
from ..puppet import agents, host
from ..puppet import master as puppet_master
from ..session import Session
from . import form, key, transaction
from .transaction import CONF as CONF


@dataclass(frozen=True, kw_only=True)
class Distribution:
    """The result of a distribution: the active version, its nodes, the differences from the one before.

    absent  why each node that should run does not, by name: it lacks that version
    """

    version: int
    nodes: list[str]
    differences: list[str]
    absent: Mapping[str, ClusterError] = field(default_factory=dict)


@dataclass(frozen=True, kw_only=True)
class MemberView:
    """One node's view of the membership, as `corosync.status` shows it."""

    name: str
    version: int | None
    quorate: bool
    members: list[int]
    problem: str


def render_conf(session: Session) -> str:
    """The corosync.conf of the present nodes.

    Its version number rises only if something else in it changes.  Raises ClusterError if no node exists.
    """
    nodes = [node for node in session.members() if node.state != "broken"]
    if not nodes:
        raise ClusterError(
            f"{session.spec.name!r} has no nodes yet, so their addresses are unknown. Boot them: fab"
            f" cluster.nodes.boot {session.spec.name}"
        )
    state = session.store.state()
    render = partial(config.render, session.spec, nodes, device=state.quorum_device)
    text = render(config_version=state.config_version)
    if text == session.store.text(CONF):
        return text
    return render(config_version=state.config_version + 1)


def save(session: Session) -> str:
    """Store the corosync.conf of the present nodes.  Returns its text."""
    text = render_conf(session)
    before = session.store.text(CONF)
    if text != before:
        differing = config.differences(before, text) if before else []
        changes.announce(Step(CONF, f"save version {config.config_version(text)}", tuple(differing)))
    # The number is stored first: after a crash in between a number is skipped, but never used for two
    # different texts.
    session.store.update_state(config_version=config.config_version(text))
    session.store.save_text(CONF, text)
    return text


def distribute(session: Session) -> Distribution:
    """Install corosync.conf on the Puppet master and every node, reload, verify, restart the Puppet agents.

    All running nodes take the new file, or none does: after a failure the old file is restored everywhere.
    Other nodes get it from the master when they return.  Raises NodeFailures.
    """
    host.require(session)
    chosen = commands.choose(session)
    nodes = chosen.nodes
    addresses = corosync.addresses(session, nodes)
    changes.begin(
        lambda: transaction.steps(session, nodes, render_conf(session), in_force(session, nodes)),
        *(Step(node.name, agents.PLANNED) for node in nodes),
    )
    return _install(session, chosen, addresses)


def _install(
    session: Session, chosen: commands.Chosen, addresses: Mapping[str, Mapping[str, str]]
) -> Distribution:
    nodes = chosen.nodes
    key.resume(session)
    make_way(session, addresses)  # which raises the file's version number
    text = save(session)
    old = in_force(session, nodes, repaired=True)
    differences = ["a first corosync.conf"]
    if old:
        differences = config.differences(old, text)
        if refused := config.refused(old, text):
            raise UsageError(
                [f"a running corosync cannot change the address of a member: {change}" for change in refused]
            )
        if restart := config.needs_restart(old, text):
            session.report.warn(
                f"takes effect only when corosync restarts: {', '.join(restart)}. To restart the nodes one by"
                f" one: fab cluster.roll {session.spec.name} --restart"
            )

    transaction.run(session, nodes, text, old)
    agents.run(session, nodes)
    return Distribution(
        version=config.config_version(text),
        nodes=[node.name for node in nodes],
        differences=differences,
        absent=chosen.absent,
    )


def rotate_key(session: Session, then: Sequence[Step] = ()) -> Distribution | None:
    """Give every running member a new key by one reload, create a new token, then distribute corosync.conf.

    Nodes that are off get the key from the Puppet master before their corosync starts, and the token from the
    next `up`.  Returns the result of distribute(), or None if no machine exists: new machines get both.  Run
    again, it completes an interrupted change.  Raises the same errors as distribute().

    `then`: the later steps of the command.
    """
    if not session.members():
        changes.announce(Step(session.spec.name, f"generate a new key of {config.KEY_BYTES} bytes"))
        session.store.save_secret(transaction.KEY, keys.authkey())
        credentials.renew_token(session)
        return None
    credentials.require_authkey(session)
    host.require(session)
    nodes = session.running()
    changes.begin(
        lambda: transaction.steps(session, nodes, render_conf(session), rekeyed=True),
        *credentials.renewal(session),
        *then,
    )
    return replace_key(session)


def replace_key(session: Session) -> Distribution:
    """The work of rotate_key() on a running cluster."""
    if not key.resume(session):
        key.rekey(session, keys.authkey())
    credentials.renew_token(session)
    puppet_master.configure(session)

    # The agents' runs install the token.
    chosen = commands.choose(session)
    distribution = _install(session, chosen, corosync.addresses(session, chosen.nodes))
    rotated = ("~ the members' key", "~ the token for new nodes' certificates")
    return replace(distribution, differences=[*rotated, *distribution.differences])


def make_way(session: Session, known: Mapping[str, Mapping[str, str]]) -> list[str]:
    """Remove members whose address has changed from corosync.conf, so that they can join again.

    Returns their names.  `known`: the members' addresses, see facts/corosync.py.  A running corosync cannot
    change the address of a node id: the member must leave in one change of the file and return in the next
    (check_things_have_not_changed() in its exec/totemconfig.c).
    """
    nodes = session.members()
    moved = set()
    for addresses in known.values():
        moved |= {node.name for node in nodes if addresses.get(node.name, node.address) != node.address}
    staying = [node for node in nodes if known.get(node.name) and node.name not in moved]
    if not moved or not staying:
        return []
    if not any(member.quorate for member in corosync.known_statuses(session, staying).values()):
        # Such a node has no quorum and runs no services; at its next start it reads the file with the new
        # addresses.
        form.stop(session, staying)
        return sorted(moved)
    take_members(session, staying, [node for node in nodes if node.name not in moved])
    transaction.run(session, staying, save(session))
    return sorted(moved)


def take_members(
    session: Session, nodes: Sequence[Node], listed: Sequence[Node] | None = None, *, device: str = ""
) -> None:
    """Run corosync on these nodes, and start it where it does not run.

    Its corosync.conf lists all existing nodes.  `device`: the address of their quorum device, which counts
    like a member from then on, so it requires that all nodes run.  `listed`: only these are members until the
    next change of the file, without the quorum device, until `up` finds all nodes online.
    """
    if listed is None:
        session.store.update_state(quorum_device=device)
        old = session.store.text(CONF) or ""
        transaction.run(session, nodes, save(session), old)
        return
    version = session.store.state().config_version + 1
    session.store.update_state(config_version=version, quorum_device="")
    # The master keeps the complete file, which the next change activates.
    transaction.run(session, nodes, config.render(session.spec, listed, config_version=version))


def status(session: Session) -> list[MemberView]:
    """Each node's view of corosync.  Raises NodeFailures, with these, if a node that should run does not."""
    chosen = commands.choose(session)
    views = {}
    for name, member in corosync.member_statuses(session, chosen.nodes).items():
        if isinstance(member, ClusterError):
            views[name] = MemberView(name=name, version=None, quorate=False, members=[], problem=str(member))
            continue
        down = [link for link in member.links if not link.connected]
        problem = ", ".join(f"link {link.number} to node id {link.node_id} is down" for link in down)
        views[name] = MemberView(
            name=name,
            version=member.version,
            quorate=member.quorate,
            members=list(member.members),
            problem=problem if member.active else "corosync does not run",
        )
    if chosen.absent:
        raise NodeFailures("corosync.status", chosen.absent, views)
    return list(views.values())

"""Make running machines members.  A node needs Puppet before it joins, and fencing as soon as it has."""

from collections.abc import Callable, Sequence
from copy import copy

from ...core.errors import ClusterError
from ...core.spec.node import Node
from ...effects.ssh.fan_out import Milestone, at_once
from .. import loop, storage
from ..corosync import distribute, form, key, link, timing
from ..facts import corosync
from ..fencing import setup as fencing
from ..machines import names
from ..proxy import delivery
from ..puppet import provision
from ..releases import phase as releases
from ..session import Session
from . import add


def make_members(session: Session, meanwhile: Callable[[], None]) -> list[str]:
    """Provision all nodes, and form, repair or enlarge their cluster.  Returns the changes.

    `meanwhile`: what new local nodes do while their Puppet server starts and their agents run.
    """
    changed = _make_members(session, meanwhile)
    if changed:
        link.wait_until_connected(session)
    return changed


def _make_members(session: Session, meanwhile: Callable[[], None]) -> list[str]:
    nodes = session.members()
    changed = key.resume(session)

    addresses = corosync.addresses(session, session.running())
    if moved := distribute.make_way(session, addresses):
        changed.append(f"corosync has outdated addresses of {', '.join(moved)}")
    changed += link.reconcile_link(session, addresses)
    changed += timing.reconcile_timing(session, addresses)

    if joining := add.newcomers(nodes, addresses):
        return changed + _enlarge(session, nodes, joining)

    distribute.save(session)
    if provision.all_fresh(session, nodes):
        return changed + _form_while_puppet_starts(session, nodes, meanwhile)
    changed += _prepare(session)
    changed += form.form(session, nodes)
    changed += fencing.reconcile_fencing(session)
    return changed


def _prepare(session: Session) -> list[str]:
    """Give all nodes what services need: Pacemaker starts a copy on a node as soon as that has joined."""
    changed = provision.provision(session) + releases.stage_before_joining(session)
    delivery.deliver_before_joining(session)
    _prepare_storage(session)
    required = [phase for kind in storage.KINDS for phase in kind.required_for_joining()]
    loop.Loop(session, required).take_once()
    return changed


def _prepare_storage(session: Session) -> None:
    """A failure is only a warning here: the later phases of `up` try again, and report it."""
    phases = [phase for kind in storage.KINDS for phase in kind.before_joining(session)]
    if not phases:
        return
    loop.take(session, names.PHASE)
    try:
        loop.Loop(session, phases).take_once()
    except ClusterError as error:
        session.report.warn(str(error))


def _enlarge(session: Session, nodes: Sequence[Node], joining: Sequence[Node]) -> list[str]:
    """Repair the running cluster, then add new nodes to it.

    Puppet serves a corosync.conf without the new nodes until they join, since it reloads every change.
    """
    present = [node for node in nodes if node not in joining]
    changed = _prepare(session)
    changed += form.form(session, present)
    changed += fencing.reconcile_fencing(session, present)  # so that a new node can be fenced at once

    changed += add.admit(session, nodes, joining)
    provision.configure(session)
    changed += fencing.reconcile_fencing(session)
    return changed


def _form_while_puppet_starts(
    session: Session, nodes: Sequence[Node], meanwhile: Callable[[], None]
) -> list[str]:
    """Form a cluster of nodes whose image has Puppet's files: Java takes as long to start as all of this."""
    formation = Milestone()
    # The agents record the catalog that the master has got, whatever is saved meanwhile.
    provisioning = copy(session)

    def provision_members() -> list[str]:
        changed = provision.configure(provisioning)
        # An agent must not meet daemons that are being started.
        if formation.wait():
            changed += provision.apply(provisioning, provisioning.living())
        return changed

    def form_and_run_phases() -> list[str]:
        with formation.reaching():
            changed = form.form(session, nodes)
            changed += fencing.reconcile_fencing(session)
        meanwhile()
        return changed

    provision.place(session, nodes)
    provisioned, formed = at_once([provision_members, form_and_run_phases], lambda job: job())
    return provisioned + formed

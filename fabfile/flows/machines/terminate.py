"""Terminate a cluster's machines, or the machine of one node."""

from collections.abc import Sequence
from dataclasses import replace

from ...core.errors import ClusterError, NodeError, Problem, UsageError, named
from ...core.preview import Step
from ...core.spec.absence import absent, described
from ...core.spec.node import Node
from ...effects import changes
from .. import storage
from ..data import backups as data_backups
from ..data import leftovers
from ..data import removals as data_removals
from ..data import save as data_save
from ..dns import removal as dns_removal
from ..dns import withdrawal
from ..fencing import setup as fencing
from ..nodes import charges
from ..pacemaker import quorum, settling
from ..proxy import acme
from ..puppet import cleanup, programs
from ..replicas.kind import Kind
from ..session import Session


def terminate(
    session: Session, kinds: Sequence[Kind] = storage.KINDS, *, delete_data: bool = False
) -> list[Node]:
    """Terminate every machine of the cluster; the specification and the services' definitions stay.

    The `kinds` save their data first.  Returns the terminated machines, by index, including those that were
    already terminating.
    """
    with charges.report_costs_on_error(session):
        listed = [] if session.unused else session.machines()
        machines = [node for node in listed if node.state != "terminated"]
        keep = bool(machines) and not delete_data
        saving = storage.saving_steps(session, kinds) if keep else []
        given_up = data_save.unsaved(session, session.spec.indexes) if delete_data else []
        deletions = data_save.deletion_steps(session, given_up)
        domains = dns_removal.all_names(session)

        changes.leave(session.spec.name, ())
        changes.begin(*saving, *deletions, *dns_removal.steps(domains), lambda: _steps(session, machines))
        if saving:
            programs.update_if_possible(session)
        if keep:
            storage.save(session, kinds)
        if machines:
            acme.save_before_removal(session)
        data_save.give_up(session, given_up)
        if delete_data:
            for kind in kinds:
                kind.give_up(session)
        data_removals.remember(session)
        leftovers.forget(session, session.spec.indexes)

        dns_removal.delete(session, domains, f"To try again: fab down {session.spec.name}")
        cleanup.forget_nodes(session)
        removed: list[Node] = []
        with session.changing_machines():
            if machines:
                with session.report.step("terminate the machines"):
                    if session.spec.provider == "adhoc":
                        fencing.suspend(session, machines)
                    for node in machines:
                        session.remote.forget(node)
                    removed += session.provider.terminate(machines, session.report)
            removed += session.provider.release(session.report)
            session.store.forget_runtime()
        return sorted(removed, key=lambda node: node.index)


def _steps(session: Session, machines: list[Node]) -> list[Step]:
    verb = "release" if session.spec.provider == "adhoc" else "terminate"
    steps = cleanup.nodes_steps(session)
    steps += [_step(node, verb) for node in machines]
    if not session.unused:
        steps += session.provider.leftovers()
    if session.store.state().keyed:
        steps.append(Step(session.spec.name, "delete its machines' host keys"))
    return steps


def _step(node: Node, verb: str) -> Step:
    action = "wait until it is terminated" if node.gone else verb
    return Step(node.name, f"{action} ({node.id}, {node.state})")


def terminate_node(session: Session, index: int, *, force: bool = False, delete_data: bool = False) -> Node:
    """Terminate the machine of one node, whose services move to the others first; `up` launches a new one.

    If its machine is gone already, that is a note.  Raises UsageError for the user's own hosts, and, without
    `force`, if the cluster would lose its quorum, without `delete_data`, if the other nodes lack a copy of a
    database; ClusterError if the services cannot move.  With `delete_data`, its services start without the
    data that this home cannot restore, also if the machine is gone.
    """
    name = session.spec.name
    machines = [] if session.unused else session.machines()
    idle = next((machine for machine in absent(session.spec, machines) if machine.index == index), None)
    given_up = data_save.unsaved(session, [index]) if delete_data else []
    is_gone = idle is not None and idle.state == "terminated"
    is_own_host = session.spec.provider == "adhoc"
    # An own host is never terminated, but it may wait for an archive that is lost.
    if given_up and (is_gone or (is_own_host and data_save.is_missed(session, index))):
        changes.begin(*data_save.deletion_steps(session, given_up))
        data_save.give_up(session, given_up)
        if not data_backups.restorable(session).issuperset(given_up):
            session.report.note(
                f"the services of node{index} will start without their data. Next: fab up {name}"
            )
        return idle or session.node(index)
    if is_own_host:
        raise UsageError(
            f"{name!r} consists of your own hosts, which this tool cannot boot again. To release the host for"
            f" good: fab cluster.nodes.remove {name} {index}; to replace it: fab cluster.nodes.replace {name}"
            f" {index} --host=[user@]host[:port]"
        )
    node = idle or session.node(index)
    if node.state == "terminated":
        session.report.note(f"{node.name} {described(node)}: nothing to do")
        return node
    if not force and (problem := quorum.loss(session, node)):
        text = f"{problem}; or add {named('force')}: then no service runs until they are back"
        raise UsageError([Problem("", "force", text)])
    if not delete_data and (problem := storage.loss(session, node)):
        text = f"{problem}. If this copy is not needed: fab cluster.nodes.terminate {name} --index={index}"
        raise UsageError([Problem("", "delete_data", f"{text} {named('delete_data')}")])
    data_steps = (
        data_save.deletion_steps(session, given_up) if delete_data else data_save.check(session, [node])
    )
    if not force:
        settling.require_leave(session, node)

    changes.leave(name, [machine for machine in machines if machine.id != node.id])
    changes.begin(*data_steps, _step(node, "terminate"))
    programs.update_if_possible(session)
    if delete_data:
        data_save.give_up(session, given_up)
    else:
        data_save.save(session, [node])
    for kind in storage.KINDS:
        if delete_data and kind.only_replica(session, node):
            kind.give_up(session)
    end_node(session, node)
    return replace(node, state="terminated")


def end_node(session: Session, node: Node) -> None:
    """Remove a node from the cluster, its services first, then terminate its machine or release its host."""
    with charges.report_costs_on_error(session):
        if node.running:
            try:
                withdrawal.begin(session, node)
            except ClusterError as error:  # the node may be broken, or in the wrong hands
                session.report.warn(str(error))
            try:
                with session.report.step(f"move the services of {node.name}"):
                    settling.leave(session, node)
                storage.hand_over(session, node)
            except NodeError as error:  # the others fence it instead
                session.report.warn(f"{error}. Its services start elsewhere once it is terminated")
        leftovers.forget(session, [node.index])
        session.remote.forget(node)
        with session.report.step(f"terminate {node.name}"), session.changing_machines():
            session.provider.terminate([node], session.report)

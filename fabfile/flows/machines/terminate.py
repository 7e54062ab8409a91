"""Terminate a cluster's machines, or the machine of one node."""

from dataclasses import replace

from ...core.errors import NodeError, Problem, UsageError, named
from ...core.preview import Step
from ...core.spec.absence import absent, described
from ...core.spec.node import Node
from ...effects import changes
from ..fencing import setup as fencing
from ..nodes import charges
from ..pacemaker import quorum, settling
from ..puppet import cleanup
from ..session import Session
from . import databases, kept

_WAIT = "wait until it is terminated"


def terminate(session: Session, *, delete_data: bool = False) -> list[Node]:
    """Terminate every machine of the cluster; the specification and the services' definitions stay.

    Returns the terminated machines, by index, including those that were already terminating.
    """
    with charges.report_costs_on_error(session):
        machines = [] if session.unused else [n for n in session.machines() if n.state != "terminated"]
        keep = bool(machines) and not delete_data
        if keep:
            databases.require_kept(session)
            kept.require(session, machines)
        changes.leave(session.spec.name, ())
        stored = session.spec.databases if keep else ()
        store = [Step(each.id, f"stop it, and complete its backups in {each.backup}") for each in stored]
        changes.begin(*store, lambda: _steps(session, machines))
        if keep:
            databases.store(session, stored)
            kept.save(session, machines)
        cleanup.forget_nodes(session)
        removed: list[Node] = []
        if machines:
            with session.report.step("terminate the machines"):
                if session.spec.provider == "adhoc":
                    fencing.suspend(session, machines)
                for node in machines:
                    session.remote.forget(node)
                removed += session.provider.terminate(machines, session.report)
        removed += session.provider.release(session.report)
        session.store.forget_runtime()
        session.clear_cache()
        return sorted(removed, key=lambda node: node.index)


def _steps(session: Session, machines: list[Node]) -> list[Step]:
    verb, name = "release" if session.spec.provider == "adhoc" else "terminate", session.spec.name
    return [
        *cleanup.nodes_steps(session),
        *(Step(n.name, f"{_WAIT if n.gone else verb} ({n.id}, {n.state})") for n in machines),
        *([] if session.unused else session.provider.leftovers()),
        *([Step(name, "delete its machines' host keys")] if session.store.state().keyed else []),
    ]


def terminate_node(session: Session, index: int, *, force: bool = False, delete_data: bool = False) -> Node:
    """Terminate the machine of one node, whose services move to the others first; `up` launches a new one.

    If its machine is gone already, that is a note.  Raises UsageError for the user's own hosts, and, without
    `force`, if the cluster would lose its quorum, without `delete_data`, if the other nodes lack a copy of a
    database; ClusterError if the services cannot move.
    """
    name, machines = session.spec.name, [] if session.unused else session.machines()
    if session.spec.provider == "adhoc":
        raise UsageError(
            f"{name!r} consists of your own hosts, which this tool cannot boot again. To release the host for"
            f" good: fab cluster.nodes.remove {name} {index}; to replace it: fab cluster.nodes.replace {name}"
            f" {index} --host=[user@]host[:port]"
        )
    idle = next((each for each in absent(session.spec, machines) if each.index == index), None)
    node = idle or session.node(index)
    if node.state == "terminated":
        session.report.note(f"{node.name} {described(node)}: nothing to do")
        return node
    if not force and (problem := quorum.loss(session, node)):
        text = f"{problem}; or add {named('force')}: then no service runs until they are back"
        raise UsageError([Problem("", "force", text)])
    if not delete_data and (problem := databases.loss(session, node)):
        text = f"{problem}. If this copy is not needed: fab cluster.nodes.terminate {name} --index={index}"
        raise UsageError([Problem("", "delete_data", f"{text} {named('delete_data')}")])
    if not delete_data:
        kept.require(session, [node])
    if not force:
        settling.require_leave(session, node)
    changes.leave(name, [each for each in machines if each.id != node.id])
    changes.begin(Step(node.name, f"{_WAIT if node.gone else 'terminate'} ({node.id}, {node.state})"))
    if not delete_data:
        kept.save(session, [node])
    end_node(session, node)
    return replace(node, state="terminated")


def end_node(session: Session, node: Node) -> None:
    """Remove a node from the cluster, its services first, then terminate its machine or release its host."""
    with charges.report_costs_on_error(session):
        if node.running:
            try:
                with session.report.step(f"move the services of {node.name}"):
                    settling.leave(session, node)
            except NodeError as error:  # the others fence it instead
                session.report.warn(f"{error}. Its services start elsewhere once it is terminated")
        session.remote.forget(node)
        with session.report.step(f"terminate {node.name}"):
            session.provider.terminate([node], session.report)
    session.clear_cache()

"""A node's type: Puppet prepares the node, Pacemaker gets a capability, and a service follows it.

A new type is prepared completely before the capability is set; an old type loses the capability first.
"""

from dataclasses import dataclass

from ..core.errors import ClusterError, UsageError
from ..core.pacemaker.views import ServiceView
from ..core.preview import Step
from ..core.services.difference import differing
from ..core.spec.capabilities import by_name, holders, node_type, with_type
from ..core.spec.node import Node
from ..core.spec.service import Service
from ..core.spec.types import (
    CAPABILITY,
    DEFAULT,
    TYPES,
    place_problems,
    required_capability,
    type_name_problems,
)
from ..effects import changes
from .nodes import commands
from .pacemaker import capabilities, configuration, quorum, settling
from .puppet import agents
from .puppet import master as puppet_master
from .releases import phase as releases
from .services import add, remove, views
from .session import Session
from .sirikata import presets


@dataclass(frozen=True, kw_only=True)
class Typed:
    """A node and its new type; notes for the user; the service that follows the type, if there is one."""

    node: str
    type: str
    notes: tuple[str, ...] = ()
    service: ServiceView | None = None


def set_type(session: Session, index: int, kind: str) -> Typed:
    """Set a node's type, `default` for none, and run its service on the nodes that have it.

    If the last node of a type loses it, the service that was added for the type is removed.  May be
    interrupted and repeated.  Raises UsageError with every problem before anything is changed, ClusterError
    if the node does not run or runs a daemon of its own, and if the service does not start or does not leave.
    """
    node = _check_node(session, index, kind)
    settling.require_free(session, quorum.require(session), [])
    before = node_type(session.spec, index)
    preset = TYPES[kind].preset if kind in TYPES else ""
    steps = []
    if kind != before:
        steps.append(Step(node.name, f"change the type from {before} to {kind}"))
        if preset and not session.spec.service(preset):
            steps.append(Step(preset, f"add it on the nodes with type {kind}, once Puppet has prepared them"))
    changes.begin(*steps)

    if before not in (DEFAULT, kind):
        _withdraw(session, node, before)
    session.save_spec(with_type(session.spec, index, kind))
    notes = []
    ids = ", ".join(service.id for service in _dependents(session, before))
    if before != DEFAULT and ids and not holders(session.spec).get(before):
        remedy = "it stays stopped until a node has it"
        notes.append(f"no node has the capability {before}, which {ids} needs: {remedy}")

    # Puppet installs or removes what the type implies.
    puppet_master.configure(session)
    if node.running:
        # The other nodes record the types with their software.
        agents.run(session, session.running() if session.spec.software else [node])
        releases.stage_before_joining(session)
    else:
        notes.append(f"{node.name} is {node.state}. Once it is back, run: fab up {session.spec.name}")
    capabilities.reconcile_capabilities(session, {node.name: by_name(session.spec)[node.name]})
    if not preset:
        return Typed(node=node.name, type=kind, notes=tuple(notes))

    notes += _start_service(session, kind)
    return Typed(node=node.name, type=kind, notes=tuple(notes), service=views.find(session, preset))


def _start_service(session: Session, kind: str) -> list[str]:
    """Run the service that follows a type.  Returns a note if the user has placed it elsewhere."""
    preset = TYPES[kind].preset
    place = f"{CAPABILITY}{kind}"
    existing = session.spec.service(preset)
    if existing is None:
        presets.start(session, presets.planned(session, preset, {}, on=place))
        return []
    if existing.on == place:
        add.add(session, existing)
        return []

    if existing.on is None:
        where = "on any node"
    elif isinstance(existing.on, str):
        where = f"for {existing.on}"
    else:
        where = f"on node{existing.on}"
    return [
        f"the service {preset} exists already, {where}, and is not changed. To bind it to the type: fab"
        f" sirikata.{preset} {session.spec.name} --on={place}"
    ]


def _dependents(session: Session, kind: str) -> list[Service]:
    """The services that need the capability of a type."""
    return [service for service in session.spec.services if required_capability(service.on) == kind]


def _check_node(session: Session, index: int, kind: str) -> Node:
    """The node, if it can have that type.  Raises UsageError, NotFound, ClusterError."""
    problems = place_problems(index, session.spec.indexes, None)
    problems += type_name_problems(kind)
    if problems:
        raise UsageError(problems)
    if kind not in TYPES:
        return session.node(index)
    (node,) = commands.choose(session, index).nodes
    unit = TYPES[kind].unit
    if session.remote.sudo(node, f"systemctl is-active --quiet {unit}", check=False).ok:
        name = session.spec.name
        raise UsageError(
            f"{node.name} already runs {unit}, which the cluster itself runs on nodes with type {kind}. Stop"
            f" it first: fab cluster.nodes.run {name} 'sudo systemctl disable --now {unit}' --on={index}"
        )
    return node


def _withdraw(session: Session, node: Node, kind: str) -> None:
    """Remove a type's capability from a node and from the specification, and wait until its services left.

    Raises UsageError, before anything is changed, if the service would be removed while others refer to it;
    ClusterError if a service does not leave.
    """
    other_holders = [index for index in holders(session.spec)[kind] if index != node.index]
    service = session.spec.service(TYPES[kind].preset) if kind in TYPES else None
    if service is not None and not other_holders and _is_as_added(session, service, kind):
        remove.remove(session, service.id)

    spec = with_type(session.spec, node.index, DEFAULT)
    with session.report.step(f"remove the capability {kind} from {node.name}"):
        capabilities.reconcile_capabilities(session, {node.name: by_name(spec)[node.name]})
        if services := _dependents(session, kind):
            _wait_moved(session, node, services)
    session.save_spec(spec)


def _wait_moved(session: Session, node: Node, services: list[Service]) -> None:
    """Wait until the services have left a node.  Raises ClusterError if one stays."""
    configuration.wait_for_services(session, seconds=settling.seconds_for(services))
    ids = {service.id for service in services}
    for view in views.overview(session):
        if view.id in ids and node.name in view.node.split():
            raise ClusterError(
                f"{view.id} does not leave {node.name}, whose type therefore stays the same. To check the"
                f" service: fab service.status {session.spec.name} {view.id}; then run the same command again"
            )


def _is_as_added(session: Session, service: Service, kind: str) -> bool:
    """Whether a service is as set_type() adds it.  Its command line depends on the version of this tool."""
    try:
        (made,) = presets.planned(session, TYPES[kind].preset, {}, on=f"{CAPABILITY}{kind}")
    except UsageError:
        return False
    return set(differing(service, made.service)) <= {"command"}

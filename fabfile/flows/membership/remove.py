"""Remove nodes for good, while the others keep running: the command, and the phases of `up`."""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial

from ...core.clusterfile.wanted import Wanted
from ...core.errors import ClusterError, NotFound, Problem, UsageError
from ...core.pacemaker.formation import forget_node_script
from ...core.preview import Step
from ...core.proxy import bundle
from ...core.puppet.master import forget_script
from ...core.releases import manifest
from ...core.services import data
from ...core.services.resize import removal_problems, without
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node, certname, members, node_name
from ...core.spec.routes import routes_of
from ...core.spec.types import spanned
from ...effects import changes
from ...effects.providers import is_ec2
from .. import loop, storage
from ..corosync import distribute, key
from ..data import leftovers
from ..dns import keeper
from ..fencing import setup as fencing
from ..machines import hosts, terminate
from ..nodes import credentials
from ..pacemaker import member, quorum, settling
from ..phase import UNSTATED, Operation, Phase, always, edit
from ..proxy import delivery
from ..puppet import host, programs, provision
from ..puppet import master as puppet_master
from ..releases import staging
from ..session import Session
from . import votes


def remove(session: Session, index: int) -> None:
    """Remove the node of that index.

    If it was removed before, that is a note.  Its services move to the others first.  Then its machine is
    terminated, or its host is released, and the members take a corosync.conf without it.  The specification
    is changed last: after an interruption the same command continues, and `up` gives the node a machine
    again.  Raises UsageError if the cluster or its services need the node, NotFound if there never was one.
    """
    spec = session.spec
    name = node_name(index)
    if index in spec.removed:
        session.report.note(f"{name} was removed before")
        loop.run(session, always(partial(_adapt_to_size, name=name)))
        return
    if index not in spec.indexes:
        raise NotFound(f"no node {index} in {spec.name!r}: it has {spanned(spec.indexes)}")
    _require_no_leftovers(session, [index])
    require_dispensable(session, index)

    changes.announce(Step(spec.name, f"remove {name}, and never use its name again"))
    loop.run(session, before_repairs(Wanted(leaving=[index])))


def plan(spec: ClusterSpec, leaving: Sequence[int], *, rehearses: bool = False) -> list[Operation]:
    """`rehearses`: whether a dry run checks the first removal, and ends there."""
    operations = []
    for index in leaving:
        if index in spec.indexes:
            end = f"release {spec.hosts[index]}" if spec.hosts else "terminate its machine"
            step = Step(node_name(index), f"move its services away, and {end}", effect="delete")
            operation = Operation([step], partial(_remove, index=index))
            if rehearses:
                operation = replace(operation, rehearse=partial(_rehearse, index=index))
            operations.append(operation)
    return operations


def before_repairs(wanted: Wanted) -> Phase[None]:
    """Unless services have to leave them first, nodes go before anything is spent on their repair."""
    if wanted.services is not None:
        return UNSTATED
    removals = partial(plan, leaving=wanted.leaving, rehearses=True)

    def forecast(session: Session) -> list[Operation]:
        _require_no_leftovers(session, wanted.leaving)
        return removals(session.spec)

    return replace(edit(removals), forecast=forecast)


def _require_no_leftovers(session: Session, indexes: Sequence[int]) -> None:
    if indexes and session.spec.left_folders:
        machines = [machine for machine in session.machines() if machine.index in indexes]
        if problems := leftovers.problems(session, machines):
            raise UsageError(problems)


def after_services(wanted: Wanted) -> Phase[None]:
    if wanted.services is None:
        return UNSTATED
    removals = edit(partial(plan, leaving=wanted.leaving))
    return replace(removals, forecast=partial(_forecast, leaving=wanted.leaving))


def _forecast(session: Session, leaving: Sequence[int]) -> list[Operation]:
    """The data folder of a service that this file or an earlier command removes goes with the machine."""
    saved = session.store.spec()
    folders = [*data.folders(saved.services), *data.left_behind(saved)]
    operations = []
    for index in leaving:
        paths = [folder.path for folder in folders if folder.index == index]
        for operation in plan(session.spec, [index]):
            if paths and not saved.hosts:  # a released host keeps its files
                [step] = operation.steps
                details = tuple(f"this deletes the data folder {path}" for path in paths)
                operation = replace(operation, steps=[replace(step, details=details, consent="delete_data")])
            operations.append(operation)
    return operations


def _remove(session: Session, index: int) -> None:
    require_dispensable(session, index)
    programs.update_if_possible(session)
    take_out(session, index)


def _rehearse(session: Session, index: int) -> None:
    require_dispensable(session, index)
    changes.begin()  # the repairs depend on the nodes that remain


def require_dispensable(session: Session, index: int) -> None:
    """Raise UsageError if the cluster or its services need a node.  A dry run goes on without its machine."""
    node = _machine(session, index)
    problems = removal_problems(session.spec, index)
    if node is not None:
        losses = (quorum.loss(session, node), storage.loss(session, node, for_good=True))
        problems += [Problem("", "", loss) for loss in losses if loss]
    if problems:
        raise UsageError(problems)
    if node is not None:
        settling.require_leave(session, node)

    others = [machine for machine in session.machines() if machine.name != node_name(index)]
    changes.leave(session.spec.name, others)


def take_out(session: Session, index: int) -> None:
    """Remove a node that is dispensable."""
    spec = session.spec
    name = node_name(index)
    if node := _machine(session, index):
        terminate.end_node(session, node)
        credentials.forget_machine(session, node)

    running = [machine for machine in session.members() if machine.running and machine.name != name]
    if running:
        with session.report.step(f"remove {name} from the members"):
            key.resume(session)
            distribute.take_members(session, running)
            member.run(session, running, forget_node_script(name))
    session.save_spec(without(spec, index))
    _adapt_to_size(session, name)


def _machine(session: Session, index: int) -> Node | None:
    found = [machine for machine in session.machines() if machine.index == index and not machine.gone]
    return found[0] if found else None


def _adapt_to_size(session: Session, name: str) -> None:
    """Update the rest for the new size: Puppet, names, releases, fencing, the proxy, quorums, replicas."""
    if is_ec2(session.provider):
        session.provider.retag()
    machines = session.machines()
    running = [node for node in members(machines) if node.running]
    if not running:
        return
    try:
        host.find(session).sudo(forget_script([certname(name, session.spec.name)]))
    except ClusterError as error:
        session.fall_short(f"the Puppet master may still have the certificate of {name}: {error}")
    hosts.write_names(session, running, machines)
    changed = puppet_master.configure(session).changed
    if any(not path.endswith("/nodes") for path in changed):  # only the server reads the list of its nodes
        provision.apply(session, machines)
    if manifest.is_needed(session.spec):  # it names the nodes of each release
        staging.publish_manifest(session)
    fencing.reconcile_fencing(session)
    routes = routes_of(session.spec.services)
    if bundle.is_needed(session.spec, routes):
        delivery.deliver(session, routes)
    keeper.follow(session)
    for kind in storage.KINDS:
        kind.replace_replicas(session)
    # Last, since it may restart nodes, which needs current replicas.
    loop.take(session, votes.PHASE)

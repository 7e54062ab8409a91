"""Create or repair a whole cluster: look, act on the first difference, and look again until none is left."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace

from ..core.corosync.config import config_version, outdated
from ..core.corosync.device import described
from ..core.corosync.status import MemberStatus
from ..core.errors import ClusterError, UsageError
from ..core.pacemaker.attributes import parse_capabilities
from ..core.pacemaker.attributes import steps as capability_steps
from ..core.postgresql import resources as databases
from ..core.preview import Step
from ..core.puppet import runs
from ..core.services.difference import described as shown
from ..core.sirikata import release as releases
from ..core.spec.capabilities import by_name
from ..core.spec.cluster import RELEASES, ClusterSpec
from ..core.spec.node import MASTER_NAME, Node, master, members
from ..effects import changes
from ..effects.ssh.fan_out import at_once
from .corosync import distribute, form, key, link, transaction
from .facts import corosync, pacemaker, postgresql
from .fencing import setup
from .machines import boot, hosts, kept
from .membership import add, device, release, roll
from .pacemaker import capabilities
from .postgresql import copies
from .puppet import master as puppet_master
from .puppet import provision
from .services import add as services
from .session import Session

# Removes differences of one kind; returns the changes, one sentence each.
Repair = Callable[[Session], list[str]]
_HOSTS = "/etc/hosts"


def bring_up(session: Session, *, timeout: float | None = None) -> list[str]:
    """Apply the specification to the cluster.  Returns the changes, one sentence each.

    `timeout`: seconds for the machines to respond.
    """
    changed: list[str] = []
    tried: list[Repair] = []
    while differences := [each for each in _differences(session) if each[0] not in tried]:
        repair, steps = differences[0][0], [step for _, step in differences]
        tried.append(repair)  # once: if it fails to remove a difference, it has warned of that
        if repair is make_members:
            changed += make_members(session, timeout=timeout, steps=steps)
        else:
            changes.begin(*steps)  # a dry run ends here
            changed += repair(session)
        session = replace(session, spec=session.store.spec())
    changes.begin()
    session.report.note(f"{session.spec.name} is up: " + ("; ".join(changed) or "no changes"))
    return changed


def _differences(session: Session) -> list[tuple[Repair, Step]]:
    """The plan; machines that have to be repaired first may not tell the differences."""
    try:
        return [*plan(session)]
    except ClusterError as error:
        return [(make_members, Step(session.spec.name, f"repair its machines, since {error}"))]


def plan(session: Session) -> Iterator[tuple[Repair, Step]]:
    """Each difference between a cluster and its specification, and what removes it, in order.

    Differences that depend on machines which do not run yet are found once these run.  Raises ClusterError
    if they cannot be determined.
    """
    machines = [node for node in session.machines() if not node.gone]
    boot.require_access(session, machines)
    if steps := boot.planned(session, machines):
        yield from ((make_members, step) for step in steps)  # no machine is contacted before all of them run
        return
    nodes, files = members(machines), _look(session, machines)
    yield from ((make_members, step) for step in _membership(session, nodes, files))
    found = pacemaker.look(session, nodes).found
    if found is None or not (found.quorate and found.coordinator):
        return  # the rest is in Pacemaker's configuration
    cib, name = pacemaker.cib(session, nodes), session.spec.name
    fenced = setup.is_complete(session, found, cib)
    for repair, differences in (
        (provision_nodes, _provisioning(session, machines, files)),
        (roll.restart_outdated_corosync, _outdated(session, nodes)),
        (device.reconcile_device, _quorum_device(session, nodes)),
        (setup.reconcile_fencing, [] if fenced else [Step(name, "enable fencing")]),
        (serve, _services(session, nodes, cib)),
        (copies.reconcile_databases, _databases(session, nodes, cib)),
    ):
        yield from ((repair, step) for step in differences)


def _look(session: Session, machines: Sequence[Node]) -> dict[str, tuple[str, ...] | ClusterError]:
    """The files that differ on each machine, by its name.

    The same command fetches all facts that the plan needs.
    """
    nodes, own = members(machines), master(machines)
    agent = runs.drift(
        puppet_master.catalog(session), puppet_master.corosync_files(session), hosts.lines(session, machines)
    )
    server = puppet_master.drift(session)
    return session.ask(
        [*nodes, *([own] if own else [])],
        lambda node: agent if node in nodes else server,
        *(pacemaker.STATUS, pacemaker.CIB, corosync.STATUS, corosync.ADDRESSES),
    )


def _membership(session: Session, nodes: Sequence[Node], files: Mapping[str, object]) -> Iterator[Step]:
    """Nodes that are not members, or run with an outdated configuration or address."""
    text, spec, ids = session.store.text(distribute.CONF), session.spec, {node.node_id for node in nodes}
    yield from (Step(name, "reach it") for name, each in files.items() if isinstance(each, ClusterError))
    if text is None or text != distribute.render_conf(session) or transaction.successor(session) is not None:
        yield Step(spec.name, "activate the present corosync.conf")
        return
    if any(bool(node.link) != bool(spec.link) for node in nodes):
        yield Step(spec.name, "add the second link" if spec.link else "remove the second link")
    known, statuses = corosync.addresses(session, nodes), corosync.member_statuses(session, nodes)
    for node in nodes:
        found = statuses[node.name]
        if not (isinstance(found, MemberStatus) and found.quorate and ids == {*found.members}):
            yield Step(node.name, "join the cluster")
        elif found.version != config_version(text):
            yield Step(node.name, "update corosync.conf")
        elif any(has.get(each.name) != each.address for has in known.values() for each in nodes):
            yield Step(node.name, "update the members' addresses")
    status = pacemaker.look(session, nodes).found
    online = status.online if status and status.coordinator else ()
    yield from (Step(name, "bring it online") for name in spec.node_names if name not in online)


def _provisioning(
    session: Session, machines: Sequence[Node], files: Mapping[str, tuple[str, ...] | ClusterError]
) -> Iterator[Step]:
    """Files of the Puppet master and of the nodes that differ, and what is checked by a run of Puppet."""
    spec = session.spec
    for name, differing in files.items():
        if differing and not isinstance(differing, ClusterError):
            yield Step(name, "update it from its Puppet master", differing)
    if not spec.own_master:
        yield Step(spec.puppet_master, "check whether it serves the cluster")
    if {node.id for node in machines} - {*session.store.state().certified}:
        yield Step(spec.name, "get its certificate signed")
    if any(release.served for release in (releases.current(spec), releases.before(spec))):
        yield Step(MASTER_NAME, "check whether it has the archives of Sirikata")


def _outdated(session: Session, nodes: Sequence[Node]) -> Iterator[Step]:
    text = session.store.text(distribute.CONF) or ""
    for name, found in corosync.known_statuses(session, nodes).items():
        if outdated(text, tie_breaker=found.tie_breaker):
            yield Step(name, "restart corosync, whose tie-breaking rule is outdated")


def _quorum_device(session: Session, nodes: Sequence[Node]) -> Iterator[Step]:
    found = corosync.quorum_device(session, nodes)
    if found and not (found.address and len(found.voting) == session.spec.size):
        yield Step(session.spec.name, f"set up a quorum device {described(session.spec)}")


def _services(session: Session, nodes: Sequence[Node], cib: str) -> Iterator[Step]:
    """Settings and services that the cluster lacks."""
    yield from capability_steps(by_name(session.spec), parse_capabilities(cib))
    if session.store.secret(release.KEPT) is not None:
        yield Step(session.spec.name, "restore Pacemaker's configuration")
    present = pacemaker.services(session, nodes)
    for service in session.spec.services:
        if service.id not in present:
            yield Step(service.id, "add", tuple(shown(service)))


def _databases(session: Session, nodes: Sequence[Node], cib: str) -> Iterator[Step]:
    """Databases that do not run, and files that their copies lack."""
    for database in session.spec.databases:
        if not databases.present(cib, database.id):
            yield Step(database.id, "start it")
    for name, missing in postgresql.lacks(session, nodes).items():
        yield Step(name, "repair its copies of databases", tuple(missing))


def make_members(session: Session, *, timeout: float | None = None, steps: Sequence[Step] = ()) -> list[str]:
    """Boot the machines, provision them, and make them members.  Returns the changes.

    `steps`: the differences, for a dry run.
    """
    machines, changed = boot.boot(session, timeout=timeout, then=steps)
    nodes = members(machines)
    changed += key.resume(session)
    known = corosync.addresses(session, session.running(machines))
    if moved := distribute.make_way(session, known):
        changed.append(f"corosync has outdated addresses of {', '.join(moved)}")
    changed += link.reconcile_link(session, known)
    if joining := add.newcomers(nodes, known):
        return changed + _grow(session, machines, joining)
    distribute.save(session)
    return changed + _start_members(session, machines, nodes)


def _grow(session: Session, machines: Sequence[Node], joining: Sequence[Node]) -> list[str]:
    """Provision the nodes, repair the running cluster, add new nodes to it.  Returns the changes.

    Puppet serves a corosync.conf without the new nodes until they join, since it reloads every change.
    """
    nodes = members(machines)
    present = [node for node in nodes if node not in joining]
    changed = provision.configure(session) + provision.apply(session, machines) + form.form(session, present)
    # So that each node can be fenced from the beginning.
    changed += setup.reconcile_fencing(session, present)
    changed += add.admit(session, nodes, joining)
    provision.configure(session)
    return changed + setup.reconcile_fencing(session)


def _start_members(session: Session, machines: Sequence[Node], nodes: Sequence[Node]) -> list[str]:
    """Provision the nodes, form the cluster, enable fencing.  Returns the changes.

    New nodes of a local cluster take a shorter way: they form the cluster while the Puppet master starts.
    """

    def assemble() -> list[str]:
        return form.form(session, nodes) + setup.reconcile_fencing(session)

    if not provision.all_fresh(session, nodes):
        return provision.configure(session) + provision.apply(session, machines) + assemble()
    provision.place(session, nodes)
    failed: list[ClusterError] = []

    def assemble_and_serve() -> list[str]:
        assembled = assemble()
        # Services that do not depend on Puppet do not wait for it.
        if not (session.spec.sirikata_url or session.spec.types):
            try:
                assembled += serve(session)
            except ClusterError as error:
                failed.append(error)
        return assembled

    # Java takes as long to start as everything else together.
    steps = [lambda: provision.configure(session), assemble_and_serve]
    configured, assembled = at_once(steps, lambda step: step())
    applied = provision.apply(session, machines)
    if failed:
        raise failed[0]
    return configured + applied + assembled


def provision_nodes(session: Session) -> list[str]:
    """Repair the files of the Puppet master and of running members.  Returns the changes."""
    machines = [node for node in session.machines() if not node.gone]
    differing, nodes = _look(session, machines), members(machines)
    nameless = [
        node for node in nodes if isinstance(found := differing[node.name], tuple) and _HOSTS in found
    ]
    if nameless:
        hosts.write_names(session, nameless, machines)
    changed = [f"repaired {_HOSTS} on {node.name}" for node in nameless]
    return changed + provision.configure(session) + provision.apply(session, machines)


def serve(session: Session) -> list[str]:
    """Restore the cluster's settings, and its services with the data that were saved of them."""
    changed = capabilities.reconcile_capabilities(session, by_name(session.spec))
    return changed + release.restore(session) + kept.restore(session) + services.restore(session)


def check_same(existing: ClusterSpec, wanted: ClusterSpec, given: Mapping[str, str]) -> None:
    """Raise UsageError with each field of `given` in which an existing cluster differs."""
    differing = [
        f"the cluster {existing.name!r} exists with {field.replace('_', '-')} {_value(existing, field)!r},"
        f" not {_value(wanted, field)!r}. To change it, {_way(existing, wanted, field)}"
        for field, text in given.items()
        if text and _value(existing, field) != _value(wanted, field)
    ]
    if differing:
        raise UsageError(differing)


def _way(existing: ClusterSpec, wanted: ClusterSpec, field: str) -> str:
    """The command that changes a field of an existing cluster."""
    name = existing.name
    if field == "suite" and int(RELEASES[wanted.suite]) > int(RELEASES[existing.suite]):
        return f"run: fab cluster.roll {name} --release={wanted.suite}"
    keep = f"keep its services (fab service.export {name} >services.yaml)"
    return f"{keep}, then: fab down {name} cluster.destroy {name}, and create it again"


def _value(spec: ClusterSpec, field: str) -> object:
    return getattr(spec, field) if hasattr(spec, field) else getattr(spec.ec2, field)

"""Set up and remove a quorum device, in an order that never costs the quorum.

To set it up: corosync-qdevice's files, then a corosync.conf that names the device, while all members are
online and have a majority without its vote; then corosync-qdevice, which adds the vote.  To remove it:
corosync.conf first, so that each of two nodes has quorum alone; then the rest.  Each step recognizes the
results of an earlier run, so the same command, or `up`, completes an interrupted change.
"""

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace

from ...core.corosync import device as core
from ...core.corosync.device import forget_script, login, serve_script
from ...core.errors import ClusterError
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.node import Node
from ...effects.ssh.config import destination
from ..corosync import distribute
from ..facts.corosync import known_statuses, quorum_device
from ..fencing import setup as fencing
from ..pacemaker import quorum
from ..puppet import host
from ..session import Session
from . import roll

INSTALL_TIMEOUT = 900.0  # seconds without output while the package is installed


def activate(session: Session) -> None:
    """Give the members the saved device.  Raises ClusterError; then the cluster runs without the device."""
    if nodes := members(session):
        _activate(session, nodes)


def members(session: Session) -> list[Node]:
    return [] if session.unused else session.members()


def reconcile_device(session: Session) -> list[str]:
    """Activate the specified quorum device, or warn why the cluster lacks it.  Returns the changes."""
    nodes = session.members()
    device = quorum_device(session, nodes)
    if device is None or (device.address and len(device.voting) == session.spec.size):
        return []
    where = core.described(session.spec)
    try:
        _activate(session, nodes)
    except ClusterError as error:
        session.report.warn(f"the quorum device {where} is not active: {error}")
        return []
    return [f"the quorum device {where} votes"]


def require_removable(session: Session) -> None:
    """Raise ClusterError if the members would have no quorum without the device."""
    spec = session.spec
    running = [node for node in members(session) if node.running]
    if running and spec.size > 2 and len(running) <= spec.size // 2:
        needed = f"more than half of its {spec.size} nodes must be online"
        raise ClusterError(f"without the quorum device {needed}. Bring them back first: fab up {spec.name}")
    if running:
        quorum.require(session)


def remove(session: Session) -> None:
    """Take the saved device from the members, from its host and from the specification."""
    require_removable(session)
    without = replace(session.spec, quorum_device="")
    if running := [node for node in members(session) if node.running]:
        _withdraw(replace(session, spec=without), running)
    forget(session)
    session.save_spec(without)


def _prepare_members(session: Session, nodes: Sequence[Node]) -> None:
    """Make sure that all nodes are members whose Corosync admits a device.  Raises ClusterError."""
    # Every node must be a member: each of them counts until the device votes.
    statuses = known_statuses(session, [node for node in nodes if node.running])
    quorate = {name: status for name, status in statuses.items() if status.quorate}
    name = session.spec.name
    if absent := [node for node in session.spec.node_names if node not in quorate]:
        raise ClusterError(
            f"{listed(absent)} {'are' if len(absent) > 1 else 'is'} not online, and the quorum could be lost"
            f" during this change. Bring all nodes back first: fab up {name}"
        )
    # Corosync must restart if it was started with a rule that excludes a device.
    if tied := [node for node, status in quorate.items() if status.tie_breaker]:
        distribute.take_members(session, nodes)  # which allows it from then on
        if not roll.restart_outdated_corosync(session):
            raise ClusterError(
                f"corosync on {listed(tied)} started with auto_tie_breaker, which excludes a quorum device"
                " until the next start. To restart corosync on the nodes one by one: fab cluster.roll"
                f" {name} --restart"
            )


def _activate(session: Session, nodes: Sequence[Node]) -> None:
    """Activate the device on all nodes.  If that fails, the cluster runs without the device."""
    _prepare_members(session, nodes)
    run = session.remote.sudo
    try:
        with session.report.step("prepare the quorum device"):
            address, certificates = serve(session)
            prepare = core.prepare_script(session.spec, address)
            seconds = INSTALL_TIMEOUT
            session.remote.fan_out(
                nodes,
                "prepare corosync-qdevice",
                lambda node: run(node, prepare, stdin=certificates, timeout=seconds),
            )
        distribute.take_members(session, nodes, device=address)
        with session.report.step("wait for the vote of the quorum device"):
            start = core.start_script()
            session.remote.fan_out(nodes, "start corosync-qdevice", lambda node: run(node, start))
    except ClusterError:
        if session.store.state().quorum_device:
            session.report.warn("it failed: the cluster continues without the quorum device")
            # The first error is the reason; `status` shows the remaining problems.
            with suppress(ClusterError):
                _withdraw(session, nodes)
        raise
    _update_fencing(session)


def _withdraw(session: Session, nodes: Sequence[Node]) -> None:
    """Remove the device from the members."""
    session.store.update_state(quorum_device="")
    _update_fencing(session)  # first: from the next step on, two nodes that lose each other both have quorum
    distribute.take_members(session, nodes)
    stop = core.stop_script()
    session.remote.fan_out(nodes, "stop corosync-qdevice", lambda node: session.remote.sudo(node, stop))


def _update_fencing(session: Session) -> None:
    """Configure the fencing of two nodes for a cluster with or without a device: see `Fencing.races`."""
    if session.spec.size == 2:
        fencing.reconcile_fencing(session)


def serve(session: Session) -> tuple[str, bytes]:
    """Set up corosync-qnetd.  Returns its address for the members, and the certificates that they need."""
    outside = login(session.spec, session.spec.quorum_device)
    if outside is None:
        machine = host.own(session)
        address = machine.node.address
    else:
        machine = host.outside(session, outside)
        options = session.remote.access.options
        address = destination(outside.host, outside.user, outside.port, options=options).host
    return address, machine.sudo(serve_script(session.spec), timeout=INSTALL_TIMEOUT).out.encode()


def forget(session: Session) -> None:
    """Remove the cluster from the host.  If the host does not respond, that is a warning."""
    outside = login(session.spec, session.spec.quorum_device)
    if outside is None:
        return
    try:
        host.outside(session, outside).sudo(forget_script(session.spec))
    except ClusterError as error:
        file = f"/etc/corosync/qnetd/nssdb/cluster-{session.spec.name}.*"
        session.report.warn(f"{outside.host} still has {file}, which you may delete: {error}")


def steps(session: Session) -> list[Step]:
    """The steps of `forget`; none on a machine of the cluster, which is terminated with it."""
    outside = login(session.spec, session.spec.quorum_device)
    return [Step(outside.host, "remove the cluster's certificate from corosync-qnetd")] if outside else []

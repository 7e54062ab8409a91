"""Form a cluster from provisioned nodes: start Corosync and Pacemaker, wait for quorum and a coordinator."""

from collections.abc import Collection, Mapping, Sequence

from ...core.corosync.status import MemberStatus
from ...core.errors import ClusterError, NodeError
from ...core.pacemaker import formation
from ...core.pacemaker.status import STATUS_COMMAND, status_of
from ...core.printable import plural
from ...core.spec.node import Node
from ...effects.waiting import wait_until
from ..facts.corosync import member_statuses
from ..fencing import setup as fencing
from ..pacemaker import configuration
from ..session import Session

SETTLE_TIMEOUT = 30  # seconds for services to start after nodes have joined
# Seconds from the start of the daemons to every node online: 16 nodes on 2 cores take 41, and with fencing
# the members wait up to 60 for each other.
FORM_TIMEOUT = 150


def form(session: Session, nodes: Sequence[Node]) -> list[str]:
    """Start Corosync and Pacemaker on these nodes and wait until all are online.  Returns the changes.

    A cluster that was never formed starts from a seed, which saves the 20 s of the first election.  A node
    that joins a running cluster, or was merely stopped, starts without a seed.  After a boot systemd starts
    both, and this only waits.
    """
    reports = session.remote.fan_out(
        nodes,
        "check Pacemaker",
        lambda node: formation.parse_report(session.remote.sudo(node, formation.report_script()).out),
    )
    impostors = mistaken(nodes, reports)
    idle = [node for node in nodes if node in impostors or not reports[node.name].is_running]
    changed: list[str] = []
    if problem := version_problem(session.spec.name, reports, [node.name for node in idle]):
        raise ClusterError(problem)
    formed = any(report.formed for report in reports.values())
    with session.report.step("form the cluster"):
        if impostors:
            stop(session, impostors)
        if not formed:
            # All of them understand the configuration of the oldest Pacemaker.
            oldest = min(nodes, key=lambda node: reports[node.name].feature_set)
            seed = session.remote.sudo(oldest, formation.make_seed_script(session.spec.provider)).out
            start(session, nodes, seed=seed)
            changed.append(f"formed the cluster of {plural(len(nodes), 'node')}")
        elif idle:
            if running := [node for node in nodes if node not in idle]:
                fencing.retire(session, running, idle)
            start(session, idle)
            changed += [f"{node.name} joined" for node in idle]
        wait_for_members(session, nodes)
        if changed and any(report.resources for report in reports.values()):
            # Otherwise the status would still show services that are starting.
            configuration.wait_for_services(session, seconds=SETTLE_TIMEOUT)
    return changed


def mistaken(nodes: Sequence[Node], reports: Mapping[str, formation.NodeReport]) -> list[Node]:
    """The nodes whose Corosync takes itself for another member, and so reaches nobody.

    That happens if it was started without `start-corosync` on a host that is named like that member.
    """
    return [node for node in nodes if reports[node.name].node_id not in (0, node.node_id)]


def version_problem(cluster: str, reports: Mapping[str, formation.NodeReport], idle: Collection[str]) -> str:
    """Why nodes cannot be started because of the nodes' Pacemaker versions.

    Empty if they can.  Pacemaker 2.1 and 3.0 escape quotation marks and the like differently and so make
    different digests of one configuration: a member of one version refuses what a member of the other sends
    it, and falls behind without an error.  Nor does the coordinator accept a member that is older than itself
    (controld_join_dc.c, feature_set_compatible).
    """
    if not idle or len({report.feature_set[:2] for report in reports.values()}) < 2:
        return ""
    versions = ", ".join(f"{name} {report.version}" for name, report in reports.items())
    return (
        f"the nodes have incompatible versions of Pacemaker ({versions}): install the same Debian release on"
        f" all of them, then fab up {cluster}"
    )


def wait_for_members(session: Session, nodes: Sequence[Node], *, seconds: int = FORM_TIMEOUT) -> None:
    """Wait for quorum, a coordinator and those nodes.  Raises NodeError with what is missing."""
    obstacles: list[str] = []

    def is_formed() -> bool:
        nonlocal obstacles
        before = obstacles
        online, obstacles = _progress(session, nodes)
        if obstacles != before:
            session.report.node("members", f"{online} of {len(nodes)} online")
        return not obstacles

    if wait_until(is_formed, timeout=seconds):
        return
    views = [f"{name} {_describe(status)}" for name, status in member_statuses(session, nodes).items()]
    remedy = f"Run the same command again. For details: fab corosync.status {session.spec.name}"
    details = "\n".join([*obstacles, "; ".join(views), remedy])
    raise NodeError(nodes[0].name, f"the cluster did not form in {seconds} s", details)


def _progress(session: Session, nodes: Sequence[Node]) -> tuple[int, list[str]]:
    """How many of the nodes are online, and why their cluster is not formed yet."""
    try:
        status = status_of(session.remote.sudo(nodes[0], STATUS_COMMAND, check=False))
    except ClusterError as error:
        return 0, [str(error)]
    obstacles = [f"{node.name} is not online" for node in nodes if node.name not in status.online]
    online = len(nodes) - len(obstacles)
    if not status.quorate:
        obstacles.insert(0, "no quorum" if status.coordinator else "no coordinator")
    return online, obstacles


def _describe(status: MemberStatus | ClusterError) -> str:
    if isinstance(status, ClusterError):
        return f"cannot be reached ({status})"
    if not status.active:
        return "does not run corosync"
    node_ids = ", ".join(map(str, status.members)) or "none"
    quorum = "" if status.quorate else ", no quorum"
    return f"sees the node ids {node_ids}{quorum}"


def start(session: Session, nodes: Sequence[Node], *, seed: str = "") -> None:
    """Start corosync and pacemaker; `seed`: the first configuration of a cluster that was never formed."""
    script = formation.install_seed_script() if seed else formation.join_script()

    def begin(node: Node) -> None:
        session.report.node(node.name, "starting corosync and pacemaker" if seed else "joining")
        session.remote.sudo(node, script, stdin=seed.encode())

    session.remote.fan_out(nodes, "start corosync and pacemaker", begin)


def stop(session: Session, nodes: Sequence[Node]) -> None:
    """Stop corosync and pacemaker on nodes without quorum, which run no services."""
    script = "systemctl stop pacemaker corosync"
    session.remote.fan_out(nodes, "stop corosync", lambda node: session.remote.sudo(node, script))

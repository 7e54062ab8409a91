"""The status of a cluster: machines from their provider, members and services from Pacemaker."""

import re
from collections.abc import Collection, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime

from ..core.backups.folders import DataView
from ..core.corosync.device import DeviceView, view_problems
from ..core.corosync.status import LinkView, link_problems
from ..core.dns import files as dns_files
from ..core.ec2.lifetime import is_over
from ..core.ec2.prices import Price, total
from ..core.fencing.configuration import fencing_problems, in_force, lacks_devices
from ..core.pacemaker import readiness, reasons, views
from ..core.pacemaker.foreign import foreign
from ..core.pacemaker.reasons import holds, sentences
from ..core.pacemaker.views import NodeView, ServiceView
from ..core.redis.state import RedisView
from ..core.services import suspension
from ..core.spec.absence import absent_master, described
from ..core.spec.cluster import ClusterSpec
from ..core.spec.node import Node, master, members
from ..core.survival import present
from ..core.verdict import Survival
from ..core.volumes.state import VolumeView
from . import inventory, storage
from .facts import dns, failures, isolation, pacemaker, requirements, sirikata
from .facts.corosync import links, quorum_device
from .nodes import elsewhere, updates
from .proxy import status as proxy
from .puppet import agents
from .session import Session

POLL = 1.0  # seconds between two checks of a cluster that is not ready
# States of members that are online but run no services, as requested.
_HELD = ("standby", "maintenance")


@dataclass(frozen=True, kw_only=True)
class ApplicationView:
    """An application.

    ids      those of its services, databases and Redis servers
    missing  a clause for each of these, and of its volumes, that does not work
    """

    name: str
    ids: list[str]
    volumes: list[str]
    missing: list[str]


@dataclass(frozen=True, kw_only=True)
class Status:
    """The whole cluster at one moment.

    size     the number of nodes in its specification
    quorate  whether it has quorum; None if nodes run but none responds; `online` likewise
    fenced   whether fencing is on; None if no node reports it
    lacks_devices  whether its hosts have no fence devices, as rented ones, so that no fencing is expected
    device   its quorum device; None if it has none, or no node responds
    links    the links between its members, if a second link was requested
    holds    obstacles for Pacemaker, such as a node in standby, each with the command that removes it
    foreign  constraints and options in Pacemaker's configuration that were made by other tools
    updates  the packages that wait for a security update, by machine
    reboots  the machines that wait for a reboot
    old_libraries  the units that run with a library or an executable that has been replaced, by machine
    warnings  what may be a mistake, although nothing is missing or has failed
    objects  the number of objects in each space of a Sirikata world; None for one that does not answer
    price    the price of its machines; None if they are free of charge
    ends     when they expire, `2026-01-31T18:00Z`; empty: never
    survival  whether it would survive the loss of any one machine now
    dns      the names whose DNS records it is to keep
    dns_kept  whether it is known to keep them now
    data     the backups of the data folders on the nodes that answer
    """

    name: str
    size: int
    quorate: bool | None
    coordinator: str | None
    online: int | None
    nodes: list[NodeView]
    services: list[ServiceView]
    failures: list[str]
    problems: list[str]
    fenced: bool | None = None
    device: DeviceView | None = None
    price: Price | None = None
    ends: str = ""
    holds: list[str] = field(default_factory=list)
    foreign: list[str] = field(default_factory=list)
    links: list[LinkView] = field(default_factory=list)
    objects: dict[str, int | None] = field(default_factory=dict)
    updates: dict[str, list[str]] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)
    volumes: list[VolumeView] = field(default_factory=list)
    redis: list[RedisView] = field(default_factory=list)
    survival: Survival = field(default_factory=Survival)
    dns: list[str] = field(default_factory=list)
    dns_kept: bool = False
    data: list[DataView] = field(default_factory=list)
    lacks_devices: bool = False
    reboots: list[str] = field(default_factory=list)
    old_libraries: dict[str, list[str]] = field(default_factory=dict)
    applications: list[ApplicationView] = field(default_factory=list)

    @property
    def missing(self) -> list[str]:
        """Everything that is missing: quorum, a coordinator, online nodes, running services."""
        missing = []
        if self.quorate is None:
            missing.append("no node responds")
        else:
            if not self.quorate:
                missing.append("there is no quorum")
            if not self.coordinator:
                missing.append("there is no coordinator")
        if len(self.nodes) < self.size:
            missing.append(f"{self.size - len(self.nodes)} of {self.size} nodes do not exist")
        for node in self.nodes:
            if node.member in _HELD:
                missing.append(f"{node.name} is in {node.member}")
            elif node.member != "online":
                missing.append(f"{node.name} is {node.member}")
        for service in self.services:
            if not (service.running or service.halted):
                missing.append(f"{service.id} is {service.state}")
        missing += [f"the volume {view.name} is {view.state}" for view in self.volumes if not view.usable]
        missing += [f"{view.id} is {view.state}" for view in self.redis if not view.usable]
        return missing

    @property
    def healthy(self) -> bool:
        """Whether nothing is missing."""
        return not self.missing

    def only(self, applications: Collection[str]) -> Status:
        """The status without the entries of other owners, and without the sentences that name only those."""
        shown = [view for view in self.applications if view.name in applications]
        ids = {entry_id for view in shown for entry_id in view.ids}
        volumes = {name for view in shown for name in view.volumes}
        others = {view.id for view in self.services} | {view.id for view in self.redis}

        def without_others(sentences: Sequence[str]) -> list[str]:
            words = {sentence: set(re.findall(r"[\w-]+", sentence)) for sentence in sentences}
            return [
                sentence for sentence in sentences if words[sentence] & ids or not words[sentence] & others
            ]

        return replace(
            self,
            applications=shown,
            services=[view for view in self.services if view.id in ids],
            redis=[view for view in self.redis if view.id in ids],
            volumes=[view for view in self.volumes if view.name in volumes],
            data=[view for view in self.data if view.service in ids],
            foreign=[],
            warnings=without_others(self.warnings),
            failures=without_others(self.failures),
            problems=without_others(self.problems),
        )


def _application(spec: ClusterSpec, name: str, whole: Status) -> ApplicationView:
    ids = sorted(entry_id for entry_id in spec.ids if spec.owner(entry_id) == name)
    volumes = sorted(volume.name for volume in spec.volumes if spec.volume_owner(volume.name) == name)
    missing = [f"{view.id} is {view.state}" for view in whole.services if view.id in ids and not view.running]
    missing += [f"{view.id} is {view.state}" for view in whole.redis if view.id in ids and not view.usable]
    for view in whole.volumes:
        if view.name in volumes and not view.usable:
            missing.append(f"the volume {view.name} is {view.state}")
    return ApplicationView(name=name, ids=ids, volumes=volumes, missing=missing)


def wait_ready(session: Session, seconds: float) -> Status:
    """The status once nothing is missing, or after that many seconds.

    Missing parts are reported meanwhile, with the commands that end requested holds.
    """
    history: list[Status] = []
    reported_holds = set[str]()

    def is_ready() -> bool:
        missing_before = history[-1].missing if history else []
        current = status(session)
        history.append(current)
        if current.healthy:
            return True
        if current.missing != missing_before:
            session.report.note(f"waiting: {'; '.join(current.missing)}")
        for hold in current.holds:
            if hold not in reported_holds:
                session.report.note(hold)
                reported_holds.add(hold)
        return False

    session.wait_until(is_ready, timeout=seconds, poll=POLL)
    return history[-1]


def status(session: Session) -> Status:
    """The status of a cluster.  Failures are part of it, and raise no error."""
    spec = session.spec
    machines = session.machines()
    nodes = members(machines)
    lost = _lost_nodes(session, machines)
    running = [node for node in nodes if node.running]
    # First, since these ask for Pacemaker's status in the same command.
    world = sirikata.world(session, running)
    shortcomings = [] if running and session.key_problem() else requirements.shortcomings(session, running)
    look = pacemaker.checked_look(session, nodes)
    cluster = look.found
    problems = [*look.problems, *_machine_problems(session, machines, lost), *shortcomings]
    problems += _deployment_problems(session)
    problems += [] if session.key_problem() else proxy.problems(session, running)
    problems += world.problems
    stores = storage.condition(session)
    problems += stores.problems

    online = []
    device = None
    dns_problems = []
    if cluster:
        online = [node for node in nodes if node.name in cluster.online]
        dns_problems = dns.problems(session, online, cluster)
        problems += dns_problems
        problems += agents.problems(session, online)
        problems += isolation.problems(session, [node for node in running if node not in online])
        device = quorum_device(session, online)
    if device:
        problems += view_problems(spec, device)
    link_views = links(session, online)
    problems += link_problems(spec, link_views)

    ends = min((node.ends for node in machines if node.ends and not node.gone), default="")
    if is_over(ends, datetime.now(UTC)):
        problems.append(
            f"its machines expired at {ends}, and are terminating. To extend their lifetime: fab up"
            f" {spec.name} --provider=ec2 --ttl=8h"
        )

    node_views = views.nodes(spec, [*nodes, *lost], cluster)
    joined = [view for view in node_views if view.member in ("online", *_HELD)]
    prices = inventory.prices(session, machines)
    basics = Status(
        name=spec.name,
        size=spec.size,
        quorate=bool(cluster and cluster.quorate) if look.answered else None,
        coordinator=None,
        online=len(joined) if look.answered else None,
        nodes=node_views,
        services=pacemaker.service_views(session, nodes, look),
        failures=[],
        problems=problems,
        device=device,
        price=total(prices.values()) if prices else None,
        ends=ends,
        links=link_views,
        objects=world.objects,
        dns=dns_files.names(session.spec),
        volumes=stores.views_of(VolumeView),
        redis=stores.views_of(RedisView),
        data=stores.views_of(DataView),
        lacks_devices=lacks_devices(spec),
    )
    basics = replace(
        basics, applications=[_application(spec, owner.name, basics) for owner in spec.applications]
    )
    if cluster is None:
        return replace(basics, survival=present.survival(spec, None))

    cib = pacemaker.cib(session, [node for node in nodes if node.running])
    for view in basics.services:
        if view.last_result == "failed":
            problems.append(f"{view.id}: {view.runs}. To see why: fab service.logs {spec.name} {view.id}")
    problems += reasons.problems(spec, cluster)
    problems += suspension.problems(spec.name, cib)
    of_other_tools = foreign(cib)
    facts = present.Facts(
        cluster=cluster,
        nodes=node_views,
        services=basics.services,
        volumes=basics.volumes,
        redis=basics.redis,
        device=device,
        foreign=of_other_tools,
        has_dns_problems=bool(dns_problems),
    )
    warnings = readiness.doubts(cluster, [service.id for service in spec.services])
    warnings += stores.warnings
    waiting = updates.waiting(session, online)
    warnings += updates.warnings(spec.name, waiting)
    return replace(
        basics,
        survival=present.survival(spec, facts),
        dns_kept=bool(basics.dns) and not dns_problems,
        coordinator=cluster.coordinator,
        failures=sentences(failures.whole(session, cluster.failures, cluster.online)),
        problems=[*problems, *fencing_problems(spec, cluster), *readiness.problems(spec, cluster)],
        fenced=in_force(cluster),
        holds=holds(spec.name, cluster),
        foreign=of_other_tools,
        updates={name: list(due.packages) for name, due in waiting.items() if due.packages},
        reboots=[name for name, due in waiting.items() if due.needs_reboot],
        old_libraries={name: list(due.programs) for name, due in waiting.items() if due.programs},
        warnings=warnings,
    )


def _deployment_problems(session: Session) -> list[str]:
    spec = session.spec
    return [
        f"release {release.number} of {release.service.id} is being deployed. If that was interrupted, run"
        f" the command again; to return to the last good release: fab up {spec.name}"
        for release in spec.releases
        if release.status == "pending"
    ]


def _machine_problems(session: Session, machines: Sequence[Node], lost: Sequence[Node]) -> list[str]:
    """The problems that the provider's list of machines shows."""
    spec = session.spec
    nodes = members(machines)
    problems = [_node_problem(session, node) for node in [*nodes, *lost] if node.reason]

    explained = [node for node in lost if node.reason]
    missing = spec.size - len(nodes) - len(explained)
    if problem := session.size_problem(nodes):
        problems.append(problem)
    elif missing > 0:
        problems.append(f"{missing} of {spec.size} nodes do not exist. Boot them: fab up {spec.name}")

    if problem := elsewhere.problem(session, machines):
        problems.append(problem)
    return problems + _master_problems(session, machines, nodes)


def _lost_nodes(session: Session, machines: Sequence[Node]) -> list[Node]:
    """The missing nodes while their provider still lists them; none after `down`."""
    known = session.store.state().keyed
    gone = [node for node in machines if node.role == "node" and node.gone]
    if all(machine.gone for machine in machines):
        return [node for node in gone if node.id in known]
    return gone


def _master_problems(session: Session, machines: Sequence[Node], nodes: Sequence[Node]) -> list[str]:
    """The problem of a Puppet master of the cluster's own."""
    name = session.spec.name
    absent = absent_master(session.spec, machines)
    if nodes and absent:
        remedy = "" if absent.state == "unknown" else f". To boot it: fab up {name}"
        return [f"its Puppet master {described(absent)}{remedy}"]
    if not nodes and master(machines):
        return [
            f"only its Puppet master exists. To boot the nodes: fab cluster.nodes.boot {name}; to remove the"
            f" master: fab cluster.nodes.terminate {name}"
        ]
    return []


def _node_problem(session: Session, node: Node) -> str:
    """The state of a node that does not run, with the provider's reason."""
    if node.gone:
        return f"{node.name} is {node.state} ({node.reason}). To launch a new one: fab up {session.spec.name}"
    return f"{node.name} is {node.state}: {node.reason}"

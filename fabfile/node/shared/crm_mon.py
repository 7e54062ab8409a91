"""The status of the cluster, from `crm_mon --output-as=xml` of Pacemaker 2.1 and 3.0.

Man page: crm_mon(8); the format: crm_mon-*.rng and api-result-*.rng in /usr/share/pacemaker/api.
"""

import re
import xml.etree.ElementTree as ET
from collections.abc import Collection, Mapping
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta

from .contract import (
    DOUBT_PREFIX,
    INSTANCE_SEPARATOR,
    START_FAILURE_PREFIX,
    STARTING_PREFIX,
    STOPPING_PREFIX,
    UNREADY_PREFIX,
)

# Pacemaker's scores for never and always.
_INFINITY = 1000000

# The attribute of a node that names the rolling work that it is in standby for: rolling.py.
ROLL = "sirikata-roll"
# The operation that fails if a service reports its own end (crm_resource(8), --fail).
ENDED = "asyncmon"
_SERVICE_AGENT = "ocf:sirikata:service"
_PENDING_CALL = -1  # the number of an operation that has not ended


class NoStatus(Exception):
    """crm_mon has printed an error, or something else than its XML."""


@dataclass(frozen=True, kw_only=True)
class MemberState:
    """A member of the cluster, as its coordinator sees it.

    online   it takes part and can run resources, unless `standby` or `maintenance`
    pending  it is joining
    unclean  its state is unknown: it must be fenced before its resources may start elsewhere
    roll     the value of its attribute ROLL; empty: it has none, or is not online
    expected it has not shut down in due form
    leaving  it is shutting down
    """

    name: str
    online: bool
    standby: bool = False
    maintenance: bool = False
    pending: bool = False
    unclean: bool = False
    roll: str = ""
    expected: bool = field(default=False, compare=False)
    leaving: bool = field(default=False, compare=False)

    @property
    def idle(self) -> bool:
        """Whether it is online but runs no resources, as requested."""
        return self.online and (self.standby or self.maintenance)


# The roles of a resource that runs; the last two are those of promotable copies.
RUNNING = ("Started", "Promoted", "Unpromoted")


@dataclass(frozen=True, kw_only=True)
class ResourceState:
    """A resource, or one instance of it.

    instance  Pacemaker's id of a copy that may share its node with others, such as worker:2; else empty
    role      its current state: Started, Stopped, Starting, ...
    target    its requested role; empty: Started
    failed    its last operation failed
    blocked   it could not be stopped, so the cluster leaves it alone until its failure is cleaned up
    nodes     where it is active, by name
    within    the group, clone or bundle that it belongs to, by id; empty: none
    settled_role  its role apart from the operation that is `pending`, such as Starting
    container     what `within` is: group, clone, promotable or bundle
    orphaned      it was removed from the configuration, and has not stopped yet
    is_detached   its start or stop goes on in the background, so Pacemaker does not wait for it
    has_vanished  Pacemaker takes it for running, but its node has no process of it; it counts as `failed`
    """

    id: str
    agent: str
    role: str
    target: str
    active: bool
    failed: bool
    managed: bool
    blocked: bool
    nodes: tuple[str, ...]
    within: str = ""
    instance: str = ""
    settled_role: str = field(default="", compare=False)
    pending: str = field(default="", compare=False)
    container: str = field(default="", compare=False)
    orphaned: bool = field(default=False, compare=False)
    is_detached: bool = field(default=False, compare=False)
    has_vanished: bool = field(default=False, compare=False)

    @property
    def needs_unit(self) -> bool:
        """Whether it is a service that should have a unit now, under a name that systemd does not escape."""
        is_running = self.role == "Started" and not self.failed
        return is_running and self.agent == _SERVICE_AGENT and bool(re.fullmatch(r"[A-Za-z0-9_.-]+", self.id))

    def has(self, mark: "Unready") -> bool:
        """Whether an attribute of a node is about this instance, if it is on that node."""
        return mark.resource == self.id and self.instance in ("", mark.instance)

    def is_among(self, units: Collection[str]) -> bool:
        """Whether one of those ids, which are as Pacemaker gives them to the agent, is its own."""
        return self.instance in units if self.instance else self.id in map(without_instance, units)

    @property
    def fences(self) -> bool:
        return self.agent.startswith("stonith:")


@dataclass(frozen=True, kw_only=True)
class Failure:
    """An operation that failed and has not been cleaned up.

    operation  for example `start` or `monitor`
    reason     the agent's reason, else the meaning of its exit code
    when       as crm_mon writes it, in UTC
    seconds    how long it took
    name       Pacemaker's, such as web_monitor_10000; `call`: its number on that node
    exit_code  the agent's; `is_explained`: the agent gave a reason
    """

    resource: str
    node: str
    operation: str
    reason: str
    when: str
    seconds: float = 0
    name: str = field(default="", compare=False)
    call: str = field(default="", compare=False)
    exit_code: str = field(default="", compare=False)
    is_explained: bool = field(default=False, compare=False)
    instance: str = ""


@dataclass(frozen=True, kw_only=True)
class Unready:
    """A failure of the probe `ready`, which the last monitor of a service on that node has found."""

    resource: str
    node: str
    reason: str
    instance: str = ""


@dataclass(frozen=True, kw_only=True)
class Ban:
    """A constraint that keeps a resource off a node altogether."""

    constraint: str
    resource: str
    node: str


@dataclass(frozen=True, kw_only=True)
class FailCount:
    """The failures of a resource on a node; at `threshold` it is banned there until they are cleared."""

    resource: str
    node: str
    count: int
    threshold: int


@dataclass(frozen=True, kw_only=True)
class FenceEvent:
    """One attempt to fence a node, the `target`.

    action    reboot, off or on
    status    success, failed or pending
    delegate  the node that carried it out; empty while nobody has
    origin    the node that requested it; `client`: its program, pacemaker-controld for the cluster itself
    when      its end, as Pacemaker writes it, in UTC; empty while it is pending
    reason    why it failed, if Pacemaker reports it
    time      its end in seconds since 1970, with their fraction; 0 while it is pending
    """

    action: str
    target: str
    status: str
    delegate: str = ""
    origin: str = ""
    client: str = ""
    when: str = ""
    reason: str = ""
    time: float = field(default=0, compare=False)

    @property
    def by_cluster(self) -> bool:
        """Whether the cluster itself requested it, not the user."""
        return self.client.startswith("pacemaker-controld")

    def within(self, seconds: float, now: datetime) -> bool:
        """Whether it succeeded within that many seconds."""
        if self.status != "success" or not self.when:
            return False
        ended = datetime.fromisoformat(self.when).replace(tzinfo=UTC)
        return now - ended <= timedelta(seconds=seconds)


@dataclass(frozen=True, kw_only=True)
class ClusterStatus:
    """The whole cluster.

    coordinator   None while there is none
    maintenance   Pacemaker does not start, stop or move resources
    halted        all resources are stopped by an option
    fence_events  the latest first
    doubts        why the probes of running services prove nothing, although they succeed
    guests        the remote nodes and bundles of other tools that are online, by name
    mixed         the online nodes do not all have the same version in the CIB, or some have none
    """

    quorate: bool
    coordinator: str | None
    fencing: bool
    maintenance: bool
    nodes: tuple[MemberState, ...]
    resources: tuple[ResourceState, ...]
    failures: tuple[Failure, ...]
    bans: tuple[Ban, ...] = ()
    fail_counts: tuple[FailCount, ...] = ()
    # The reason of the last start that has failed in the background.  It stays when the failure expires.
    start_failures: tuple[Unready, ...] = ()
    fence_events: tuple[FenceEvent, ...] = ()
    halted: bool = False
    unready: tuple[Unready, ...] = ()
    doubts: tuple[Unready, ...] = ()
    guests: tuple[str, ...] = ()
    mixed: bool = False

    @property
    def devices(self) -> tuple[ResourceState, ...]:
        return tuple(resource for resource in self.resources if resource.fences)

    @property
    def working(self) -> set[str]:
        """The ids of the fence devices that work.  One that is starting is already active."""
        started = [device for device in self.devices if device.active and device.role == "Started"]
        return {device.id for device in started if not device.failed}

    @property
    def untried(self) -> set[str]:
        """The ids of the fence devices that are starting, and have not failed before."""
        failed = {failure.resource for failure in self.failures}
        return {device.id for device in self.devices if device.role == "Starting"} - failed

    @property
    def fenced(self) -> bool:
        """Whether fencing is on and has a device."""
        return self.fencing and bool(self.devices)

    @property
    def unclean(self) -> tuple[str, ...]:
        """The names of members that must be fenced before their resources may start elsewhere."""
        return tuple(node.name for node in self.nodes if node.unclean)

    @property
    def online(self) -> tuple[str, ...]:
        """The names of the members that are online, in crm_mon's order."""
        return tuple(node.name for node in self.nodes if node.online)

    def resource(self, resource_id: str) -> ResourceState | None:
        """The resource of that id, or None; copies on several nodes as one, with the leading one first."""
        copies = [resource for resource in self.resources if resource.id == resource_id]
        if len(copies) < 2:
            return copies[0] if copies else None
        # A copy is already active while it starts, and must not hide one that runs.
        copies.sort(key=lambda each: (each.role != "Promoted", not each.active, each.role not in RUNNING))
        return replace(
            copies[0],
            nodes=tuple(node for each in copies for node in each.nodes),
            failed=any(each.failed for each in copies),
            blocked=any(each.blocked for each in copies),
        )

    def checked(self, units: Mapping[str, Collection[str]]) -> "ClusterStatus":
        """The status, in which no service runs on a node that lacks its unit.  `units`: ids, by node."""
        resources = []
        for resource in self.resources:
            lacks_unit = any(node in units and not resource.is_among(units[node]) for node in resource.nodes)
            has_vanished = resource.needs_unit and lacks_unit
            resources.append(replace(resource, failed=True, has_vanished=True) if has_vanished else resource)
        return replace(self, resources=tuple(resources))

    def member(self, name: str) -> MemberState | None:
        return next((member for member in self.nodes if member.name == name), None)

    def on(self, node: str) -> tuple[str, ...]:
        """The ids of the resources that are active on the node of that name, except fence devices."""
        return tuple(dict.fromkeys(r.id for r in self.resources if node in r.nodes and not r.fences))


def without_instance(resource: str) -> str:
    """The id of a service, from that of one of its copies."""
    return resource.partition(INSTANCE_SEPARATOR)[0]


def _instance(resource: str) -> str:
    return resource if INSTANCE_SEPARATOR in resource else ""


def parse(xml: str) -> ClusterStatus:
    """The output of crm_mon.  Raises NoStatus with its message if there is no status."""
    try:
        root = ET.fromstring(xml)
    except ET.ParseError as error:
        said = xml.strip().splitlines()
        raise NoStatus(f"Pacemaker's status cannot be read: {said[-1] if said else error}") from error
    status = root.find("status")
    if status is not None and status.get("code", "0") != "0":
        words = [error.text or "" for error in status.iter("error")] or [status.get("message", "")]
        raise NoStatus(f"Pacemaker does not respond: {'; '.join(words)}")
    dc, options = root.find("summary/current_dc"), root.find("summary/cluster_options")
    if dc is None or options is None:
        missing = "current_dc" if dc is None else "cluster_options"
        raise NoStatus(f"Pacemaker's status has no {missing}: this is not crm_mon's XML")
    _correct_long_starts(root)
    rolls = {
        node.get("name", ""): attribute.get("value", "")
        for node in root.iterfind("node_attributes/node")
        for attribute in node.iterfind(f"attribute[@name='{ROLL}']")
    }
    nodes = [
        MemberState(
            name=node.get("name", ""),
            online=_yes(node, "online") and not _yes(node, "pending"),
            # Pacemaker reports this for every joining node, too.
            standby=not _yes(node, "pending") and (_yes(node, "standby") or _yes(node, "standby_onfail")),
            maintenance=_yes(node, "maintenance"),
            pending=_yes(node, "pending"),
            unclean=_yes(node, "unclean"),
            roll=rolls.get(node.get("name", ""), ""),
            expected=_yes(node, "expected_up"),
            leaving=_yes(node, "shutdown"),
        )
        for node in root.iterfind("nodes/node")
        # Bundles and remote nodes of other tools are listed as nodes, too, but are not members.
        if node.get("type") != "remote"
    ]
    resources = [
        ResourceState(
            id=without_instance(resource.get("id", "")),
            instance=_instance(resource.get("id", "")),
            agent=resource.get("resource_agent", ""),
            # A resource that is being monitored keeps its role.
            role=resource.get("role" if resource.get("pending", "") in ("", "Monitoring") else "pending", ""),
            target=resource.get("target_role", "").capitalize(),
            active=_yes(resource, "active"),
            failed=_yes(resource, "failed"),
            managed=resource.get("managed") != "false",
            blocked=_yes(resource, "blocked"),
            nodes=tuple(node.get("name", "") for node in resource.iterfind("node")),
            within="" if top is resource else top.get("id", ""),
            settled_role=resource.get("role", ""),
            pending=resource.get("pending", ""),
            container=_container(top),
            orphaned=_yes(resource, "orphaned"),
        )
        for top in root.iterfind("resources/*")
        for resource in top.iter("resource")
    ]
    resources = _with_starts(resources, _unready(root, STARTING_PREFIX))
    resources = _with_stops(resources, _unready(root, STOPPING_PREFIX))
    start_failures = _unready(root, START_FAILURE_PREFIX)
    failures = []
    for each in root.iterfind("failures/failure"):
        # svc_monitor_10000: the resource's id may itself contain underscores.
        own, _, operation = each.get("op_key", "").rpartition("_")[0].rpartition("_")
        failure = Failure(
            resource=without_instance(each.get("id", "") or own),
            instance=_instance(own),
            node=each.get("node", ""),
            operation=each.get("task", "") or operation,
            reason=each.get("exitreason", "") or each.get("exitstatus", ""),
            when=each.get("last-rc-change", ""),
            seconds=int(each.get("exec") or 0) / 1000,
            name=each.get("op_key", ""),
            call=each.get("call", ""),
            exit_code=each.get("exitcode", ""),
            is_explained=bool(each.get("exitreason")),
        )
        failures.append(_described(failure, start_failures))
    return ClusterStatus(
        quorate=_yes(dc, "with_quorum"),
        mixed=_yes(dc, "mixed_version"),
        coordinator=dc.get("name") if _yes(dc, "present") else None,
        fencing=_yes(options, "stonith-enabled"),
        maintenance=_yes(options, "maintenance-mode"),
        halted=_yes(options, "stop-all-resources"),
        nodes=tuple(nodes),
        resources=tuple(resources),
        failures=tuple(failures),
        start_failures=start_failures,
        bans=tuple(
            Ban(constraint=ban.get("id", ""), resource=ban.get("resource", ""), node=ban.get("node", ""))
            for ban in root.iterfind("bans/ban")
            if int(ban.get("weight", "0")) <= -_INFINITY
        ),
        fail_counts=tuple(
            FailCount(
                resource=without_instance(resource.get("id", "")),
                node=node.get("name", ""),
                count=int(resource.get("fail-count", "").replace("INFINITY", str(_INFINITY))),
                threshold=int(resource.get("migration-threshold", "0")),
            )
            for node in root.iterfind("node_history/node")
            for resource in node.iterfind("resource_history[@fail-count]")
        ),
        fence_events=events(root),
        unready=_unready(root, UNREADY_PREFIX),
        doubts=_unready(root, DOUBT_PREFIX),
        guests=_guests(root),
    )


def _with_starts(resources: list[ResourceState], marks: tuple[Unready, ...]) -> list[ResourceState]:
    """The resources, with the role Starting for those whose start goes on in the background."""
    corrected = []
    for resource in resources:
        is_marked = any(resource.has(mark) and resource.nodes == (mark.node,) for mark in marks)
        if is_marked and resource.role != "Stopping" and not resource.failed:
            resource = replace(resource, role="Starting", pending="Starting", is_detached=True)
        corrected.append(resource)
    return corrected


def _with_stops(resources: list[ResourceState], marks: tuple[Unready, ...]) -> list[ResourceState]:
    """The resources, with those that are still stopping.  Such a stop hides a start that waits for it."""
    resources = list(resources)
    for mark in marks:
        copies = [resource for resource in resources if resource.id == mark.resource]
        if not copies:
            continue
        instances = [copy for copy in copies if copy.has(mark)]
        if not instances:  # Pacemaker has forgotten a copy above a lowered number already
            instances = [replace(copies[0], instance=mark.instance, active=False, failed=False, nodes=())]
            resources += instances
        # Any stopped instance of a clone can stand for the one that stops.
        instance = min(instances, key=lambda each: (mark.node not in each.nodes, each.active))
        if instance.blocked:
            continue
        stopping = replace(
            instance, role="Stopping", pending="Stopping", active=True, nodes=(mark.node,), is_detached=True
        )
        is_waiting = instance.role == "Starting" and not instance.within
        if instance.active and mark.node not in instance.nodes and not is_waiting:
            resources.append(stopping)
        else:
            resources[resources.index(instance)] = stopping
    return resources


def _described(failure: Failure, start_failures: tuple[Unready, ...]) -> Failure:
    """A failure, as that of a start if it is one.  Pacemaker takes these for the end of a running service."""
    for mark in start_failures:
        parts = re.fullmatch(r"(\d+) (\d+\.\d+) (.*)", mark.reason)
        is_same = (mark.resource, mark.instance, mark.node) == (
            failure.resource,
            failure.instance,
            failure.node,
        )
        if parts and is_same and failure.operation == ENDED:
            return replace(
                failure,
                operation="start",
                exit_code=parts[1],
                seconds=float(parts[2]),
                reason=parts[3].encode().decode("unicode_escape", errors="replace"),
                is_explained=True,
            )
    return failure


def _unfinished_starts(root: ET.Element) -> set[tuple[str, str]]:
    """Each resource with a node on which its start is under way, or is its last operation and has failed."""
    starts = set()
    for node in root.iterfind("node_history/node"):
        for history in node.iterfind("resource_history"):
            calls = {int(operation.get("call") or 0): operation for operation in history}
            last = calls.get(_PENDING_CALL, calls.get(max(calls, default=0)))
            if last is not None and last.get("task") == "start" and last.get("rc", "0") != "0":
                starts.add((history.get("id", ""), node.get("name", "")))
    return starts


def _correct_long_starts(root: ET.Element) -> None:
    """Give the role Starting back to resources that Pacemaker shows as started too early.

    It takes a start that has lasted for `failure-timeout` for a failure that has expired, and ignores it.
    """
    starts = _unfinished_starts(root)
    for resource in root.iterfind("resources//resource[@role='Started']"):
        places = {(resource.get("id", ""), node.get("name", "")) for node in resource.iterfind("node")}
        if not starts.isdisjoint(places) and not _yes(resource, "failed"):
            resource.set("role", "Starting")


def _container(top: ET.Element) -> str:
    if top.tag == "resource":
        return ""
    return "promotable" if _yes(top, "multi_state") else top.tag


def _guests(root: ET.Element) -> tuple[str, ...]:
    names = []
    for node in root.iterfind("nodes/node[@type='remote']"):
        if _yes(node, "online") and not _yes(node, "unclean"):
            names.append(node.get("name", ""))
    return tuple(names)


def _unready(root: ET.Element, prefix: str) -> tuple[Unready, ...]:
    failures = []
    for node in root.iterfind("node_attributes/node"):
        for attribute in node.iterfind("attribute"):
            name = attribute.get("name", "")
            if name.startswith(prefix):
                failure = Unready(
                    resource=without_instance(name.removeprefix(prefix)),
                    instance=_instance(name.removeprefix(prefix)),
                    node=node.get("name", ""),
                    reason=attribute.get("value", ""),
                )
                failures.append(failure)
    return tuple(failures)


def _yes(element: ET.Element, name: str) -> bool:
    return element.get(name) == "true"


def events(root: ET.Element) -> tuple[FenceEvent, ...]:
    """The attempts in crm_mon's XML, the latest first, as crm_mon has them."""
    return tuple(
        FenceEvent(
            action=event.get("action", ""),
            target=event.get("target", ""),
            status=event.get("status", ""),
            delegate=event.get("delegate", ""),
            origin=event.get("origin", ""),
            client=event.get("client", "").partition(".")[0],
            # Without fractions of a second: `2026-11-30 17:23:20`.
            when=event.get("completed", "").partition(".")[0].removesuffix("Z"),
            reason=event.get("exit-reason", ""),
            time=_timestamp(event.get("completed", "")),
        )
        for event in root.iterfind("fence_history/fence_event")
    )


def _timestamp(text: str) -> float:
    """The seconds since 1970 of a time in UTC, such as `2026-11-30 17:23:20.123456Z`; 0 if it is none."""
    match = re.match(r"(\d+-\d+-\d+ \d+:\d+:\d+)(\.\d+)?", text)
    if match is None:
        return 0
    return datetime.fromisoformat(match[1]).replace(tzinfo=UTC).timestamp() + float(match[2] or 0)

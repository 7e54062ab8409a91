"""Why a service does not run, and which settings keep Pacemaker from acting: sentences, with the next step.

Man pages: pacemaker-schedulerd(7) for the options; "Standby", "Maintenance" in Pacemaker Explained.
"""

import re
from collections.abc import Collection, Sequence
from dataclasses import replace

from ...node.shared.contract import ACCOUNT_PREFIX
from ...node.shared.crm_mon import ENDED as ENDED
from ..report import listed
from ..spec.capabilities import names_of
from ..spec.cluster import ClusterSpec
from ..spec.service import Service, database_of, stop_seconds
from ..spec.types import required_capability
from .addresses import resource_id
from .constraints import CAPABLE
from .rolling import held_for
from .status import RUNNING, ClusterStatus, Failure, MemberState, ResourceState

# The bytes that Pacemaker keeps of the reason which an agent gives for a failure.
_REASON = 128
# How our agent replaces characters in that reason: node/ocf.py.
_HARMLESS = str.maketrans('\t"<>&', " '()+")
# Separates the cause of a failed start from the service's last output: node/service/agent.py.
_OUTPUT = ". It wrote: "
_OUTPUT_PATH = re.compile(r"/dev/std(out|err)|/(dev|proc/self)/fd/[12]\b")
# The journal is a socket, and a log file may belong to root.
_CANNOT_OPEN = re.compile("no such device or address|permission denied", re.IGNORECASE)
_FORBIDDEN = re.compile("permission denied|not permitted|EACCES|(as|be) root", re.IGNORECASE)


def reasons(spec: ClusterSpec, service: Service, found: ClusterStatus) -> tuple[str, ...]:
    """Why a service of the cluster does not run."""
    name = spec.name
    resource = found.resource(service.id)
    if resource is None:
        return (f"the cluster does not know it. To add it again: fab up {name}",)
    own = {service.id, resource_id(service.address)}
    failures = [failure for failure in found.failures if failure.resource in own]
    said = sentences(failures)
    said += output_advice(service, [failure.reason for failure in failures])
    said += _vanished(spec, service.id, found)
    if resource.blocked:
        said.append(
            "it could not be stopped, so Pacemaker no longer manages it. Stop it manually, then: fab"
            f" service.cleanup {name} {service.id}"
        )
    if resource.target == "Stopped":
        said.append(f"a command has stopped it. To start it: fab service.start {name} {service.id}")
    if not found.quorate:
        said.append("the cluster has no quorum, so it runs no services")
    elif found.fencing and found.unclean:
        lost = ", ".join(found.unclean)
        said.append(f"services of {lost} do not start elsewhere before {lost} is fenced")
    if not (resource.target == "Stopped" or resource.nodes):
        said += _in_flight(spec, service, found)
    return (*said, *_obstacles(spec, service, found, holds(name, found, [service.id])))


def problems(spec: ClusterSpec, found: ClusterStatus) -> list[str]:
    """The services that have no process or cannot start, with reasons that the status has nowhere else."""
    lines = []
    for service in spec.services:
        lines += [f"{service.id} has failed: {reason}" for reason in _vanished(spec, service.id, found)]
        resource = found.resource(service.id)
        is_wanted = resource is not None and resource.managed and resource.target != "Stopped"
        if resource and is_wanted and not resource.nodes and found.quorate and not found.halted:
            obstacles = _obstacles(spec, service, found, [])
            lines += [f"{service.id} does not run: {'; '.join(obstacles)}"] if obstacles else []
    return lines


def _vanished(spec: ClusterSpec, service_id: str, found: ClusterStatus) -> list[str]:
    instances = [resource for resource in found.resources if resource.id == service_id]
    nodes = [node for instance in instances if instance.has_vanished for node in instance.nodes]
    if not nodes:
        return []
    return [
        f"it has no process on {listed(nodes)}, and Pacemaker has not restarted it yet. To see its output:"
        f" fab service.logs {spec.name} {service_id}"
    ]


def _obstacles(spec: ClusterSpec, service: Service, found: ClusterStatus, held: Sequence[str]) -> list[str]:
    """The nodes and other services that a service lacks.  `held`: the settings that keep it from starting."""
    why = held or _place(spec, service, found)

    waits = [(f"it runs after {other}", other) for other in service.after]
    waits += [(f"it depends on {other}", other) for other in service.depends_on]
    waits += [(f"it shares the node of {other}", other) for other in service.beside]
    needed = []
    database = found.resource(database_of(service))
    if service.database and (database is None or database.role != "Promoted"):
        needed.append(f"it starts after the database {database_of(service)}, which has no primary")
    for what, other in waits:
        needs = found.resource(other)
        if needs is None or needs.role not in RUNNING or not needs.nodes:
            halted = f": {stopped(spec.name, needs)}" if needs and needs.target == "Stopped" else ""
            needed.append(f"{what}, which does not run{halted}")
    return [*why, *needed, *([] if why else _nowhere(spec, service, found))]


def _place(spec: ClusterSpec, service: Service, found: ClusterStatus) -> list[str]:
    """Why none of the nodes that it is bound to starts it."""
    word, kept = required_capability(service.on), [f"node{service.on}"] if not service.failover else []
    capable = names_of(spec, word)
    places = [member for member in found.nodes if member.online and member.name in (kept or capable)]
    if not (kept or word) or not all(member.idle for member in places):
        return []
    if places:
        return [f"it can only run on {each.name}. {node_hold(spec.name, each)}" for each in places]
    if kept:
        return [f"it is bound to {kept[0]}, which is not online"]
    have = ", ".join(capable) or "none"
    return [f"no online node has the capability {word} (nodes that have it: {have})"]


def sentences(failures: Sequence[Failure]) -> list[str]:
    """Failed operations as sentences; failures with one cause on several nodes are combined."""
    alike: dict[tuple[str, str, str], list[Failure]] = {}
    for failure in failures:
        alike.setdefault((failure.resource, failure.operation, cause(failure.reason)), []).append(failure)
    lines = []
    for (resource, operation, _), each_of in alike.items():
        reason = each_of[0].reason
        where = ", ".join(sorted({each.node for each in each_of}))
        what = f"{operation} on {where} failed: {_whole(reason)}"
        if operation == ENDED:
            what = f"it exited on {where}; see its log"
        lines.append(f"{resource}: {what} ({max(each.when for each in each_of)})")
    return lines


def output_advice(service: Service, lines: Sequence[str]) -> list[str]:
    """What to write instead, if these last words of a service say that it could not open something."""
    for line in lines:
        path = _OUTPUT_PATH.search(line)
        if path and _CANNOT_OPEN.search(line):
            return [
                f"it can open {path[0]} only if its output is a pipe. Write its command as:"
                " /bin/bash -c 'exec COMMAND &> >(trap \"\" TERM; cat)'"
            ]
    if service.user.startswith(ACCOUNT_PREFIX) and any(map(_FORBIDDEN.search, lines)):
        return [
            f"it runs as {service.user}, not as root. It can write to its home /var/lib/{service.user}, and"
            " to its volumes and scratch folders. A port below 1024 needs 'low-ports: true'. If it needs"
            " all rights, give it 'user: root'"
        ]
    return []


def _whole(reason: str) -> str:
    """A reason; if Pacemaker has cut it off, up to its last whole word, with the place of the rest."""
    if not is_cut_off(reason):
        return reason
    return f"{reason.rsplit(' ', 1)[0]} …; see its log"


def is_cut_off(reason: str) -> bool:
    """Whether Pacemaker has dropped the end of an agent's reason."""
    return len(reason.encode()) == _REASON


def cause(reason: str) -> str:
    """A reason without the output of the service."""
    return reason.partition(_OUTPUT)[0]


def completed(failure: Failure, logged: Sequence[str]) -> Failure:
    """A failure with its whole reason, if that is among the lines of templates/services/last-errors.sh."""
    if not is_cut_off(failure.reason):
        return failure
    beginning = f"{failure.resource} {failure.reason[:-1]}"  # its last character may be cut in two
    for line in reversed(logged):
        if line.translate(_HARMLESS).startswith(beginning):
            return replace(failure, reason=line.partition(" ")[2])
    return failure


def _in_flight(spec: ClusterSpec, service: Service, found: ClusterStatus) -> list[str]:
    """Starts and stops of other services in progress, which Pacemaker waits for."""
    lines = []
    for resource in found.resources:
        if resource.id == service.id or resource.role not in ("Starting", "Stopping") or resource.is_detached:
            continue
        other, starts = spec.service(resource.id), resource.role == "Starting"
        limit = f" (at most {other.start_timeout if starts else stop_seconds(other)} s)" if other else ""
        place = f" on {' '.join(resource.nodes)}" if resource.nodes else ""
        what = "start" if starts else "stop"
        lines.append(f"{service.id} waits for the {what} of {resource.id}{place} to finish{limit}")
    return lines


def _nowhere(spec: ClusterSpec, service: Service, found: ClusterStatus) -> list[str]:
    """The reasons for each node, if the service cannot run on any online node."""
    idle = [node_hold(spec.name, node) for node in found.nodes if node.idle]
    usable = [node.name for node in found.nodes if node.online and not node.idle]
    if not usable:
        return idle or ["no node is online"]

    # Nodes, and a reason why the service cannot run there
    excluded: list[tuple[Collection[str], str]] = []
    if word := required_capability(service.on):
        lacking = {*found.online}.difference(names_of(spec, word))
        excluded.append((lacking, f"it lacks the capability {word}"))
    excluded += [
        ([ban.node], f"the constraint {ban.constraint} excludes it")
        for ban in found.bans
        if ban.resource == service.id and not ban.constraint.startswith(f"{service.id}.{CAPABLE}")
    ]
    for other in spec.services:
        resource = found.resource(other.id)
        if resource and (service.id in other.apart_from or other.id in service.apart_from):
            excluded.append((resource.nodes, f"it must not share a node with {other.id}, which runs there"))
    for beside in service.beside:
        if (resource := found.resource(beside)) and resource.nodes:
            why = f"it must share the node of {beside}, which runs on {' '.join(resource.nodes)}"
            excluded.append(({*found.online}.difference(resource.nodes), why))
    for fails in found.fail_counts:
        if fails.resource == service.id and 0 < fails.threshold <= fails.count:
            # INFINITY, which is 1000000 here, stands for what Pacemaker does not try again.
            often = f"{fails.count} times" if fails.count < 1000000 else "for good"
            cleanup = f"fab service.cleanup {spec.name} {service.id}"
            excluded.append(([fails.node], f"it failed {often} there; to try again at once: {cleanup}"))

    alike: dict[str, list[str]] = {}
    for node in usable:
        alike.setdefault("; ".join(why for nodes, why in excluded if node in nodes), []).append(node)
    if "" in alike:
        return []
    return [*(f"not on {', '.join(nodes)}: {why}" for why, nodes in alike.items()), *idle]


def holds(name: str, found: ClusterStatus, ids: Collection[str] | None = None) -> list[str]:
    """The settings that keep Pacemaker from acting; with `ids`, from acting on those resources."""
    if ids is None:
        ids = {each.id for each in found.resources}
        nodes = [member for member in found.nodes if member.standby or member.maintenance]
    else:
        places = {node for each in found.resources if each.id in ids for node in each.nodes}
        nodes = [member for member in found.nodes if member.maintenance and member.name in places]
    said = []
    if found.maintenance:
        said.append(
            f"{name} is in maintenance: Pacemaker does not start, stop or move services. To end it: fab"
            f" cluster.maintenance {name} off"
        )
    if found.halted:
        index = next(iter(found.online), "node0").removeprefix("node")
        said.append(
            f"{name} runs no services, because of the option stop-all-resources. To remove it: fab"
            f" cluster.nodes.run {name} 'sudo crm_attribute --name stop-all-resources --delete' --on={index}"
        )
    said += [node_hold(name, node) for node in nodes]
    idle = {member.name for member in found.nodes if member.maintenance}
    # A resource that could not be stopped is unmanaged, too, but that is a failure.
    alone = [
        each.id
        for each in found.resources
        if each.id in ids and not (each.managed or each.blocked or idle.intersection(each.nodes))
    ]
    alone = list(dict.fromkeys(alone))
    if alone and not found.maintenance:
        which, whose = ("ID", " for each") if alone[1:] else (alone[0], "")
        said.append(
            f"{listed(alone)} {'are' if alone[1:] else 'is'} in maintenance: Pacemaker does not monitor or"
            f" stop {'them' if alone[1:] else 'it'}. To end it{whose}: fab cluster.maintenance {name} off"
            f" --service={which}"
        )
    return said


def node_hold(name: str, member: MemberState) -> str:
    """Why a member that is in standby or in maintenance starts no services."""
    index = member.name.removeprefix("node")
    if member.maintenance:
        return (
            f"{member.name} is in maintenance: Pacemaker does not start, stop or move its services. To end"
            f" it: fab cluster.maintenance {name} off --node={index}"
        )
    end = f"fab cluster.nodes.standby {name} {index} --off"
    if not (work := held_for(member.roll)):
        return f"{member.name} is in standby, so it runs no services. To end it: {end}"
    return (
        f"{member.name} is in standby for a task that takes one node at a time, which is in progress or was"
        f" interrupted. To resume it: fab cluster.roll {name} --{work}{'=COMMAND' * (work == 'run')}; to end"
        f" the standby alone: {end}"
    )


def stopped(name: str, resource: ResourceState) -> str:
    return f"a command has stopped {resource.id}. To start it: fab service.start {name} {resource.id}"

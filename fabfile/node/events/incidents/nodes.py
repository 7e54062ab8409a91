"""The rules about nodes: which are lost and which have only left, and when a loss is reported."""

from ...shared.alerts import Event
from ..review import Review, listed
from ..state import Member
from ..status import Fencing, Node

# All in seconds.
_SAME_FENCING = 2  # each node notes its own time for the same fencing
_FENCING_LAG = 5  # for which a fenced node may still be listed as online
_EXCUSE = 30
_MISSING = 10  # without its Pacemaker, while its Corosync runs
_JOINING = 120
_ABSENCE = 15 * 60  # after a shutdown; a rolling upgrade takes less
_STABLE = 5  # online before a loss is resolved
# A message says how the cluster has reacted, so it waits for the fencing and for the services.
_WAIT_FOR_STARTS = 6
_WAIT_AFTER_FAILED_FENCING = 8
_LONGEST_WAIT = 30
_NAMED_SERVICES = 5


def follow(review: Review) -> None:
    """Update the members, before the places of resources change."""
    state = review.state
    is_first = not state.members
    for name in state.members.keys() - review.status.nodes.keys():
        del state.members[name]
        review.resolve("node", name, f"{name} was removed from the cluster")

    lost = [name for name, member in state.members.items() if member.status == "lost"]
    has_any_returned = any(review.status.nodes[name].online for name in lost)
    for name, node in review.status.nodes.items():
        if name not in state.members:
            history = [fencing.time for fencing in review.status.fencings if fencing.node == name]
            status = "online" if is_first and node.online else "left"
            state.members[name] = Member(status, review.now, fenced_at=max([review.now - _EXCUSE, *history]))
        _follow_node(review, name, node, has_any_returned=has_any_returned)
    _follow_boots(review)


def _follow_node(review: Review, name: str, node: Node, *, has_any_returned: bool) -> None:
    member = review.state.members[name]
    fenced = _follow_fencing(review, name, member)
    is_excused = review.now < member.excused

    if node.online and not fenced and review.now - member.fenced_at > _FENCING_LAG:
        if member.status in ("lost", "left"):
            review.events.append(Event(review.now, "node-joined", name))
            member.since = review.now
            member.excused = 0
        member.status = "online"
        return

    if member.status == "online":
        _go_missing(review, name, fenced)
    # After a blackout, Pacemaker has forgotten how a node has gone.
    # A node that has just returned may be the coordinator, and has never known it.
    is_clean = node.clean and not fenced and not _restarted(review) and not has_any_returned
    has_shut_down = is_clean and _is_gone(review, name, node)
    if member.status == "missing" and (is_excused or has_shut_down):
        member.status = "left"
        member.boot = ""
        review.events.append(Event(member.since, "node-left", name))
    elif member.status == "missing" and (fenced or _is_gone(review, name, node)):
        lose(review, name)
    elif member.status == "left" and fenced and not is_excused:
        member.since = min(fenced.time, review.noticed(f"lost {name}", within=_LONGEST_WAIT))
        lose(review, name)

    if fenced:
        member.fencing = "success"
        severity = "info" if is_excused else "warning"
        detail = "on request" if is_excused else ""
        review.events.append(Event(fenced.time, "node-fenced", name, severity, detail=detail))
    elif member.status == "lost" and not member.fencing and _fencing_failed(review, name):
        member.fencing = "failed"
        review.events.append(Event(review.now, "fencing-failed", name, "critical"))


def _follow_fencing(review: Review, name: str, member: Member) -> Fencing | None:
    """The fencing of a node since the last review, if any."""
    fenced = None
    for fencing in review.status.fencings:
        is_new = fencing.result == "success" and fencing.time > member.fenced_at + _SAME_FENCING
        if fencing.node != name or not (is_new or fencing.result == "pending"):
            continue
        if fencing.requested and member.status in ("online", "missing"):
            member.excused = review.now + _EXCUSE
        if is_new and (fenced is None or fencing.time > fenced.time):
            fenced = fencing
    if fenced:
        member.fenced_at = fenced.time
    return fenced


def _go_missing(review: Review, name: str, fenced: Fencing | None = None) -> None:
    member = review.state.members[name]
    member.status = "missing"
    member.since = review.noticed(f"lost {name}", within=_LONGEST_WAIT)
    if fenced:
        member.since = min(member.since, fenced.time)
    member.fencing = ""
    member.displaced = []
    for resource, place in review.state.places.items():
        if place.node == name and place.kind in ("service", "database", "promotable"):
            member.displaced.append(resource)


def _is_gone(review: Review, name: str, node: Node) -> bool:
    """Whether an offline node is gone.  A new coordinator lists living ones as offline for a moment."""
    missing_for = review.now - review.state.members[name].since
    if node.joining:
        return missing_for >= _JOINING
    return name not in review.reports or missing_for >= _MISSING


def _fencing_failed(review: Review, name: str) -> bool:
    since = review.state.members[name].since - _SAME_FENCING
    attempts = [fencing for fencing in review.status.fencings if fencing.node == name]
    return any(fencing.result == "failed" and fencing.time >= since for fencing in attempts)


def lose(review: Review, name: str) -> None:
    """Count a node as lost, and have that reported."""
    miss(review, name)
    member = review.state.members[name]
    member.lost_at = member.since
    review.events.append(Event(member.since, "node-lost", name, "critical"))


def miss(review: Review, name: str) -> None:
    """Count a node as lost, without a word: a minority cannot tell whether it is the one that is cut off."""
    member = review.state.members[name]
    if member.status == "online":
        _go_missing(review, name)
    member.status = "lost"
    member.boot = ""
    member.lost_at = 0


def record_missed(review: Review) -> None:
    """Call it when the quorum returns.  The losses were real, or a majority had replaced this state."""
    for name, member in review.state.members.items():
        if member.status == "lost" and not member.lost_at and not review.is_open("node", name):
            review.events.append(Event(member.since, "node-lost", name, "critical"))


def _restarted(review: Review) -> list[str]:
    """The nodes that crashed while no other node could notice it, since the last review."""
    names = []
    for name, member in review.state.members.items():
        report = review.reports.get(name)
        if report and member.status == "online" and report.crashed and member.boot not in ("", report.boot):
            names.append(name)
    return names


def _follow_boots(review: Review) -> None:
    restarted = _restarted(review)
    review.events.extend(Event(review.now, "node-restarted", name, "critical") for name in restarted)
    for name, member in review.state.members.items():
        if name in review.reports and member.status == "online":
            member.boot = review.reports[name].boot

    if restarted:
        text = f"{listed(restarted)} restarted after a crash or a power failure"
        review.announce("restart", "cluster", "critical", text)
    elif review.is_open("restart", "cluster") and _all_run(review) and review.persists("all run", _STABLE):
        review.resolve("restart", "cluster", "all services run again after the restart")


def _all_run(review: Review) -> bool:
    """Pacemaker knows nothing of Redis, so the nodes must have checked that."""
    for report in review.reports.values():
        if report.dangers is None or any(danger.kind == "redis" for danger in report.dangers):
            return False
    return all(resource.nodes for resource in review.status.resources.values() if resource.wanted)


def report(review: Review) -> None:
    """Open and resolve the incidents of nodes, after the places of resources were updated."""
    for name, member in review.state.members.items():
        if member.lost_at:
            down = _still_down(review, member)
            if _has_reacted(review, member, down):
                review.announce("node", name, "critical", _loss(review, name, down), down)
                member.lost_at = 0
        elif member.status == "left" and review.now - member.since >= _ABSENCE:
            review.announce("node", name, "warning", f"{name} has been offline for {_ABSENCE // 60} minutes")
        elif member.status == "online" and review.now - member.since >= _STABLE:
            review.resolve("node", name, f"{name} is online again")


def _still_down(review: Review, member: Member) -> list[str]:
    down = []
    for name in member.displaced:
        resource = review.status.resources.get(name)
        if resource and resource.wanted and not resource.nodes:
            down.append(name)
    return down


def _has_reacted(review: Review, member: Member, down: list[str]) -> bool:
    waited = review.now - member.lost_at
    if waited >= _LONGEST_WAIT:
        return True
    if member.status == "lost" and review.status.fencing and member.fencing != "success":
        return member.fencing == "failed" and waited >= _WAIT_AFTER_FAILED_FENCING
    resources = [review.status.resources[name] for name in down]
    # Pacemaker does not see that Patroni is electing a primary.
    if any(resource.starting or resource.kind == "database" for resource in resources):
        return False
    return not down or review.now - max(member.lost_at, member.fenced_at) >= _WAIT_FOR_STARTS


def _loss(review: Review, name: str, down: list[str]) -> str:
    """For example: node1 was lost and fenced; web runs on node2 after 4.6 s"""
    member = review.state.members[name]
    outcomes = {"success": " and fenced", "failed": " and could not be fenced"}
    unfenced = " and is not fenced yet" if review.status.fencing and member.status == "lost" else ""
    parts = [f"{name} was lost{outcomes.get(member.fencing, unfenced)}"]
    if down:
        parts.append(f"{listed(down)} {'does' if len(down) == 1 else 'do'} not run")

    places = review.state.places
    moved = [resource for resource in member.displaced if resource in places and places[resource].running]
    for resource in moved[:_NAMED_SERVICES]:
        place = places[resource]
        started = min(place.since, review.noticed(f"started {resource} {place.node}", within=_LONGEST_WAIT))
        verb = "runs" if place.kind == "service" else "has its primary"
        delay = f" after {started - member.lost_at:.1f} s" if started > member.lost_at else ""
        parts.append(f"{resource} {verb} on {place.node}{delay}")
    if len(moved) > _NAMED_SERVICES:
        parts.append(f"{len(moved) - _NAMED_SERVICES} more run again")
    return "; ".join(parts)

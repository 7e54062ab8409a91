"""From the last state and the present status to the next state, with the events between them."""

from collections.abc import Collection, Mapping, Sequence
from copy import deepcopy
from dataclasses import replace

from ...shared.alerts import Event
from ..review import HAS_QUORUM, Report, Review, firing, listed
from ..state import QUORUM, TO, State
from ..status import Status
from . import dangers, nodes, readiness, resources, world

# Seconds without quorum before that is an incident.  A node that is cut off is usually fenced meanwhile.
_NO_QUORUM = 8
_NO_QUORUM_AFTER_SHUTDOWNS = 120
_NO_COORDINATOR = 60
# Seconds after which a quorum counts although no lost node has returned, as when an operator forces it.
_REJOINING = 15
# The messages that wait for one receiver; older ones are dropped.
WAITING = 200
# Seconds between two reviews.  Pacemaker's alert agent causes further ones.
_URGENT = 1
_WATCHFUL = 5
_IDLE = 15


def advance(
    state: State, status: Status, now: float, reports: Mapping[str, Report], notices: Mapping[str, float]
) -> tuple[State, list[Event]]:
    """The next state, and the events that have led to it."""
    review = Review(deepcopy(state), _without_vanished(status, reports), now, reports, notices)
    review.state.quorate = bool(status.coordinator) and status.quorate and not _is_rejoining(review)
    if review.state.quorate:
        _with_quorum(review)
    elif state.members:  # a cluster that has never been formed has lost nothing
        _without_quorum(review)

    suspicions = review.state.suspicions
    review.state.suspicions = {key: since for key, since in suspicions.items() if key in review.suspected}
    return review.state, review.events


def _without_vanished(status: Status, reports: Mapping[str, Report]) -> Status:
    """The status, in which no service runs on a node that has no process of it, whatever Pacemaker says."""
    units = {node: set(report.units) for node, report in reports.items() if report.units is not None}
    checked = {}
    for name, resource in status.resources.items():
        if resource.has_unit:
            places = tuple(node for node in resource.nodes if node not in units or name in units[node])
            unready = {node: reason for node, reason in resource.unready.items() if node in places}
            checked[name] = replace(resource, nodes=places, unready=unready)
    return replace(status, resources=status.resources | checked)


def _is_rejoining(review: Review) -> bool:
    """Whether a minority has quorum again, but has yet to hear what has happened in the majority."""
    lost = {name for name, member in review.state.members.items() if member.status == "lost"}
    if not lost or not review.is_open("quorum", "cluster"):
        return False
    heard = {name for name, node in review.status.nodes.items() if node.online and name in review.reports}
    return lost.isdisjoint(heard) and not review.persists("rejoining", _REJOINING)


def _with_quorum(review: Review) -> None:
    if not review.state.members:
        resources.baseline(review)
    if review.is_open("quorum", "cluster"):
        nodes.record_missed(review)
        review.events.append(Event(review.now, "quorum-regained", "cluster"))
        review.resolve("quorum", "cluster", HAS_QUORUM)
    nodes.follow(review)
    resources.follow(review)
    nodes.report(review)
    resources.report(review)
    readiness.report(review)
    dangers.report(review)
    world.report(review)

    for name, member in review.state.members.items():
        # A node that was lost with the quorum, and has not returned with it.
        if member.status == "lost" and not member.lost_at and not review.is_open("node", name):
            member.lost_at = member.since


def _without_quorum(review: Review) -> None:
    """Report only that.  What a minority thinks of the others is mostly wrong."""
    status = review.status
    absent = [name for name, node in status.nodes.items() if not node.online]
    lost = [name for name in absent if not status.nodes[name].clean]
    # The absent nodes may be a majority that runs everything.
    present = [name for name in status.nodes if name not in absent]
    if not status.coordinator:
        grace = _NO_COORDINATOR
        text = f"the cluster has had no coordinator for {grace} s, so it recovers no services"
    else:
        grace = _NO_QUORUM if lost else _NO_QUORUM_AFTER_SHUTDOWNS
        text = f"no services run on {listed(present)}, for lack of a quorum without {listed(absent)}"
    if not review.persists(QUORUM, grace) or review.is_open("quorum", "cluster"):
        return

    for name in lost if status.coordinator else ():
        member = review.state.members.get(name)
        if member and member.status in ("online", "missing"):
            nodes.miss(review, name)
    since = review.state.suspicions[QUORUM]
    detail = f"as seen from {listed(present)}" if present else ""
    review.events.append(Event(since, "quorum-lost", "cluster", "critical", detail=detail))
    review.announce("quorum", "cluster", "critical", text)


def with_outbox(
    state: State, receivers: Sequence[str], sent: Collection[str], errors: Mapping[str, str]
) -> State:
    """The state with a message of each open incident for each receiver, except those that were `sent`.

    sent    the keys of the messages, or of their recipients, that need no further attempt
    errors  why a receiver lacks messages, by its id; empty: it has all
    """
    state = deepcopy(state)
    for incident in state.incidents.values():
        for receiver in receivers:
            if receiver not in incident.told:
                state.outbox.append(firing(incident, receiver))
        incident.told = list(receivers)

    outbox = []
    for receiver in receivers:
        own = [waiting for waiting in state.outbox if waiting.receiver == receiver]
        outbox += [waiting for waiting in own if waiting.key not in sent][-WAITING:]
    state.outbox = outbox

    by_key = {waiting.key: waiting for waiting in outbox}
    for key in sent:
        message_key, _, address = key.partition(TO)
        if message_key in by_key and address not in by_key[message_key].served:
            by_key[message_key].served.append(address)

    current = {**state.errors, **errors}
    relevant = {"heartbeat", *receivers}
    state.errors = {receiver: error for receiver, error in current.items() if error and receiver in relevant}
    return state


def pause(state: State) -> float:
    """The seconds until the next review, if nothing happens."""
    members = state.members.values()
    is_urgent = (
        any(member.lost_at or member.status == "missing" for member in members)
        or any(place.unreported for place in state.places.values())
        or not (state.quorate or QUORUM in state.incidents)
    )
    if is_urgent:
        return _URGENT
    is_calm = all(member.status == "online" for member in members) and not state.suspicions
    return _IDLE if is_calm and not state.incidents else _WATCHFUL

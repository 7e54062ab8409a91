"""The rules about services, databases, addresses and fence devices: their moves, failures and outages."""

from ...shared.alerts import Event
from ...shared.contract import ADDRESS_PREFIX
from ..review import Review, listed
from ..state import Place
from ..status import Failure, Resource
from . import absence

# All in seconds.
_RECENT = 10  # the age of a notice that belongs to a change in the status
_STAYED_UP = 2  # before a message says that it runs again
_LONGEST_WAIT = 8
_LONGEST_RECOVERY = 30  # for which the message waits while Pacemaker restarts the service
_BETWEEN_ACTIONS = 3  # of one recovery
_QUIET = 60  # without failures before one failure is resolved
_QUIET_AFTER_MANY = 5 * 60
_MEMORY = 10 * 60  # failures with shorter pauses between them are one crash loop
_OUTAGE = 90  # longer than Pacemaker's pause in a crash loop
_PLANNED_OUTAGE = 15 * 60  # of a service whose node is away; a rolling upgrade takes less
_SWITCHOVER = 3 * 60
# Between two reports of one crash.  Patroni's election may wait for a lease to expire.
_ECHO = 10
_ECHO_OF_DATABASE = 60
# A crash loop must not push everything else out of the timeline.
_RECORDED_FAILURES = 10

# Pacemaker keeps 128 bytes of a reason; the status has them without unprintable ones.
_CUT_OFF = 120

# The ways to learn of a crash: service-ended, the monitor operation, and a new primary.
_WITNESSES = ("asyncmon", "monitor", "election")
_NOUNS = {"device": "the fence device ", "address": "the address "}


def title(name: str, kind: str) -> str:
    """A resource in a sentence."""
    if kind in _NOUNS:
        return _NOUNS[kind] + name.removeprefix(ADDRESS_PREFIX).removeprefix("_")
    return name


def follow(review: Review) -> None:
    """Update the places, and count the new failures."""
    state = review.state
    resources = review.status.resources
    for name in state.places.keys() - resources.keys():
        place = state.places.pop(name)
        _stop(review, name, place)
        for kind in ("failure", "outage"):
            review.resolve(kind, name, f"{title(name, place.kind)} was removed")

    for name, resource in resources.items():
        state.places.setdefault(name, Place(resource.kind)).kind = resource.kind
    for failure in _new_failures(review):
        if _is_echo(review, failure):
            continue
        _count(review, failure)
        place = state.places[failure.resource]
        place.recovering = True
        _record(
            review,
            place,
            Event(
                place.failed_at,
                "service-failed",
                failure.resource,
                "warning",
                failure.node,
                detail=_reason(review, failure.resource),
            ),
        )
    for name, resource in resources.items():
        _follow_resource(review, name, resource)


def baseline(review: Review) -> None:
    """Note where the resources are, without events: they did not start now."""
    for name, resource in review.status.resources.items():
        node = resource.nodes[0] if resource.nodes else ""
        review.state.places[name] = Place(resource.kind, bool(node), review.now, node)


def _new_failures(review: Review) -> list[Failure]:
    """Known failures are remembered for a while, since a new coordinator lists them anew."""
    seen = review.state.failures
    listed = {failure.key for failure in review.status.failures}
    for key in seen.keys() - listed:
        if review.now - seen[key] > _MEMORY:
            del seen[key]

    new = []
    for failure in review.status.failures:
        if failure.key not in seen and failure.resource in review.status.resources:
            new.append(failure)
        seen.setdefault(failure.key, review.now)
    return new


def _is_echo(review: Review, failure: Failure) -> bool:
    """Whether a failure is the last crash again: from another witness, or recorded once more."""
    place = review.state.places[failure.resource]
    window = _ECHO_OF_DATABASE if place.kind == "database" else _ECHO
    if failure.node != place.failed_on or review.now - place.failed_at > window:
        return False
    if failure.operation not in _WITNESSES or place.failed_by not in _WITNESSES:
        return False
    return failure.operation != place.failed_by or failure.call == place.call


def _count(review: Review, failure: Failure) -> None:
    name = failure.resource
    place = review.state.places[name]
    if review.now - place.failed_at > _MEMORY and not review.is_open("failure", name):
        place.failures = 0
    place.failures += 1
    place.failed_at = review.noticed(f"failed {name} {failure.node}", within=_RECENT)
    place.failed_on = failure.node
    place.reason = failure.reason
    place.failed_by = failure.operation
    place.call = failure.call
    if not review.is_open("failure", name):
        place.unreported = place.unreported or place.failed_at


def _record(review: Review, place: Place, event: Event) -> None:
    is_looping = place.failures > _RECORDED_FAILURES and review.is_open("failure", event.subject)
    is_routine = place.kind in _NOUNS and event.severity == "info"
    if not (is_looping or is_routine):
        review.events.append(event)


def _follow_resource(review: Review, name: str, resource: Resource) -> None:
    place = review.state.places[name]
    if not resource.nodes:
        place.running = False
        if not resource.wanted:
            _stop(review, name, place)
        return

    former = place.node
    node = former if former in resource.nodes else resource.nodes[0]
    if place.recovering and place.failed_on in resource.nodes:
        node = place.failed_on
    elif place.recovering and place.running and resource.kind == "copies":
        return  # the other copies run on, and have not started again
    if node != former or place.recovering or not place.running:
        place.since = review.noticed(f"started {name} {node}", within=_RECENT)

    if former and node != former and resource.kind == "database":
        _change_primary(review, name, former, node)
    elif former and node != former and resource.kind != "copies":
        _record(review, place, Event(place.since, "service-moved", name, node=node, former=former))
    elif place.recovering or not former:
        _record(review, place, Event(place.since, "service-started", name, node=node))
    place.running = True
    place.node = node
    place.recovering = False


def _stop(review: Review, name: str, place: Place) -> None:
    if place.node:
        _record(review, place, Event(review.now, "service-stopped", name, node=place.node))
    place.node = ""


def _change_primary(review: Review, name: str, former: str, node: str) -> None:
    place = review.state.places[name]
    member = review.state.members.get(former)
    was_requested = review.now - review.notices.get(f"switchover {name} {former}", 0) <= _SWITCHOVER
    if member is None or member.status == "left" or was_requested or review.status.nodes[former].held:
        review.events.append(Event(place.since, "database-switchover", name, node=node, former=former))
        return
    review.events.append(Event(place.since, "database-failover", name, "warning", node, former))
    failure = Failure("", name, former, "Patroni has elected another primary", "election")
    is_known = place.unreported or _is_echo(review, failure)
    if member.status == "online" and not member.lost_at and not is_known:
        _count(review, failure)


def report(review: Review) -> None:
    """Open and resolve the incidents of resources."""
    for name, resource in review.status.resources.items():
        _report_failure(review, name, resource)
        _report_outage(review, name, resource)


def _report_failure(review: Review, name: str, resource: Resource) -> None:
    place = review.state.places[name]
    if place.unreported:
        _announce_failure(review, name)
        return

    subject = title(name, place.kind)
    incident = review.state.incidents.get(f"failure {name}")
    # A message that calls it down must not outlast the outage for long.
    quiet = _QUIET if place.failures <= 1 or (incident and incident.down) else _QUIET_AFTER_MANY
    if not resource.wanted and not place.running:
        review.resolve("failure", name, f"{subject} was stopped")
    elif place.running and review.now - max(place.since, place.failed_at) >= quiet:
        count = "" if place.failures <= 1 else f", after {place.failures} failures"
        text = f"{subject} runs on {place.node} and has not failed for {quiet} s{count}"
        review.resolve("failure", name, text)


def _announce_failure(review: Review, name: str) -> None:
    """Announce a failure once its outcome is known, or has taken too long."""
    place = review.state.places[name]
    member = review.state.members.get(place.failed_on)
    if member is None or member.status == "lost":
        place.unreported = 0  # the message about its node says it all
        return

    waited = review.now - place.unreported
    is_recovering = _is_recovering(review, name)
    failure = _failure(review, name)
    if place.running and review.now - max(place.since, place.failed_at) >= _STAYED_UP:
        review.announce("failure", name, "warning", f"{failure}; {_recovery(review, name)}")
    elif waited < (_LONGEST_RECOVERY if is_recovering else _LONGEST_WAIT):
        return
    elif is_recovering:
        # If that fails, the rule about outages follows.
        review.announce("failure", name, "warning", f"{failure}; it is being restarted")
    else:
        state = "keeps restarting" if place.running else "does not run"
        review.announce("failure", name, "critical", f"{failure}; it {state}", [name])
    place.unreported = 0


def _is_recovering(review: Review, name: str) -> bool:
    """Whether a first attempt to restart it is under way.  Its dependents have to stop before it starts."""
    place = review.state.places[name]
    has_tried = place.failed_by not in _WITNESSES or place.since > place.unreported
    if place.failed_at > place.unreported and has_tried:
        return False
    resources = review.status.resources.values()
    if place.running or any(resource.starting or resource.stopping for resource in resources):
        return True
    return not review.persists(f"no recovery {name}", _BETWEEN_ACTIONS)


def _failure(review: Review, name: str) -> str:
    """For example: web failed on node1 (its process ended)"""
    place = review.state.places[name]
    often = "" if place.failures <= 1 else f" {place.failures} times, last"
    return f"{title(name, place.kind)} failed{often} on {place.failed_on} ({_reason(review, name)})"


def _reason(review: Review, name: str) -> str:
    """The reason of the last failure.  If Pacemaker has cut it off, the agent has left a notice of it."""
    place = review.state.places[name]
    prefix = f"reason {name} {place.failed_on} "
    notices = [notice for notice in review.notices if notice.startswith(prefix)]
    if not notices or len(place.reason.encode()) < _CUT_OFF:
        return place.reason
    return max(notices, key=review.notices.__getitem__).removeprefix(prefix)


def _recovery(review: Review, name: str) -> str:
    """For example: it runs on node1 after 0.5 s"""
    place = review.state.places[name]
    if place.kind in ("database", "promotable"):
        return f"it has its primary on {place.node}"
    started = review.notices.get(f"started {name} {place.node}", 0)
    delay = f" after {started - place.failed_at:.1f} s" if started > place.failed_at else ""
    return f"it runs on {place.node}{delay}"


def _report_outage(review: Review, name: str, resource: Resource) -> None:
    place = review.state.places[name]
    subject = title(name, place.kind)
    if place.running:
        if review.is_open("outage", name) and review.persists(f"runs {name}", _STAYED_UP):
            review.resolve("outage", name, f"{subject} runs on {place.node} again")
    elif not resource.wanted:
        review.resolve("outage", name, f"{subject} was stopped")
    elif not _is_explained(review, name, resource):
        _announce_outage(review, name, resource)


def _announce_outage(review: Review, name: str, resource: Resource) -> None:
    lack = "has had no primary" if resource.kind in ("database", "promotable") else "has not run"
    text = f"{title(name, resource.kind)} {lack}"
    awaited = absence.awaited_nodes(review, name)
    if not awaited or review.is_open("failure", name):
        if review.persists(f"outage {name}", _OUTAGE):
            review.announce("outage", name, "critical", f"{text} for {_OUTAGE} s", [name])
    elif resource.kind != "device" and review.persists(f"planned outage {name}", _PLANNED_OUTAGE):
        text += f" for {_PLANNED_OUTAGE // 60} minutes: it waits for {listed(awaited)}"
        review.announce("outage", name, "critical", text, [name])


def _is_explained(review: Review, name: str, resource: Resource) -> bool:
    """Whether the receivers know that a resource does not run, or need not know it."""
    incidents = review.state.incidents.values()
    if any(name in incident.down for incident in incidents):
        return True
    if review.is_open("failure", name):
        return False
    # An address stops with its services, and has nothing to add to their messages.
    if resource.starting or resource.kind == "address":
        return True
    # The device that fences a node cannot run on that node.
    return resource.kind == "device" and sum(node.online for node in review.status.nodes.values()) == 1

"""The rules about services that run, but whose probe `ready` fails.

The subject of an incident is a service that is ready nowhere, or a service and the node of one copy.
"""

from ..review import Review, listed
from ..status import Resource

# All in seconds.
_GRACE = 30  # a probe that queries a database fails during its switchover
_CALM = 15


def report(review: Review) -> None:
    """Open and resolve the incidents of services that are not ready."""
    for name, resource in review.status.resources.items():
        if resource.wanted and resource.unready:
            _announce(review, name, resource)

    for incident in list(review.state.incidents.values()):
        if incident.kind == "unready" and (text := _resolution(review, incident.subject)):
            review.resolve("unready", incident.subject, text)


def _announce(review: Review, name: str, resource: Resource) -> None:
    ready = _ready_nodes(resource)
    if ready:
        for node, reason in resource.unready.items():
            if review.persists(f"unready {name} {node}", _GRACE):
                text = f"{name} is not ready on {node} ({reason}); it is ready on {listed(ready)}"
                review.announce("unready", f"{name} {node}", "warning", text)
    elif review.persists(f"unready {name}", _GRACE):
        reason = resource.unready[resource.nodes[0]]
        text = f"{name} runs on {listed(resource.nodes)}, but is not ready ({reason})"
        if name in review.status.routed:
            text += "; the proxy sends it requests all the same"
        review.announce("unready", name, "critical", text)


def _resolution(review: Review, subject: str) -> str:
    """The text that resolves an incident; empty while it lasts."""
    name, _, node = subject.partition(" ")
    resource = review.status.resources.get(name)
    if resource is None:
        return f"{name} was removed"
    if not resource.wanted:  # if it still runs, it is in maintenance, and nothing probes it
        return "" if resource.nodes else f"{name} was stopped"

    ready = _ready_nodes(resource)
    is_over = node not in resource.unready if node else bool(ready)
    if not (is_over and review.persists(f"calm unready {subject}", _CALM)):
        return ""
    if node and node not in ready:
        return f"{name} no longer runs on {node}"
    return f"{name} is ready on {node or listed(ready)} again"


def _ready_nodes(resource: Resource) -> list[str]:
    return [node for node in resource.nodes if node not in resource.unready]

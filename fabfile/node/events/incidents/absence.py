"""Which resources cannot run because a node is away on purpose: in standby, or shut down."""

from ..review import Review


def awaited_nodes(review: Review, name: str) -> list[str]:
    """The absent nodes that a resource waits for, itself or through the resources that it needs."""
    resources = review.status.resources
    pending = [name]
    seen = {name}
    while pending:
        resource = resources.get(pending.pop())
        if resource is None or resource.nodes:
            continue
        allowed = [node for node in review.status.nodes if node not in resource.banned]
        away = [node for node in allowed if _is_away(review, node)]
        if away and not any(_is_available(review, node) for node in allowed):
            return away
        pending += sorted(resource.needs - seen)
        seen |= resource.needs
    return []


def _is_available(review: Review, name: str) -> bool:
    node = review.status.nodes[name]
    return node.online and not node.held


def _is_away(review: Review, name: str) -> bool:
    member = review.state.members[name]
    return review.status.nodes[name].held or member.status == "left"

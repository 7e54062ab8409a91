"""When a node on EC2 counts as off, and when its power may be switched.  No side effects.

A node may have several instances, and EC2's answers may leave some out for a while.  Functions raise Failed
to refuse.
"""

from datetime import datetime, timedelta

from ..ec2.instances import STOP, TERMINATE, Instance
from ..shared.contract import TAG_POWER
from .protocol import Failed

# EC2 shows an instance for about an hour after its end (EC2 User Guide, "Terminate EC2 instances").
VISIBLE_AFTER_END = timedelta(hours=1)
_STATES = ("pending", "running", "stopping", "stopped", "shutting-down", "terminated")

# The instances of a node that this node has seen: by id, the time of the last start (ISO 8601).
Sightings = dict[str, str]


def all_off(instances: list[Instance]) -> bool:
    return all(instance.is_off for instance in instances)


def check_states(index: int, instances: list[Instance]) -> None:
    states = [instance.state for instance in instances]
    if any(state not in _STATES for state in states):
        raise Failed(f"node{index} is {', '.join(states)}, a state that is not known")


def still_belongs(instance: Instance, cluster: str, index: int) -> bool:
    """Whether an instance that once was a node still is.

    EC2 removes the tags of terminated instances.  A living one without them was imported, then released.
    """
    return instance.is_ending or (instance.cluster == cluster and instance.node_index == index)


def cutting_action(instance: Instance) -> str | None:
    """The call that cuts its power; None if it is off, or cannot be stopped yet."""
    if instance.is_off or instance.state == "pending":
        return None
    if instance.is_spot or instance.is_ending:
        return TERMINATE
    return STOP


def check_may_fence(own_index: int, own_instances: list[Instance], index: int) -> None:
    """Refuse if this node's own power is being cut: two nodes that lost each other must not both end."""
    states = [instance.state for instance in own_instances]
    if states and "running" not in states:
        refusal = f"node{own_index} does not cut the power of node{index}"
        raise Failed(f"{refusal}, since it is {', '.join(states)} itself")


def instance_to_start(index: int, instances: list[Instance]) -> Instance | None:
    """The oldest instance of a node that can run again; None if the node is on."""
    candidates = [instance for instance in instances if not instance.is_ending]
    if not candidates:
        raise Failed(
            f"node{index} has no instance that could be started: 'fab up CLUSTER' launches a new one"
        )
    if any(instance.state in ("pending", "running") for instance in candidates):
        return None

    oldest = min(candidates, key=lambda instance: (instance.created, instance.id))
    if oldest.tags.get(TAG_POWER) == "off":
        step = f"fab cluster.nodes.power-on CLUSTER {index}"
        raise Failed(f"node{index} was powered off by the user and stays off: {step}")
    return oldest


def missing_ids(index: int, sightings: Sightings, shown: list[Instance], now: datetime) -> list[str]:
    """The instances that EC2 no longer shows.  Refuses unless it can have forgotten all of them."""
    if not sightings and not shown:
        raise Failed(f"EC2 shows no instance of node{index}, and this node has never seen one")

    missing = sorted(sightings.keys() - {instance.id for instance in shown})
    for instance_id in missing:
        if now - datetime.fromisoformat(sightings[instance_id]) < VISIBLE_AFTER_END:
            raise Failed(f"{_not_shown(index, missing)}, though it was started less than an hour ago")
    return missing


def check_credible(index: int, missing: list[str], nodes: dict[int, list[Instance]]) -> None:
    """Refuse an answer without any running node: it lacks even the node that asks."""
    for instances in nodes.values():
        if any(instance.state == "running" for instance in instances):
            return
    raise Failed(f"{_not_shown(index, missing)}, nor any other node that runs")


def check_consistent(
    index: int, cluster: str, shown: list[Instance], by_tag: list[Instance], by_id: list[Instance]
) -> None:
    """Refuse if later answers contradict the first, in which all instances of a node were off.

    by_tag   the node's instances in a later answer
    by_id    those of the missing instances that a later answer shows
    """
    if shown:
        # An imported instance that was released keeps running beside its successor, without the tags.
        by_id = [instance for instance in by_id if instance.cluster == cluster]
    new_ids = {instance.id for instance in by_tag} - {instance.id for instance in shown}
    if new_ids or not all_off(by_tag + by_id):
        raise Failed(f"EC2 shows an instance of node{index} in one answer, and none in another")


def updated_sightings(sightings: Sightings, instances: list[Instance]) -> Sightings:
    """With these instances added.  Terminated ones are kept only if the node has no others."""
    everything = sightings | {instance.id: instance.started.isoformat() for instance in instances}
    living = dict(everything)
    for instance in instances:
        if instance.state == "terminated":
            living.pop(instance.id, None)
    return living or everything


def _not_shown(index: int, missing: list[str]) -> str:
    return f"EC2 does not show {', '.join(missing)} of node{index}"

"""Terminate instances, including those that EC2 does not show yet."""

from collections.abc import Collection, Sequence
from typing import TYPE_CHECKING

from ....core.ec2.instances import census, is_living, slot_of, state_of
from ....core.ec2.instances import nodes as machines
from ....core.errors import ClusterError, NodeError, NodeFailures
from ....core.preview import Step
from ....core.spec.ec2 import console
from ....core.spec.node import Node, machine_name
from ..base import ROLES
from . import instances
from .api import poll, repeat
from .errors import ApiError
from .instances import ids_of
from .launch import Launches

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import InstanceTypeDef

_PROTECTED = "OperationNotPermitted"


def leftovers(launches: Launches) -> list[Step]:
    """Instances to terminate beside the machines: duplicates, and those of an interrupted launch."""
    surplus = ids_of(census(instances.of_cluster(launches.api, launches.spec)).surplus)
    steps = [Step(each, "terminate it: a duplicate of an older instance") for each in surplus]
    pending = [role for role in ROLES if launches.pending(role)]
    return steps + [Step(role, "terminate the instances of an interrupted launch") for role in pending]


def terminate(launches: Launches, nodes: Collection[Node] | None = None) -> list[Node]:
    """Terminate those machines, or all; when they are all of the cluster's, also what else belongs to it.

    That is pending launches, duplicates, spot requests.  One call for all, then one description each poll.
    Returns what was terminated.

    Raises NodeFailures with each that was not terminated, and ApiError for a launch whose outcome is
    unknown.
    """
    api, report, timeouts = launches.api, launches.report, launches.timeouts
    found = instances.of_cluster(api, launches.spec)
    living = set(ids_of(census(found).living(ROLES).values()))
    unsettled: list[ClusterError] = []
    if everything := nodes is None or living <= {node.id for node in nodes}:
        found = _all_of_them(launches, found, unsettled)

    # What to terminate, and what to call it.  Those that are being terminated already are waited for too.
    slots = {(node.role, node.index) for node in nodes or ()}
    concerned = [
        each for each in found if state_of(each) != "terminated" and (everything or slot_of(each) in slots)
    ]
    names: dict[str, str] = {}
    for instance in concerned:
        instance_id, slot = instance["InstanceId"], slot_of(instance)
        name = machine_name(slot[1]) if slot else instance_id
        names[instance_id] = f"{name} ({instance_id})" if name in names.values() else name

    ids = ids_of(filter(is_living, concerned))
    for instance_id in ids:
        report.node(names[instance_id], "terminating")
    refused = _request(launches, ids) if ids else {}
    left = names.keys() - refused

    def gone() -> bool:
        # By id: EC2 takes the tags from what is terminated.
        for instance in instances.by_id(api, left):
            if state_of(instance) == "terminated":
                left.discard(instance["InstanceId"])
                report.node(names[instance["InstanceId"]], "terminated")
        return not left

    if not poll(gone, timeouts, timeouts.settled):
        late = f"still exists after {timeouts.settled:.0f} s: run the same command again"
        refused |= dict.fromkeys(sorted(left), late)
    if refused:
        failures = {names[each]: NodeError(names[each], reason) for each, reason in refused.items()}
        raise NodeFailures("terminate", failures, [name for name in names.values() if name not in failures])
    if unsettled:
        raise unsettled[0]
    if everything:
        for role in ROLES:
            launches.save(role)
    return [node for each in concerned for node in machines(launches.spec, [each])]


def _all_of_them(
    launches: Launches, found: list[InstanceTypeDef], unsettled: list[ClusterError]
) -> list[InstanceTypeDef]:
    """The cluster's instances, also those of interrupted launches, once EC2 shows them.

    `unsettled` receives what fails: the known instances are terminated all the same.
    """
    if any(launches.pending(role) for role in ROLES):
        begun: list[list[str]] = []
        for role in ROLES:
            try:
                begun += launches.settle(role)
            except ApiError as error:
                unsettled.append(error)
        try:
            found = launches.shown(begun, all_of_them=False)
        except ClusterError as error:
            unsettled.append(error)
    # Spot requests before the instances: one that is open could launch another.
    if launches.spec.ec2.spot or any(each.get("SpotInstanceRequestId") for each in found):
        try:
            requests = instances.spot_requests(launches.api, launches.spec)
            still = (each for each in requests if each.get("State") in ("open", "active"))
            if ids := [each["SpotInstanceRequestId"] for each in still]:
                launches.api.ec2.cancel_spot_instance_requests(SpotInstanceRequestIds=ids)
        except ApiError as error:
            unsettled.append(error)
    return found


def _request(launches: Launches, ids: Sequence[str]) -> dict[str, str]:
    """Have EC2 terminate those instances; why it refuses, by id."""
    api = launches.api

    def call(ids: Sequence[str]) -> None:
        repeat(
            lambda: api.once.ec2.terminate_instances(InstanceIds=ids),
            launches.timeouts,
            launches.report.warn,
            also=("InvalidInstanceID.NotFound",),  # of an instance that was launched a moment ago
        )

    try:
        call(ids)
        return {}
    except ApiError as error:
        if error.code != _PROTECTED:
            raise
    # One call each: EC2 refuses a whole zone for a protected instance, without saying which.
    refused = {}
    for instance_id in sorted(ids_of(filter(is_living, instances.by_id(api, ids)))):
        try:
            call([instance_id])
        except ApiError as error:
            refused[instance_id] = str(error)
            if error.code == _PROTECTED:
                refused[instance_id] = (
                    f"{instance_id} is protected from termination. Select it in the EC2 console and "
                    "Actions, Instance settings, Change termination protection, then run the same "
                    f"command again: {console(api.region, 'ec2#Instances:')}"
                )
    return refused

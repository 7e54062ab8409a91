"""Existing instances imported into a cluster by tagging them."""

from collections import Counter
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

from ....core.ec2.instances import Slot, census, slot_of, state_of
from ....core.ec2.rules import Rule, Side, gap_between
from ....core.ec2.tags import IMPORTED_AT_ONCE, OURS, import_tags, tags_of
from ....core.errors import Problem, UsageError
from ....core.spec.cluster import ClusterSpec
from ....core.spec.node import GONE
from ....core.spec.types import spanned
from ....node.shared.contract import TAG_ID
from . import instances, security_groups
from .api import Api

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import InstanceTypeDef


def import_problems(api: Api, spec: ClusterSpec, indexes: Mapping[str, int]) -> list[Problem]:
    """Why these instances, by id, cannot become the nodes of those indexes; changes nothing."""
    ours = census(instances.of_cluster(api, spec)).living(("node", "master"))
    found = {instance["InstanceId"]: instance for instance in instances.by_id(api, list(indexes))}
    problems = [
        Problem(each, "ids", f"does not exist in {api.region}") for each in indexes if each not in found
    ]

    # Each instance by itself.  Where the cluster has no machines yet, the first one decides the network.
    network = list(ours.values()) or list(found.values())[:1]
    groups = {
        group["GroupId"]
        for each in (*ours.values(), *found.values())
        for group in each.get("SecurityGroups", ())
    }
    wanted = {"group-id": sorted(groups)}
    rules = {group.id: group.rules for group in security_groups.matching(api, wanted)} if groups else {}
    for name, instance in found.items():
        texts = _instance_texts(spec, instance, indexes[name], network)
        if state_of(instance) in ("running", "stopped") and not texts:
            texts = _unreachable_texts(instance, ours, rules)
        problems += [Problem(name, "ids", text) for text in texts]

    # The indexes.
    taken = {index: each["InstanceId"] for (role, index), each in ours.items() if role == "node"}
    given = Counter(indexes.values())
    texts = [
        f"node {index} already exists: {taken[index]}"
        for instance_id, index in indexes.items()
        if taken.get(index, instance_id) != instance_id
    ]
    texts += [
        f"node {index} is assigned {given[index]} instances" for index in sorted(given) if given[index] > 1
    ]
    texts += [
        f"there is no node {index}: the cluster has {spanned(spec.indexes)}"
        for index in indexes.values()
        if index not in spec.indexes
    ]
    return problems + [Problem("", "ids", text) for text in texts]


def import_instances(api: Api, spec: ClusterSpec, indexes: Mapping[str, int], home: str = "") -> None:
    """Make these instances, by their ids, the nodes of those indexes; `home`: which home does.

    Raises UsageError with every problem, before it changes anything.  Up to `IMPORTED_AT_ONCE` are tagged in
    one call, so an interruption leaves no instance half imported.
    """
    if problems := import_problems(api, spec, indexes):
        raise UsageError(problems)
    ids = list(indexes)
    for start in range(0, len(ids), IMPORTED_AT_ONCE):
        batch = {each: indexes[each] for each in ids[start : start + IMPORTED_AT_ONCE]}
        instances.tag(api, spec, batch, import_tags(spec, batch, home))


def release_instance(api: Api, spec: ClusterSpec, instance_id: str) -> None:
    """Remove an instance from the cluster: its tags of ours, and the cluster's instance profile."""
    for instance in instances.by_id(api, [instance_id]):
        # By the cluster's profile, the instance could stop the nodes.
        arn, profile = (instance.get("IamInstanceProfile") or {}).get("Arn", ""), spec.ec2.instance_profile
        if profile and profile in (arn, arn.rpartition("/")[2]):
            ours = {"instance-id": instance_id, "state": ["associating", "associated"]}
            for association in api.find("describe_iam_instance_profile_associations", ours):
                api.ec2.disassociate_iam_instance_profile(AssociationId=association["AssociationId"])
        if keys := sorted(key for key in tags_of(instance) if key.startswith(OURS)):
            api.ec2.delete_tags(Resources=[instance_id], Tags=[{"Key": key} for key in keys])


def _instance_texts(
    spec: ClusterSpec, instance: InstanceTypeDef, index: int, network: Sequence[InstanceTypeDef]
) -> list[str]:
    """Why this instance cannot be that node; `network`: instances in whose VPC it must be."""
    state, owner, vpc = state_of(instance), tags_of(instance).get(TAG_ID, ""), instance.get("VpcId")
    if state in GONE:
        return [f"is {instance['State']['Name']}, and cannot be started again: import another"]
    texts = []
    if state != "running":
        texts.append(f"is {instance['State']['Name']}: start it first")
    if owner and owner != spec.id:
        texts.append(f"belongs to the cluster {owner}")
    if owner == spec.id and slot_of(instance) != ("node", index):
        texts.append("is already another machine of this cluster")
    vpcs = sorted({each["VpcId"] for each in network if each.get("VpcId")})
    if vpcs and vpc not in vpcs:
        texts.append(f"is in {vpc}, but the cluster is in {', '.join(vpcs)}: all nodes must be in one VPC")
    kinds = sorted({each["Architecture"] for each in network if each.get("Architecture")})
    if kinds and instance.get("Architecture", kinds[0]) not in kinds:
        texts.append(
            f"is {instance['Architecture']}, but the cluster {', '.join(kinds)}: programs for one"
            " architecture do not run on the other"
        )
    return texts


def _unreachable_texts(
    instance: InstanceTypeDef, ours: Mapping[Slot, InstanceTypeDef], rules: Mapping[str, Sequence[Rule]]
) -> list[str]:
    """The traffic between this instance and the cluster's machines that security groups block."""

    def groups_of(instance: InstanceTypeDef) -> set[str]:
        return {group["GroupId"] for group in instance.get("SecurityGroups", ())}

    def side_of(instance: InstanceTypeDef) -> Side:
        groups, address = groups_of(instance), instance.get("PrivateIpAddress")
        sources = [*groups, *([f"{address}/32"] if address else [])]
        return sources, [rule for group in groups for rule in rules.get(group, ())]

    gaps, theirs = set[str](), set[str]()
    for (role, _), other in ours.items():
        if other["InstanceId"] != instance["InstanceId"] and (
            gap := gap_between(side_of(instance), side_of(other), master=role == "master")
        ):
            gaps.add(gap)
            theirs |= groups_of(other)
    if not gaps:
        return []
    return [
        f"its security groups ({', '.join(sorted(groups_of(instance)))}) and the cluster's groups"
        f" ({', '.join(sorted(theirs))}) do not allow {', '.join(sorted(gaps))} between them: add the"
        " instance to the cluster's group"
    ]

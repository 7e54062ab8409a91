"""Remaining resources of this tool in an account: their clusters, and the commands that delete them."""

import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Literal

from ...node.shared.contract import TAG_ID
from ..spec.cluster import ClusterSpec
from .instances import clusters, is_living
from .tags import tags_of

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import (
        InstanceTypeDef,
        SecurityGroupTypeDef,
        SpotInstanceRequestTypeDef,
        VolumeTypeDef,
    )

Kind = Literal["instance", "disk", "spot request", "security group"]


@dataclass(frozen=True, kw_only=True)
class Holdings:
    """The resources of this tool in one region: `disks` are unattached, `requests` can still launch."""

    region: str
    instances: Sequence[InstanceTypeDef] = ()
    disks: Sequence[VolumeTypeDef] = ()
    requests: Sequence[SpotInstanceRequestTypeDef] = ()
    groups: Sequence[SecurityGroupTypeDef] = ()


@dataclass(frozen=True, kw_only=True)
class Remainder:
    """A remaining resource.

    cluster   the id of its cluster; empty: it belongs to no single cluster
    orphaned  whether its cluster is neither known here nor running
    end       the command that deletes it; empty if EC2 deletes it by itself
    """

    kind: Kind
    id: str
    region: str
    state: str
    cluster: str
    name: str
    orphaned: bool
    end: str


@dataclass(frozen=True, kw_only=True)
class Audit:
    """The remaining resources of an account.  `unasked`: why a region could not be checked, by its name."""

    regions: tuple[str, ...] = ()
    remainders: tuple[Remainder, ...] = ()
    unasked: Mapping[str, str] = field(default_factory=dict)

    @property
    def orphaned(self) -> list[Remainder]:
        """The resources that belong to no cluster."""
        return [each for each in self.remainders if each.orphaned]


def remainders(found: Holdings, known: Mapping[str, ClusterSpec]) -> list[Remainder]:
    """The remaining resources in a region.  `known`: the specifications here, by their cluster's id."""
    region, names = found.region, {spec.name for spec in known.values()}

    # The command that deletes each cluster, by its id: one that is not known here has to be adopted first, in
    # another home if its name is in use here.
    ends = {cluster: f"fab down {spec.name} cluster.destroy {spec.name}" for cluster, spec in known.items()}
    for each in clusters(found.instances):
        if each.nodes and each.spec and each.id not in known:
            home = "SIRIKATA_CLUSTER_HOME=FOLDER " if each.name in names else ""
            adopt = f"{home}fab cluster.adopt {each.name} --id={each.id} --region={region}"
            ends[each.id] = f"{adopt} down {each.name} cluster.destroy {each.name}"

    # What belongs to one cluster: its kind, id, state and tags, and the command; None: it is orphaned.
    owned: list[tuple[Kind, str, str, dict[str, str], str | None]] = []
    for instance in found.instances:
        tags, state = tags_of(instance), instance["State"]["Name"]
        if state != "terminated":
            end = "" if state == "shutting-down" else ends.get(tags.get(TAG_ID, ""))
            owned.append(("instance", instance["InstanceId"], state, tags, end))
    for disk in found.disks:
        owned.append(("disk", disk["VolumeId"], disk["State"], tags_of(disk), None))
    for request in found.requests:
        tags, request_id = tags_of(request), request.get("SpotInstanceRequestId", "")
        end = ends.get(tags.get(TAG_ID, ""))
        owned.append(("spot request", request_id, str(request.get("State", "")), tags, end))
    left = [
        Remainder(
            kind=kind,
            id=thing_id,
            region=region,
            state=state,
            cluster=tags.get(TAG_ID, ""),
            name=tags.get("Name", ""),
            orphaned=end is None,
            end=f"fab ec2.remove {thing_id} --region={region}" if end is None else end,
        )
        for kind, thing_id, state, tags, end in owned
    ]

    # Groups belong to several: in use by an instance, referred to by a specification, or left over.
    used = {
        group.get("GroupId")
        for instance in found.instances
        if instance["State"]["Name"] != "terminated"
        for group in instance.get("SecurityGroups", ())
    }
    wanted = {spec.ec2.group for spec in known.values() if spec.ec2.region in ("", region)}
    for group in found.groups:
        name, group_id = group["GroupName"], group["GroupId"]
        vpc = group.get("VpcId", "")
        left.append(
            Remainder(
                kind="security group",
                id=group_id,
                region=region,
                state="in use" if group_id in used else "unused",
                cluster="",
                name=name,
                orphaned=group_id not in used and not wanted & {name, group_id},
                end=f"fab ec2.security-delete {shlex.quote(name)} --vpc={vpc} --region={region}",
            )
        )
    return left


def ended(found: Holdings) -> dict[str, str]:
    """The state of each instance that is terminated or terminating, by its id."""
    return {each["InstanceId"]: each["State"]["Name"] for each in found.instances if not is_living(each)}

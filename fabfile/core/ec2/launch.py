"""Launches on EC2: the market, the instance types, the zones, and the request.

The zones are chosen so that the loss of one leaves a quorum if that is possible.
"""

import hashlib
import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, cast

from ..spec.cluster import ClusterSpec
from ..spec.ec2 import KEEP_QUORUM, ON_DEMAND, SMALLEST_DISK, Ec2Options, machine_type
from ..spec.node import Role
from .prices import DISK_TYPE, Price
from .tags import TAG_ENDS, launch_tags

if TYPE_CHECKING:
    from types_boto3_ec2.literals import InstanceTypeType, ResourceTypeType
    from types_boto3_ec2.type_defs import (
        EbsBlockDeviceTypeDef,
        IamInstanceProfileSpecificationTypeDef,
        RunInstancesRequestTypeDef,
        SpotMarketOptionsTypeDef,
        TagTypeDef,
    )

# EC2 API reference, "Ensuring idempotency": a client token has at most 64 ASCII characters.
_TOKEN_LENGTH = 64


@dataclass(frozen=True, kw_only=True)
class Offer:
    """An instance type, as a spot instance or on demand."""

    type: str
    spot: bool

    def __str__(self) -> str:
        return self.type + (" (spot)" if self.spot else "")


def is_spot(spec: ClusterSpec, index: int) -> bool:
    """Whether that machine is a spot instance; with `keep-quorum`, the master and a majority are not."""
    if spec.ec2.spot == KEEP_QUORUM:
        return index in spec.indexes[spec.size // 2 + 1 :]
    return bool(spec.ec2.spot)


def markets(spec: ClusterSpec, indexes: Sequence[int]) -> list[tuple[bool, list[int]]]:
    """The on-demand machines, then the spot instances; empty groups are left out."""
    parts = [(spot, [index for index in indexes if is_spot(spec, index) == spot]) for spot in (False, True)]
    return [(spot, part) for spot, part in parts if part]


def offers(spec: ClusterSpec, role: Role, *, spot: bool) -> list[Offer]:
    """The instance types and markets to try for machines of that role, in order."""
    kind = machine_type(spec.ec2, role)
    wanted = [Offer(type=kind, spot=spot)]
    wanted += [Offer(type=word, spot=spot) for word in spec.ec2.types if word != ON_DEMAND]
    wanted += [Offer(type=kind, spot=False)] if ON_DEMAND in spec.ec2.types else []
    return list(dict.fromkeys(wanted))


def spreads(spec: ClusterSpec, role: Role) -> bool:
    """Whether the machines of that role are spread over several zones."""
    return role == "node" and spec.ec2.zones == "spread"


def placed(
    spec: ClusterSpec, role: Role, indexes: Sequence[int], taken: Mapping[str, int], zones: Sequence[str]
) -> dict[str, list[int]]:
    """The zone of each machine: the one with the fewest nodes, the first of several; or all in the first.

    `taken`: the number of existing nodes in each zone.
    """
    found: dict[str, list[int]] = {zone: [] for zone in (zones if spreads(spec, role) else zones[:1])}
    for index in indexes:
        found[min(found, key=lambda zone: taken.get(zone, 0) + len(found[zone]))].append(index)
    return {zone: part for zone, part in found.items() if part}


def loss(taken: Mapping[str, int]) -> str:
    """The effect of losing a zone, for the number of nodes in each, as a sentence; empty without zones."""
    size = sum(taken.values())
    if not size:
        return ""
    # One of two nodes keeps the quorum (votequorum(5), two_node).
    fatal = {zone: n for zone, n in taken.items() if n and (size - n) * 2 <= size and (size, n) != (2, 1)}
    if not fatal:
        return "the loss of any one zone leaves a quorum"
    named = " or ".join(f"{zone} ({count} of {size} nodes)" for zone, count in fatal.items())
    remedy = "" if len(taken) > 2 else ": three zones would survive the loss of one" * (size > 2)
    return f"the loss of {named} would leave no quorum{remedy}"


@dataclass(frozen=True, kw_only=True)
class Image:
    """A machine image for x86_64 or arm64.  `root_size`: GiB of its root volume's snapshot."""

    id: str
    name: str
    architecture: str
    root_device: str
    root_size: int


@dataclass(frozen=True, kw_only=True)
class LaunchTarget:
    """The subnet of a launch, its security group and its image; `offer`: the type and market.

    `home`: the launching home of the cluster, see TAG_HOME.  `end`: when the machines expire, see TAG_ENDS;
    empty: never.
    """

    image: Image
    subnet: str
    group: str
    offer: Offer
    home: str = ""
    end: str = ""


@dataclass(frozen=True, kw_only=True)
class PlannedLaunch:
    """The launch that a boot would make for one role; `zones` and `subnets` in order of preference.

    `disk` in GiB; `ttl` as in the options; `shares`: the names of the machines by zone, if each has capacity;
    `price` of each machine, None if it was not looked up.
    """

    role: Role
    count: int
    type: str
    image: str
    image_name: str
    zones: tuple[str, ...]
    subnets: tuple[str, ...]
    group: str
    keypair: str
    spot: bool
    instance_profile: str
    disk: int
    ttl: str = ""
    shares: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    price: Price | None = None


def request(
    spec: ClusterSpec, role: Role, indexes: Sequence[int], target: LaunchTarget, user_data: str
) -> RunInstancesRequestTypeDef:
    """The parameters of RunInstances, without its client token: all machines of the launch, or none."""
    given = launch_tags(spec, role, indexes, target.home) | ({TAG_ENDS: target.end} if target.end else {})
    tags: list[TagTypeDef] = [{"Key": key, "Value": value} for key, value in given.items()]
    kinds: list[ResourceTypeType] = ["instance", "volume", "network-interface"]
    if target.offer.spot:
        kinds.append("spot-instances-request")
    disk: EbsBlockDeviceTypeDef = {
        "VolumeSize": disk_size(spec.ec2, target.image),
        "VolumeType": DISK_TYPE,
        "Encrypted": True,
        "DeleteOnTermination": True,
    }
    wanted: RunInstancesRequestTypeDef = {
        "ImageId": target.image.id,
        "InstanceType": cast("InstanceTypeType", target.offer.type),
        "MinCount": len(indexes),
        "MaxCount": len(indexes),
        "SubnetId": target.subnet,
        "SecurityGroupIds": [target.group],
        "UserData": user_data,
        # Session tokens only, and none beyond this machine: a program on a node cannot be tricked into
        # revealing user-data (EC2 User Guide, "Use IMDSv2").
        "MetadataOptions": {
            "HttpTokens": "required",
            "HttpEndpoint": "enabled",
            "HttpPutResponseHopLimit": 1,
            # Only machines with a lifetime read their tags.
            "InstanceMetadataTags": "enabled" if target.end else "disabled",
        },
        "BlockDeviceMappings": [{"DeviceName": target.image.root_device, "Ebs": disk}],
        "TagSpecifications": [{"ResourceType": kind, "Tags": tags} for kind in kinds],
        "InstanceInitiatedShutdownBehavior": "terminate" if target.offer.spot or target.end else "stop",
    }
    if spec.ec2.instance_profile and role == "node":
        wanted["IamInstanceProfile"] = profile_of(spec.ec2.instance_profile)
    if spec.ec2.keypair:
        wanted["KeyName"] = spec.ec2.keypair
    if target.offer.spot:
        options: SpotMarketOptionsTypeDef = {
            "SpotInstanceType": "one-time",
            "InstanceInterruptionBehavior": "terminate",
        }
        if spec.ec2.max_price:
            options["MaxPrice"] = spec.ec2.max_price
        wanted["InstanceMarketOptions"] = {"MarketType": "spot", "SpotOptions": options}
    return wanted


def disk_size(options: Ec2Options, image: Image) -> int:
    """The size of a machine's disk in GiB: as requested, else as the image requires."""
    return int(options.disk) if options.disk else max(image.root_size, SMALLEST_DISK)


def profile_of(word: str) -> IamInstanceProfileSpecificationTypeDef:
    """An instance profile, by its name or its ARN, as EC2 takes it."""
    return {"Arn": word} if word.startswith("arn:") else {"Name": word}


def token(spec: ClusterSpec, attempt: int, wanted: Mapping[str, object]) -> str:
    """The client token of a request: it ensures that EC2 launches once, however often the request is sent.

    It holds the parameters' hash, since EC2 refuses a token that is used again with other parameters.
    """
    document = json.dumps(wanted, sort_keys=True).encode()
    return f"{spec.id}-{attempt}-{hashlib.sha256(document).hexdigest()[:16]}"[:_TOKEN_LENGTH]

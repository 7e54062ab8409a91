"""EC2's offers for a launch: machine images, instance types, subnets.

Each is looked up once per `Api`, so that a launch does not repeat the queries of its check.  Missing or
unsuitable offers raise Preflight; refusals of EC2 raise ApiError.
"""

import difflib
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

from ....core.ec2.launch import Image
from ....core.errors import Preflight, Problem, UsageError, named
from ....core.spec.cluster import RELEASES, ClusterSpec
from ....core.spec.ec2 import console, machine_type
from ....core.spec.node import Role
from .api import Api
from .errors import ApiError

if TYPE_CHECKING:
    from types_boto3_ec2.type_defs import ImageTypeDef, InstanceTypeInfoTypeDef, SubnetTypeDef

# MiB that machines of the default type have.
_MEMORY = 2048
# How many names a sentence can hold.
_FEW = 6
# Debian's own account (Debian wiki, "Cloud/AmazonEC2Image"), and its names for architectures.
DEBIAN = "136693071363"
_ARCHITECTURES = {"x86_64": "amd64", "arm64": "arm64"}


@dataclass(frozen=True, kw_only=True)
class Subnet:
    """A subnet.  `free`: unused addresses; `public`: whether an instance in it is assigned a public one."""

    id: str
    zone: str
    vpc: str
    cidr: str
    free: int
    public: bool


def instance_type(api: Api, name: str) -> InstanceTypeInfoTypeDef:
    """The instance type of that name."""

    def ask() -> InstanceTypeInfoTypeDef:
        found: list[InstanceTypeInfoTypeDef] = api.find("describe_instance_types", {"instance-type": name})
        if found:
            return found[0]
        known = {each["InstanceType"] for each in api.find("describe_instance_type_offerings")}
        text = f"{api.region} has no instance type {name!r}. {existing(name, known)}"
        raise lacking("instance_type", text)

    return api.cached(("type", name), ask)


def image(api: Api, spec: ClusterSpec, role: Role = "node") -> Image:
    """The image to launch: the one named, or the newest Debian of the release for the type's architecture."""
    if ami := spec.ec2.ami:
        return api.cached(("image", ami), lambda: _named_image(api, ami))
    kind = machine_type(spec.ec2, role)
    architectures = instance_type(api, kind)["ProcessorInfo"]["SupportedArchitectures"]
    fitting = [name for name in _ARCHITECTURES if name in architectures]
    if not fitting:
        text = f"Debian has no image for {kind} ({few(architectures)}): choose an image by {named('ami')}"
        raise lacking("ami", text)
    return api.cached(("image", spec.suite, fitting[0]), lambda: _newest_debian(api, spec.suite, fitting[0]))


def subnets(api: Api, spec: ClusterSpec, role: Role = "node", kind: str = "") -> list[Subnet]:
    """The subnets to try for machines of that role, in this order: those in zones that offer their type.

    `kind`: another type than the role's.
    """
    found, kind = network(api, spec), kind or machine_type(spec.ec2, role)
    instance_type(api, kind)  # raises Preflight if there is none
    wanted = {"instance-type": kind}
    offers = partial(api.find, "describe_instance_type_offerings", wanted, LocationType="availability-zone")
    zones = {offer["Location"] for offer in api.cached(("zones", kind), offers)}
    usable = [subnet for subnet in found if subnet.zone in zones]
    if not usable:
        raise lacking(
            "subnets",
            f"{kind} is not offered in the zones of the subnets ({few(subnet.zone for subnet in found)}), but"
            f" in {few(zones)}: choose {named('subnets')} there, or another {named('instance_type')}",
        )
    return usable


def network(api: Api, spec: ClusterSpec) -> list[Subnet]:
    """All subnets for the machines: those named, in that order, else the default ones by their zones."""
    wanted = spec.ec2.subnets

    def ask() -> list[Subnet]:
        if not wanted:
            if found := find_subnets(api, {"default-for-az": "true"}):
                return sorted(found, key=lambda subnet: subnet.zone)
            raise lacking(
                "subnets",
                f"{api.region} has no default subnets: choose {named('subnets')} (existing: "
                f"{listed(find_subnets(api, {}))}), or create a default VPC: Actions, Create default VPC "
                f"in {console(api.region, 'vpcconsole#vpcs:')}",
            )
        known = {subnet.id: subnet for subnet in find_subnets(api, {"subnet-id": wanted})}
        if missing := [subnet for subnet in wanted if subnet not in known]:
            where = looked_in(api)
            raise Preflight(
                Problem("", "subnets", f"the subnet {subnet} does not exist ({where})") for subnet in missing
            )
        if len({subnet.vpc for subnet in known.values()}) > 1:
            where = ", ".join(f"{subnet} in {known[subnet].vpc}" for subnet in wanted)
            raise lacking("subnets", f"all nodes must be in one VPC, but the subnets are in several: {where}")
        return [known[subnet] for subnet in dict.fromkeys(wanted)]

    return api.cached(("network", *wanted), ask)


def find_subnets(api: Api, wanted: Mapping[str, str | Sequence[str]]) -> list[Subnet]:
    """The subnets that match filters."""
    found: list[SubnetTypeDef] = api.find("describe_subnets", wanted)
    return [
        Subnet(
            id=subnet["SubnetId"],
            zone=subnet["AvailabilityZone"],
            vpc=subnet["VpcId"],
            cidr=subnet.get("CidrBlock", ""),  # one that has IPv6 only has none, and no free addresses
            free=subnet["AvailableIpAddressCount"],
            public=bool(subnet.get("MapPublicIpOnLaunch")),
        )
        for subnet in found
    ]


def listed(subnets: Iterable[Subnet]) -> str:
    """Subnets with their zones, as a sentence names them."""
    return few(f"{subnet.id} in {subnet.zone}" for subnet in subnets)


def beyond_free_plan(api: Api, spec: ClusterSpec, role: Role, kind: str) -> Preflight:
    """That the account's free plan has no machines of that role with that type, and which types it has."""
    eligible: list[InstanceTypeInfoTypeDef] = api.find(
        "describe_instance_types", {"free-tier-eligible": "true"}
    )
    large = [each["InstanceType"] for each in eligible if each["MemoryInfo"]["SizeInMiB"] >= _MEMORY]
    machines = "the Puppet master" if role == "master" else "the nodes"
    field = "instance_type" if kind == machine_type(spec.ec2, role) else "types"
    return lacking(
        field,
        f"the account's free plan does not include {kind} for {machines}: choose another {named(field)}"
        f" ({few(large)}), or upgrade the account's plan",
    )


def lacking(field: str, text: str) -> Preflight:
    """An offer that EC2 lacks, or that does not fit, as an error about that field of the specification."""
    return Preflight(Problem("", field, text))


def looked_in(api: Api) -> str:
    """The region that calls go to and its source: most of what "does not exist" is in another region."""
    return f"looked in {api.region}, {api.region_source}; is it in another region?"


def region_problems(api: Api) -> Iterator[Problem]:
    """Whether the region exists, as far as this boto3 knows; makes no call."""
    chosen, known = api.region, api.known_regions()
    if chosen not in known:
        text = (
            f"no AWS region {chosen!r}. {existing(chosen, known)} If it is newer than this boto3: "
            "pip install --upgrade boto3"
        )
        yield Problem("", "region", text)


def allowed_regions(api: Api) -> list[str]:
    """The regions that the account may use."""
    return sorted(region.get("RegionName", "") for region in api.ec2.describe_regions()["Regions"])


def in_region(region: str) -> Api:
    """EC2 in the region that the user names, or else the configured one.  Raises UsageError."""
    api = Api(region)
    if problems := list(region_problems(api)):
        raise UsageError(problems)
    return api


def existing(word: str, known: Iterable[str]) -> str:
    """The existing names, as a sentence: all if they are few, else those similar to the word."""
    names = sorted(set(known))
    similar = difflib.get_close_matches(word, names, n=3, cutoff=0.6)
    if len(names) > _FEW and similar:
        return f"Did you mean {' or '.join(similar)}?"
    return f"Existing: {few(names)}."


def few(names: Iterable[str]) -> str:
    """Names as a sentence can hold them, and how many more there are."""
    ordered = sorted(set(names))
    more = f" and {len(ordered) - _FEW} more" if len(ordered) > _FEW else ""
    return ", ".join(ordered[:_FEW]) + more or "none"


def _named_image(api: Api, ami: str) -> Image:
    """The image of that id, or the one whose id the SSM parameter holds, as `ssm:PATH`."""
    what, image_id, path = ami, ami, ami.removeprefix("ssm:")
    if path != ami:
        try:
            image_id = str(api.call("get_parameter", service="ssm", Name=path)["Parameter"]["Value"])
        except ApiError as error:
            if error.code != "ParameterNotFound":
                raise
            text = f"the SSM parameter {path!r} for the machine image does not exist ({looked_in(api)})"
            raise lacking("ami", text) from None
        if not re.fullmatch(r"ami-[0-9a-f]{8,17}", image_id):
            text = f"the SSM parameter {path!r} must hold a machine image's id, got {image_id[:60]!r}"
            raise lacking("ami", text)
        what = f"{image_id} (from {ami})"
    try:
        # By its id, not by a filter: a filter leaves out images that are deprecated.
        found = api.ec2.describe_images(ImageIds=[image_id])["Images"]
    except ApiError as error:
        if not error.code.startswith("InvalidAMIID"):
            raise
        found = []
    if not found:
        text = (
            f"the machine image {what} does not exist or is not shared with this account ({looked_in(api)})"
        )
        raise lacking("ami", text)
    if (state := found[0].get("State", "available")) != "available":
        remedy = f"wait until it is available, or choose another {named('ami')}"
        raise lacking("ami", f"the machine image {what} is {state}: {remedy}")
    return _as_image(found[0])


def _newest_debian(api: Api, suite: str, architecture: str) -> Image:
    release = RELEASES[suite]
    name = f"debian-{release}-{_ARCHITECTURES[architecture]}-*"
    wanted = {"name": name, "architecture": architecture, "state": "available"}
    found: list[ImageTypeDef] = api.find("describe_images", wanted, Owners=[DEBIAN])
    if not found:
        raise lacking(
            "ami",
            f"{api.region} has no image of Debian {release} for {architecture} from Debian's account"
            f" {DEBIAN}: choose an image by {named('ami')}",
        )
    return _as_image(max(found, key=lambda image: image.get("CreationDate", "")))


def _as_image(found: ImageTypeDef) -> Image:
    root = found.get("RootDeviceName") or "/dev/xvda"
    volumes = {each.get("DeviceName"): each.get("Ebs", {}) for each in found.get("BlockDeviceMappings", [])}
    return Image(
        id=found["ImageId"],
        name=found.get("Name", ""),
        architecture=found.get("Architecture", ""),
        root_device=root,
        root_size=volumes.get(root, {}).get("VolumeSize") or 0,
    )

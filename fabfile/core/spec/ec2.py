"""The options of clusters on EC2."""

# ruff: noqa: RUF009  # _option() is a field()

import json
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from typing import Final, Literal, get_args

from .. import limits
from ..errors import Problem, named, shown
from . import amounts
from .options import declared, option, value_problems

AddressKind = Literal["auto", "public", "private"]
ZoneChoice = Literal["spread", "one"]
KEEP_QUORUM: Final = "keep-quorum"
SpotChoice = bool | Literal["keep-quorum"]
# A lifetime without an end, until another is set.
NEVER: Final = "never"
# Any other: minutes, hours or days.
TTL: Final = r"([1-9][0-9]{0,3})([mhd])"
# In the list of alternative types: the first type, on demand.
ON_DEMAND: Final = "on-demand"

# The smallest current type that holds Debian, Puppet's agent and Pacemaker; the Puppet master gets
# MASTER_TYPE.  New accounts on the free plan can launch both (DescribeInstanceTypes, `free-tier-eligible`).
DEFAULT_TYPE = "t3.small"
MASTER_TYPE = "t3.small"
# GiB; Debian and what Puppet installs take 3.  The largest disk of its type (EBS User Guide, "gp3").
SMALLEST_DISK = 8
LARGEST_DISK = 65536
# This tool's own tags take the rest, the specification among them, which contains these.
_MOST_TAGS = 16
_TAGS_LENGTH = 2000

_TYPE = r"[a-z][a-z0-9-]{0,60}\.[a-z0-9-]{1,60}"
_REGION = r"[a-z]{2,8}(?:-[a-z]{1,20}){1,3}-[0-9]{1,2}"
# A zone of a region (us-east-1a), or a Local or Wavelength Zone (us-west-2-lax-1a, us-east-1-wl1-bos-wlz-1).
_ZONE = rf"({_REGION})(?:[a-z]|-[a-z0-9-]{{1,40}})"

_option = partial(option, provider="ec2", tasks=("cluster.create",))
_ALSO_UP = ("cluster.create", "up")


def zone_text(region: str) -> str:
    """The end of a sentence about an invalid region: if it is a zone, its region."""
    zone = re.fullmatch(_ZONE, region)
    return f", which is a zone: its region is {zone[1]}" if zone else ""


@dataclass(frozen=True, kw_only=True)
class Ec2Options:
    """The options of machines on EC2.  Empty fields take the account's defaults.

    `spot` may also be `keep-quorum`: spot instances, except for the Puppet master and a majority of the
    nodes.  Unlike an empty `ttl`, `never` allows a lifetime to be set later.
    """

    keypair: str = _option(
        "",
        "an EC2 key pair whose owner may log in, too",
        tasks=_ALSO_UP,
        pattern=r"[ -~]{1,255}",
        expected="the name of a key pair, for example my_key_pair",
    )
    instance_type: str = _option(
        "",
        "EC2 instance type",
        unset=DEFAULT_TYPE,
        pattern=_TYPE,
        expected="an instance type, for example t3.small",
    )
    group: str = _option(
        "",
        "EC2 security group, by name or id",
        unset="the VPC's own",
        pattern=r"sg-[0-9a-f]{8,17}|(?!sg-)[ -~]{1,255}",
        expected="a security group, for example default",
    )
    ami: str = _option(
        "",
        "EC2 machine image, or 'ssm:/parameter'",
        unset="the latest Debian",
        pattern=r"ami-[0-9a-f]{8,17}|ssm:/?[A-Za-z0-9_./-]{1,1011}",
        expected="a machine image, for example ami-0123456789abcdef0 or ssm:/my/parameter",
    )
    region: str = _option(
        "",
        "AWS region",
        unset="the region in your AWS configuration",
        tasks=_ALSO_UP,
        pinned=True,
        pattern=_REGION,
        expected="an AWS region, for example eu-central-1",
        hint=zone_text,
    )
    subnets: tuple[str, ...] = _option(
        (),
        "EC2 subnet, in order of preference",
        singular="subnet",
        pattern=r"(subnet-[0-9a-f]{8,17})?",
        expected="a subnet, for example subnet-0123456789abcdef0",
    )
    spot: SpotChoice = _option(
        False,
        "request EC2 spot instances",
        valid=lambda spot: spot in (True, KEEP_QUORUM),
        expected=f"True, False or {KEEP_QUORUM!r}",
    )
    types: tuple[str, ...] = _option(
        (),
        "types to try, in this order, if EC2 lacks capacity: A,B…; 'on-demand' as the last: no spot",
        pattern=f"({_TYPE}|{ON_DEMAND})?",
        expected="an instance type, for example t3.small",
    )
    max_price: str = _option(
        "",
        "the highest price for a spot instance, in US dollars per hour",
        unset="the on-demand price",
        pattern=r"(?!0+(\.0*|\.0010*)?$)(?!0+\.000)[0-9]{1,4}(\.[0-9]{1,6})?",
        expected="US dollars an hour, more than 0.001, for example 0.01",
    )
    address: AddressKind = _option(
        "auto",
        "the address to connect to by SSH: public, private, or auto for the public one if it exists",
        label="address",
        choices=get_args(AddressKind),
    )
    instance_profile: str = _option(
        "",
        "the instance profile that EC2 nodes need for fencing",
        unset="none",
        tasks=_ALSO_UP,
        in_place=True,
        pattern=r"[A-Za-z0-9+=,.@_-]{1,128}|arn:aws[a-z-]*:iam::[0-9]{12}:instance-profile/[!-~]{1,640}",
        expected="the name of an instance profile, or its ARN",
    )
    zones: ZoneChoice = _option(
        "spread",
        "spread: distribute the nodes over the subnets' zones; one: use a single zone",
        label="zones",
        choices=get_args(ZoneChoice),
    )
    disk: str = _option(
        "",
        "the disk size of each EC2 machine in GiB",
        unset=f"{SMALLEST_DISK}, or the image's minimum",
        pattern=r"[0-9]{1,5}",
        convert=amounts.as_gibibytes,
        valid=lambda size: SMALLEST_DISK <= int(size) <= LARGEST_DISK,
        expected=f"a number of GiB from {SMALLEST_DISK} to {LARGEST_DISK}",
    )
    tags: tuple[str, ...] = _option(
        (), "KEY=VALUE, a tag for all EC2 resources of the cluster", singular="tag"
    )
    ttl: str = _option(
        "",
        "terminate EC2 machines this long after the first launch, or from now if they exist: 10m to 9999d,"
        " or never",
        tasks=_ALSO_UP,
        in_place=True,
        # Machines take some minutes to boot, and check their lifetime once a minute.
        pattern=rf"(?![1-9]m){TTL}|{NEVER}",
        convert=amounts.as_period,
        expected=f"minutes, hours or days, from 10m to 9999d, for example 8h; or {NEVER}",
    )
    pem: str = _option(
        "",
        "the private key file of the key pair",
        unset="the keys of the SSH agent and of ~/.ssh",
        valid=limits.is_path,
        expected="the path of a private key file",
    )


EC2_OPTIONS: Final = declared(Ec2Options, "ec2")


def machine_type(options: Ec2Options, role: Literal["node", "master"]) -> str:
    """The instance type of machines of that role: the requested one, else the role's default."""
    return options.instance_type or (MASTER_TYPE if role == "master" else DEFAULT_TYPE)


def ec2_problems(options: Ec2Options) -> list[Problem]:
    """Problems of the options' form, which EC2 would refuse."""
    problems = value_problems(options, EC2_OPTIONS, "expects")
    problems += _tag_problems(options.tags)
    if options.ttl:
        problems += _metadata_problems(options)
    problems += [Problem("", field, text) for field, text in _market_problems(options)]
    return problems


def _market_problems(options: Ec2Options) -> Iterator[tuple[str, str]]:
    """The problems of what EC2 is asked for, and at which price: each field, and a sentence."""
    spot = named("spot")
    types = named("types")
    if options.max_price and not options.spot:
        yield "max_price", f"{named('max_price')} applies to spot instances only: add {spot}"
    tried = list(options.types)
    if options.instance_type:
        tried.append(options.instance_type)
    for kind in sorted({kind for kind in tried if tried.count(kind) > 1}):
        yield "types", f"{types} includes {shown(kind)}, which is tried first anyway: leave it out there"
    if ON_DEMAND in options.types[:-1]:
        yield "types", f"{types} must have {ON_DEMAND} at the end: types after it would never be tried"
    if ON_DEMAND in options.types and not options.spot:
        why = f"but all machines are on demand without {spot}. Leave {ON_DEMAND} out"
        yield "types", f"{types} has {ON_DEMAND}, {why}"


def tag_pairs(options: Ec2Options) -> dict[str, str]:
    """The user's tags, by key."""
    pairs = (tag.partition("=") for tag in options.tags)
    return {key: value for key, _, value in pairs}


def _tag_problems(tags: tuple[str, ...]) -> list[Problem]:
    """The problems of the user's tags."""
    problems = []
    for tag in tags:
        key, equals, value = tag.partition("=")
        if not (key and equals and tag.isprintable()):
            problems.append(_invalid_tag("KEY=VALUE", tag))
        elif len(key) > 128 or len(value) > 256:  # EC2 User Guide, "Tag restrictions"
            text = "a key of at most 128 characters and a value of at most 256"
            problems.append(_invalid_tag(text, tag))
        elif key == "Name" or key.lower().startswith(("sirikata-cluster:", "aws:")):
            text = f"{named('tags')} cannot set {shown(key)}, which AWS or this tool sets: choose another key"
            problems.append(Problem("", "tags", text))

    keys = [tag.partition("=")[0] for tag in tags]
    for key in sorted(set(keys)):
        if keys.count(key) > 1:
            text = f"{named('tags')} contains {shown(key)} more than once: leave one of them out"
            problems.append(Problem("", "tags", text))
    if len(tags) > _MOST_TAGS or len(json.dumps(tags)) > _TAGS_LENGTH:
        most = f"at most {_MOST_TAGS}, with {_TAGS_LENGTH} characters in all"
        problems.append(Problem("", "tags", f"{named('tags')} has too many tags: {most}"))
    return problems


def _metadata_problems(options: Ec2Options) -> list[Problem]:
    """Tags that machines cannot read (EC2 User Guide, "View tags in instance metadata")."""
    text = (
        f"with {named('ttl')} the machines read their tags, whose keys may then contain only letters, digits"
        " and + - = . , _ : @, and must not be '.', '..' or '_index'; choose another key"
    )
    valid = r"(?!(\.|\.\.|_index)$)[A-Za-z0-9+=.,_:@-]+"
    invalid_keys = [key for key in tag_pairs(options) if key and not re.fullmatch(valid, key)]
    return [Problem("", "tags", f"{named('tags')} has {shown(key)}: {text}") for key in invalid_keys]


def console(region: str, page: str) -> str:
    """The URL of a page of AWS's console for that region (AWS, "Console URLs of services")."""
    path, _, anchor = page.partition("#")
    return f"https://{region}.console.aws.amazon.com/{path}/home?region={region}#{anchor}"


def _invalid_tag(expected: str, tag: str) -> Problem:
    return Problem("", "tags", f"{named('tags')} expects {expected}, got {shown(tag)}")

"""Check a launch beforehand, and report all problems at once.

Limits that EC2 does not show to this caller (quotas) are left to the launch.
"""

import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial

from ....core.ec2.account import own_name
from ....core.ec2.launch import LaunchTarget, Offer, disk_size, is_spot, markets, offers, request, spreads
from ....core.ec2.rules import admits_ssh, closed_web_ports, member_gaps
from ....core.ec2.tags import GROUP_TAG, GROUP_TAG_VALUE
from ....core.errors import ClusterError, Preflight, Problem, UsageError, as_problems, named
from ....core.spec.cluster import ClusterSpec
from ....core.spec.ec2 import Ec2Options, machine_type
from ....core.spec.node import Role
from . import catalog, instances, profiles, security_groups
from .api import Api, Timeouts
from .catalog import existing, few, looked_in
from .errors import ApiError

# Options with a default for which a launch is refused before anything else is looked at.
_TRIED = ("ami", "group", "instance_type", "keypair", "subnets", "types")
# MiB that Puppet's server needs with the settings that this tool applies, and the system beside it.
_MASTER_MEMORY = 1500
# Service Quotas, "Amazon EC2": vCPUs that may run of the standard families, on demand and as spot instances.
_QUOTAS = {False: "L-1216C47A", True: "L-34B43A08"}
_STANDARD = re.compile(r"(?!inf|trn|dl|hpc|mac)[acdhimrtz][a-z]*\d")


def problems(
    api: Api, spec: ClusterSpec, launching: Mapping[Role, Sequence[int]], timeouts: Timeouts
) -> list[Problem]:
    """The obstacles to launching machines, by the indexes of each role.

    If EC2 does not know the caller, only that is reported.  Raises ApiError if EC2 does not respond, or
    throttles for as long as boto3 retries.
    """
    if found := _found_by(_credentials(api)) + _found_by(catalog.region_problems(api)):
        return list(dict.fromkeys(found))
    wanted = {role: indexes for role, indexes in launching.items() if indexes}
    parts = [(role, spot, which) for role in wanted for spot, which in markets(spec, wanted[role])]
    try:
        # What the account offers and has.
        for role, spot, _ in parts:
            for offer in offers(spec, role, spot=spot):
                found += _found_by(_type(api, spec, role, offer))
        for role in wanted:
            found += _found_by(_disk(api, spec, role))
        found += _found_by(_key_pair(api, spec)) + _found_by(_group(api, spec))
        found += _found_by(_addresses(api, spec, wanted))
        for spot in (False, True):
            found += _found_by(_quota(api, spec, wanted, spot=spot))

        # Trials, which are refused for one reason alone: so with the defaults of what is wrong already.
        wrong = {problem.field for problem in found}
        others = {field: getattr(Ec2Options(), field) for field in _TRIED if field in wrong}
        spec = replace(spec, ec2=replace(spec.ec2, **others))
        alone = not found
        for role, spot, which in parts:
            trial = _permission(api, spec, role, which, spot=spot, timeouts=timeouts)
            if alone:
                found += _found_by(trial)
            else:
                with suppress(Preflight, ApiError):  # it may be refused for the other reasons
                    found += trial
    except ApiError as error:
        if not error.unauthenticated:
            raise
        return problems_of(error)
    return list(dict.fromkeys(found))


def profile_problems(api: Api, spec: ClusterSpec, timeouts: Timeouts) -> list[Problem]:
    """Why no node can have the specification's instance profile.

    Empty if a launch is refused without one, too, which says nothing of the profile.
    """

    def tried(spec: ClusterSpec) -> list[Problem]:
        return _found_by(_permission(api, spec, "node", [0], spot=False, timeouts=timeouts))

    return [] if tried(_without_profile(spec)) else tried(spec)


def needs_own_group(api: Api, spec: ClusterSpec, opened: Sequence[str]) -> bool:
    """Whether a cluster that names no security group would be refused with the one that it would get."""
    if spec.ec2.group:
        return False
    group = security_groups.group(api, spec)
    ports = [int(word.removesuffix("/tcp")) for word in opened]
    is_closed = bool(opened and closed_web_ports(group.id, group.rules, ports))
    return is_closed or any(_group(api, spec))


def group_permission(api: Api, spec: ClusterSpec) -> list[Problem]:
    """The problem of a caller who may not create a security group."""
    trial = partial(
        api.ec2.create_security_group,
        GroupName=own_name(spec),
        Description="trial",
        VpcId=catalog.network(api, spec)[0].vpc,
        TagSpecifications=[
            {"ResourceType": "security-group", "Tags": [{"Key": GROUP_TAG, "Value": GROUP_TAG_VALUE}]}
        ],
        DryRun=True,
    )
    refusal = _refusal(trial)
    if refusal is None or refusal.kind != "forbidden":
        return []
    text = (
        f"the AWS credentials from {api.credentials_source} may not call ec2:CreateSecurityGroup. Add the"
        f" policy that 'fab ec2.policy' prints, or name a {named('group')}"
    )
    return [Problem("", "group", text)]


def problems_of(error: ClusterError) -> list[Problem]:
    """An error as problems."""
    return error.problems if isinstance(error, UsageError) else as_problems([str(error)])


def _found_by(check: Iterator[Problem]) -> list[Problem]:
    """The problems that one check finds, even if it is cut short.

    A refusal concerns that check alone, unless all others would be refused alike.
    """
    found: list[Problem] = []
    try:
        found.extend(check)
    except Preflight as error:
        found += error.problems
    except ApiError as error:
        if error.unauthenticated or error.kind == "throttled" or not error.code:
            raise
        found += problems_of(error)
    return found


def _credentials(api: Api) -> Iterator[Problem]:
    _ = api.credentials_source  # raises Preflight if there are none
    yield from ()


def _type(api: Api, spec: ClusterSpec, role: Role, offer: Offer) -> Iterator[Problem]:
    """An instance type, the first or one that stands in for it, by itself and with the image."""
    field = "instance_type" if offer.type == machine_type(spec.ec2, role) else "types"
    remedy = f"choose another {named(field)}"
    try:
        kind = catalog.instance_type(api, offer.type)
        catalog.subnets(api, spec, role, offer.type)
    except Preflight as error:
        yield from (replace(p, field=field) if p.field == "instance_type" else p for p in error.problems)
        return
    if offer.spot and "spot" not in kind.get("SupportedUsageClasses", ("spot",)):
        text = f"{offer.type} is not offered as a spot instance: {remedy}, or omit {named('spot')}"
        yield Problem("", field, text)
    if role == "master" and (memory := kind["MemoryInfo"]["SizeInMiB"]) < _MASTER_MEMORY:
        text = (
            f"{offer.type} has {memory} MiB of memory, but the cluster's own Puppet master needs"
            f" {_MASTER_MEMORY}: {remedy}, or choose a host by {named('puppet_master')}"
        )
        yield Problem("", field, text)
    image, architectures = catalog.image(api, spec, role), kind["ProcessorInfo"]["SupportedArchitectures"]
    if image.architecture not in architectures:
        text = (
            f"the machine image {image.id} is for {image.architecture}, but {offer.type} is "
            f"{' or '.join(architectures)}: {remedy}, or another {named('ami')}"
        )
        yield Problem("", "ami" if field == "instance_type" else field, text)


def _disk(api: Api, spec: ClusterSpec, role: Role) -> Iterator[Problem]:
    image = catalog.image(api, spec, role)
    if disk_size(spec.ec2, image) < image.root_size:
        text = (
            f"the machine image {image.id} needs a disk of {image.root_size} GiB, and {named('disk')} is "
            f"{spec.ec2.disk}: choose a larger {named('disk')}, or another {named('ami')}"
        )
        yield Problem("", "disk", text)


def _key_pair(api: Api, spec: ClusterSpec) -> Iterator[Problem]:
    wanted = spec.ec2.keypair
    if not wanted:
        return
    known = [pair["KeyName"] for pair in api.ec2.describe_key_pairs()["KeyPairs"]]
    if wanted not in known:
        text = f"the key pair {wanted!r} does not exist ({looked_in(api)}). {existing(wanted, known)}"
        yield Problem("", "keypair", text)


def _group(api: Api, spec: ClusterSpec) -> Iterator[Problem]:
    """The group, and whether it admits the cluster's own traffic and SSH."""
    group = security_groups.group(api, spec)
    subnets = catalog.network(api, spec)
    networks = [subnet.cidr for subnet in subnets if subnet.cidr]
    name = "" if group.name == "default" else group.name
    remedy = f"fab ec2.security-create {name or 'NAME'} --region={api.region} --vpc={group.vpc}"
    remedy += (
        "" if name else f", then fab cluster.destroy {spec.name} and create it with {named('group')}=NAME"
    )
    if gaps := member_gaps(group.id, group.rules, networks, own_master=spec.own_master):
        text = (
            f"the security group {group.name!r} ({group.id}) does not allow {', '.join(gaps)} between its own"
            f" members: {remedy}"
        )
        yield Problem("", "group", text)
    # To private addresses the connection may come from another member of the group, such as this machine.
    private = spec.ec2.address == "private" or not any(subnet.public for subnet in subnets)
    if not admits_ssh(group.id, group.rules, from_itself=private):
        text = f"the security group {group.name!r} ({group.id}) does not allow SSH (TCP 22): {remedy}"
        yield Problem("", "group", text)


def _addresses(api: Api, spec: ClusterSpec, wanted: Mapping[Role, Sequence[int]]) -> Iterator[Problem]:
    """Whether the subnets exist, assign public addresses where those are to be used, and have room.

    Machines of one role are launched into one subnet, the first that has room beside the other role's.
    Unless they are spread over the zones: then one subnet takes what another has no room for.
    """
    taken: Counter[str] = Counter()
    for role, indexes in wanted.items():
        found, count = catalog.subnets(api, spec, role), len(indexes)
        if spec.ec2.address == "public" and (private := [s.id for s in found if not s.public]):
            text = (
                f"machines in {few(private)} are assigned no public address: choose other"
                f" {named('subnets')}, or {named('address')}=private"
            )
            yield Problem("", "subnets", text)
        room = {subnet.id: subnet.free - taken[subnet.id] for subnet in found}
        if fitting := next((name for name in room if room[name] >= count), ""):
            taken[fitting] += count
        elif not (spreads(spec, role) and sum(room.values()) >= count):
            free = ", ".join(f"{room[name]} in {name}" for name in room)
            beside = " in addition to the Puppet master's address" if taken else ""
            text = (
                f"no subnet has {count} free addresses{beside} ({free}): choose other {named('subnets')}, or"
                " a smaller size"
            )
            yield Problem("", "subnets", text)


def _quota(
    api: Api, spec: ClusterSpec, wanted: Mapping[Role, Sequence[int]], *, spot: bool
) -> Iterator[Problem]:
    """Whether the account's quota suffices for those of the machines, by index, that are spot or not."""
    needed = 0
    for role, indexes in wanted.items():
        name, count = machine_type(spec.ec2, role), sum(is_spot(spec, index) == spot for index in indexes)
        if count and _STANDARD.match(name):
            needed += count * catalog.instance_type(api, name)["VCpuInfo"]["DefaultVCpus"]
    if not needed:
        return
    try:
        quota = {"ServiceCode": "ec2", "QuotaCode": _QUOTAS[spot]}
        found = api.call("get_service_quota", service="service-quotas", **quota)
    except ApiError, Preflight:
        # Not every caller may see it: a launch beyond it is refused all the same, with its own message.
        return
    running = Counter(
        instance["InstanceType"]
        for instance in instances.matching(api, {"instance-state-name": ["pending", "running"]})
        if (instance.get("InstanceLifecycle") == "spot") == spot and _STANDARD.match(instance["InstanceType"])
    )
    kinds = api.find("describe_instance_types", {"instance-type": sorted(running)}) if running else []
    used = sum(running[kind["InstanceType"]] * kind["VCpuInfo"]["DefaultVCpus"] for kind in kinds)
    limit = float(found["Quota"]["Value"])
    if needed > limit - used:
        market = "spot" if spot else "on-demand"
        text = (
            f"the account's quota is {limit:.0f} vCPUs of standard {market} instances in {api.region}: {used}"
            f" are in use, and this needs {needed} more. Choose a smaller size or type, or request"
            f" {used + needed}: https://{api.region}.console.aws.amazon.com/servicequotas/home/services/ec2/"
            f"quotas/{_QUOTAS[spot]}"
        )
        yield Problem("", "instance_type", text)


def _permission(
    api: Api, spec: ClusterSpec, role: Role, indexes: Sequence[int], *, spot: bool, timeouts: Timeouts
) -> Iterator[Problem]:
    """Whether the caller may launch so many, without a launch (EC2 API reference, RunInstances, DryRun)."""
    target = LaunchTarget(
        subnet=catalog.subnets(api, spec, role)[0].id,
        image=catalog.image(api, spec),
        group=security_groups.group(api, spec).id,
        offer=offers(spec, role, spot=spot)[0],
    )

    def trial(spec: ClusterSpec) -> Callable[[], object]:
        wanted = request(spec, role, indexes, target, user_data="")
        wanted["DryRun"] = True
        return partial(api.ec2.run_instances, **wanted)

    error, profile = _refusal(trial(spec)), spec.ec2.instance_profile
    if error is None:
        return
    if error.beyond_free_plan:
        raise catalog.beyond_free_plan(api, spec, role, target.offer.type)
    if error.code == "UnauthorizedOperation":
        yield Problem("", "", _forbidden(api, error))
        return
    # No response says nothing of the request.
    if not error.code or not profile or _refusal(trial(_without_profile(spec))):
        raise error
    if lasting := api.cached(
        ("profile", profile), lambda: _refusal(lambda: profiles.repeated(trial(spec), profile, timeouts))
    ):
        text = (
            f"EC2 does not accept the instance profile {profile!r} ({lasting.said}). To create"
            f" {spec.name}-nodes: fab ec2.profile-create {spec.name}; or choose another"
            f" {named('instance_profile')}"
        )
        yield Problem("", "instance_profile", text)


def _refusal(trial: Callable[[], object]) -> ApiError | None:
    """Why EC2 would refuse a launch; None: it would not."""
    try:
        trial()
    except ApiError as error:
        return None if error.code == "DryRunOperation" else error
    return None


def _without_profile(spec: ClusterSpec) -> ClusterSpec:
    return replace(spec, ec2=replace(spec.ec2, instance_profile=""))


def _forbidden(api: Api, error: ApiError) -> str:
    """The missing permission, which EC2 reports only in its message: in words, or encoded.

    Only some callers may decode it (AWS STS API reference, DecodeAuthorizationMessage).
    """
    found = re.search(r"not authorized to perform: (\S+)(?: on resource: (\S+))?", error.said)
    if not found and (encoded := re.search(r"failure message: (\S+)", error.said)):
        with suppress(ApiError):
            answer = api.call("decode_authorization_message", service="sts", EncodedMessage=encoded[1])
            what = r'(?s)"action":\s*"([^"]+)"(?:.*?"resource":\s*"([^"]*)")?'
            found = re.search(what, answer["DecodedMessage"])
    if not found:
        return str(error)
    resource = f" on {found[2]}" if found[2] else ""
    return (
        f"the AWS credentials from {api.credentials_source} may not launch instances: {found[1]} is not"
        f" allowed{resource}. To print the required policy: fab ec2.policy"
    )

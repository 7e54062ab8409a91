"""Security groups: created and updated to admit what a cluster needs, and deleted once nothing uses them.

Groups that this tool created carry its tag; only in those rules are revoked, and only those are deleted.
"""

import ipaddress
import os
import re
import time
import urllib.request
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ....core.ec2 import rules
from ....core.ec2.account import own_name
from ....core.ec2.rules import Rule, difference, permission, rules_of, wanted_rules
from ....core.ec2.tags import GROUP_TAG, GROUP_TAG_VALUE, tags_of
from ....core.errors import ClusterError, NotFound, Preflight, Problem, UsageError, named
from ....core.preview import Step
from ....core.report import Report
from ....core.spec.cluster import ClusterSpec
from ....core.spec.ec2 import console
from ... import changes
from ...store import traces
from . import instances
from .api import Api, Timeouts, poll
from .catalog import existing, few, find_subnets, lacking, listed, looked_in, network
from .errors import ApiError

# How often to check what still uses a group.
POLLING = Timeouts(shortest=1.0, longest=1.0)
# A simultaneous change, or what was created a moment ago and is not visible everywhere yet.
_PASSING = r"Invalid(Permission|Group)\.(Duplicate|NotFound)"
_KIND = "security group"
# The service that returns the public address of this machine as plain text; the variable names another one.
# This is Amazon's own (Amazon EC2 User Guide, "Security group rules for different use cases").
CHECKIP, CHECKIP_VARIABLE = "https://checkip.amazonaws.com", "SIRIKATA_CLUSTER_CHECKIP"

# Seconds for the last instance of a group to terminate, which takes one to two minutes.
WAIT_TIMEOUT = 300.0


@dataclass(frozen=True, kw_only=True)
class Group:
    """A security group with its rules for incoming traffic; `ours`: whether it carries our tag."""

    id: str
    name: str
    vpc: str
    rules: tuple[Rule, ...]
    ours: bool


@dataclass(frozen=True)
class GroupChanges:
    """The changes of a group; `wider`: rules of other tools that allow more than needed."""

    group: Group
    created: bool
    added: tuple[Rule, ...]
    revoked: tuple[Rule, ...]
    wider: tuple[Rule, ...]


def group(api: Api, spec: ClusterSpec) -> Group:
    """The security group of the machines, in the subnets' VPC: the one named, its own, or the default one."""
    name, chosen = spec.ec2.group or "default", bool(spec.ec2.group)

    def not_found(vpc: str = "") -> str:
        known = {found.name for found in find_groups(api, vpc=vpc)}
        create = f" Or create it: fab ec2.security-create {name} --region={api.region}"
        return f"the security group {name!r} does not exist ({looked_in(api)}). {existing(name, known)}" + (
            "" if name.startswith("sg-") else create
        )

    def missing() -> list[Problem]:
        return [Problem("", "group", not_found())] if chosen and not find_groups(api, name) else []

    def ask() -> Group:
        if chosen:
            found = find_groups(api, name)
        else:
            groups = {group.name: group for group in find_groups(api, vpc=vpc)}
            found = [groups[key] for key in (own_name(spec), name) if key in groups]
        if not found:
            raise lacking("group", not_found(vpc))
        if there := next((group for group in found if group.vpc == vpc), None):
            return there
        subnets = listed(find_subnets(api, {"vpc-id": found[0].vpc}))
        raise lacking(
            "group",
            f"the security group {name!r} is in {found[0].vpc}, but the subnets are in {vpc}. Choose "
            f"{named('subnets')} of its VPC ({subnets}), or a {named('group')} of {vpc}",
        )

    try:
        vpc = network(api, spec)[0].vpc
    except Preflight as error:
        # Its VPC is not known then, but whether it exists at all is.
        raise Preflight([*error.problems, *api.cached(("group", name), missing)]) from None
    return api.cached(("group", name, vpc), ask)


def find_groups(api: Api, name: str = "", vpc: str = "") -> list[Group]:
    """The security groups of that name or id, or all; in one VPC, or in all.

    Compared here: to EC2 names that differ only in case are the same, but not to its filters, which take `*`
    and `?` for wildcards.
    """
    if name.startswith("sg-"):
        return matching(api, {"group-id": name, "vpc-id": vpc})
    found = matching(api, {"vpc-id": vpc})
    return [group for group in found if group.name.lower() == name.lower()] if name else found


def matching(api: Api, wanted: Mapping[str, str | Sequence[str]]) -> list[Group]:
    """The security groups that match filters."""
    return [
        Group(
            id=group["GroupId"],
            name=group["GroupName"],
            vpc=group["VpcId"],
            rules=rules_of(group.get("IpPermissions", [])),
            ours={"Key": GROUP_TAG, "Value": GROUP_TAG_VALUE} in group.get("Tags", []),
        )
        for group in api.find("describe_security_groups", wanted)
    ]


def closed_web_ports(
    api: Api, spec: ClusterSpec, ports: Sequence[int] = rules.WEB
) -> tuple[Group, tuple[Rule, ...]]:
    """The group of the machines as it is now, and the rules that it lacks for the proxy."""
    known = group(api, spec)
    present = next(iter(find_groups(api, known.id)), known)
    closed = rules.closed_web_ports(present.id, present.rules, ports)
    # A group of the user's may lack it, since the nodes still have the Puppet master.
    depot = Rule(*rules.DEPOT, present.id)
    if present.ours and not any(rule.covers(depot) for rule in present.rules):
        closed += (depot,)
    return present, closed


def require_web_ports(api: Api, spec: ClusterSpec, ports: Sequence[int] = rules.WEB) -> None:
    """Raise UsageError if a group that this tool did not create keeps clients from the proxy."""
    present, closed = closed_web_ports(api, spec, ports)
    if closed and not present.ours:
        command = f"fab ec2.security-create {present.name} --region={api.region}"
        command += "".join(f" --open={port}/tcp" for port in ports)
        raise UsageError(
            f"the proxy needs {few(map(str, closed))}, which the security group {present.name!r} does not"
            f" allow. To allow it: {command}"
        )


def open_web_ports(api: Api, spec: ClusterSpec, ports: Sequence[int] = rules.WEB) -> None:
    """Add the rules that the proxy needs to a group that this tool has created."""
    present, closed = closed_web_ports(api, spec, ports)
    if closed and present.ours:
        admitted = [permission(rule) for rule in closed]
        api.ec2.authorize_security_group_ingress(GroupId=present.id, IpPermissions=admitted)


def open_member_ports(api: Api, spec: ClusterSpec, ports: Sequence[int]) -> tuple[Rule, ...]:
    """Add the rules for those ports of volumes and Redis to a group that this tool has created."""
    present, _ = closed_web_ports(api, spec)
    closed = rules.closed_member_ports(present.id, present.rules, ports) if present.ours else ()
    if closed:
        admitted = [permission(rule) for rule in closed]
        api.ec2.authorize_security_group_ingress(GroupId=present.id, IpPermissions=admitted)
    return closed


def own_network() -> str:
    """The network that holds this machine's public address alone, a /32 or a /128.  Raises ClusterError."""
    service = os.environ.get(CHECKIP_VARIABLE) or CHECKIP
    try:
        if not service.startswith(("http://", "https://")):
            raise ValueError("not an http or https address")
        with urllib.request.urlopen(service, timeout=10) as answer:
            return str(ipaddress.ip_network(answer.read(100).decode("ascii").strip()))
    except (OSError, ValueError) as error:
        raise ClusterError(
            f"cannot look up this machine's public address at {service} ({getattr(error, 'reason', error)})."
            " Specify the network to allow SSH from: --ssh-from=203.0.113.7/32"
        ) from error


def ensure(
    api: Api, name: str, *, vpc: str, ssh_from: Sequence[str], opened: Sequence[str], narrow: bool = False
) -> GroupChanges:
    """Make the group of that name admit what a cluster needs; create it if it does not exist.

    `vpc` empty: the default one.  `narrow`: revoke what else it admits, if it is ours.
    """
    vpcs = api.find("describe_vpcs", {"vpc-id": vpc} if vpc else {"is-default": "true"})
    if not vpcs:
        known = few(each["VpcId"] for each in api.find("describe_vpcs"))
        what = f"{vpc} does not exist in {api.region}" if vpc else f"{api.region} has no default VPC"
        raise UsageError(Problem("", "vpc", f"{what}: choose one with {named('vpc')} (existing: {known})"))
    vpc, created, deadline = str(vpcs[0]["VpcId"]), False, time.monotonic() + 20
    while True:
        try:
            found = find_groups(api, name, vpc)
            # Until it exists, its name stands for it in its own rules.
            group = found[0] if found else Group(id=name, name=name, vpc=vpc, rules=(), ours=True)
            exact = group.ours and narrow
            missing, wider = difference(group.rules, wanted_rules(group.id, ssh_from, opened), ours=exact)
            revoked, tolerated = (wider, ()) if exact else ((), wider)
            changes.begin(
                *([] if found else [Step(name, f"create the security group in {vpc}")]),
                *(Step(group.name, f"allow {rule}") for rule in missing),
                *(Step(group.name, f"revoke {rule}") for rule in revoked),
            )
            if not found:
                api.ec2.create_security_group(
                    GroupName=name,
                    Description="Nodes of a sirikata-cluster",
                    VpcId=vpc,
                    TagSpecifications=[
                        {
                            "ResourceType": "security-group",
                            "Tags": [{"Key": GROUP_TAG, "Value": GROUP_TAG_VALUE}],
                        }
                    ],
                )
                created = True
                continue
            if missing:
                admitted = [permission(rule) for rule in missing]
                api.ec2.authorize_security_group_ingress(GroupId=group.id, IpPermissions=admitted)
            if revoked:
                closed = [permission(rule) for rule in revoked]
                api.ec2.revoke_security_group_ingress(GroupId=group.id, IpPermissions=closed)
            return GroupChanges(group, created, missing, revoked, tolerated)
        except ApiError as error:
            if not re.fullmatch(_PASSING, error.code) or time.monotonic() >= deadline:
                raise
        time.sleep(0.5)


def delete(api: Api, name: str, *, vpc: str, timeout: float, report: Report) -> Group:
    """Delete the group of that name once its last instance is gone; wait `timeout` seconds for that.

    Of one that was deleted before, only that is noted.  Raises UsageError when it is not ours, or another
    group's rules name it; ClusterError with what still uses it.
    """
    trace = f"{vpc or api.region} {name}"
    if (before := traces.find(_KIND, trace)) and not find_groups(api, name, vpc):
        report.note(f"{name} ({before}) was deleted before: nothing to do")
        return Group(id=before, name=name, vpc=vpc, rules=(), ours=True)
    group = _ours(api, name, vpc)
    referring = [
        f"{other.name} ({other.id}): {rule}"
        for other in matching(api, {"ip-permission.group-id": group.id})
        if other.id != group.id
        for rule in other.rules
        if rule.source == group.id
    ]
    if referring:
        raise UsageError(
            f"these security groups have rules that refer to {group.name!r} ({group.id}): {few(referring)}."
            f" Delete those rules first, not the groups: {console(api.region, 'ec2#SecurityGroups:')}"
        )

    # Its instances, each with its state, until they are gone.
    users: list[str] = []

    def unused() -> bool:
        states = ["pending", "running", "shutting-down", "stopping", "stopped"]
        users.clear()
        for each in instances.matching(api, {"instance.group-id": group.id, "instance-state-name": states}):
            label, state = tags_of(each).get("Name"), each["State"]["Name"]
            user = each["InstanceId"] + (f" of {label}" if label else "")
            report.node(user, state)
            users.append(f"{user} ({state})")
        return not users

    if changes.active() and (unused() or timeout > 0):
        wait = [Step(user, f"wait until it is terminated, at most {timeout:.0f} s") for user in users]
        changes.begin(*wait, Step(group.name, f"delete the security group {group.id}"))
    with report.step(f"wait for the last instance of {group.name}"):
        if not poll(unused, POLLING, timeout):
            raise ClusterError(
                f"the security group {group.name!r} is still used by {few(users)}. Terminate them, for "
                "example: fab cluster.nodes.terminate NAME; then run the same command again"
            )

    # The group, once nothing that is on its way out uses it.
    def deleted() -> bool:
        try:
            api.ec2.delete_security_group(GroupId=group.id)
        except ApiError as error:
            if error.code in ("DependencyViolation", "InvalidGroup.InUse"):
                return False
            if error.code != "InvalidGroup.NotFound":
                raise
        return True

    with report.step(f"delete {group.name}"):
        traces.leave(_KIND, trace, group.id)
        if not poll(deleted, POLLING, max(timeout, POLLING.longest)):
            # Of load balancers, gateways and the like.
            left = few(
                f"{each['NetworkInterfaceId']} ({each.get('Description') or 'no description'})"
                for each in api.find("describe_network_interfaces", {"group-id": group.id})
            )
            raise ClusterError(
                f"EC2 does not delete the security group {group.name!r} because it is in use: "
                f"{left}. Delete these, then run the same command again"
            )
    return group


def _ours(api: Api, name: str, vpc: str) -> Group:
    found = find_groups(api, name, vpc)
    if not found:
        known = [group.name for group in find_groups(api, vpc=vpc) if group.ours]
        text = f"no security group {name!r} in {vpc or api.region}. {existing(name, known)}"
        raise NotFound(Problem("", "name", text))
    if len(found) > 1:
        vpcs = few(group.vpc for group in found)
        text = f"several VPCs have a security group {name!r} ({vpcs}): choose one with {named('vpc')}"
        raise UsageError(Problem("", "vpc", text))
    if not found[0].ours:
        text = (
            f"the security group {name!r} ({found[0].id}) was not created by this tool: it lacks the tag"
            f" {GROUP_TAG}. To delete it anyway: {console(api.region, 'ec2#SecurityGroups:')}"
        )
        raise UsageError(Problem("", "name", text))
    return found[0]

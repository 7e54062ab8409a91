"""Instance profiles in IAM, which the nodes of a cluster need for fencing.

A profile has one role, of the same name here (IAM User Guide, "Instance profiles").  An account has each name
once, whatever the path, so a role of the right name with another path was not created here.
"""

import json
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from ....core.errors import ClusterError
from ....core.preview import Step
from ....node.shared.contract import TAG_ID
from ... import changes, notices
from . import instances
from .api import Api, Timeouts, repeat
from .errors import ApiError

# The path of the roles that 'fab ec2.policy' lets nodes be given.
PATH = "/sirikata-cluster/"
_POLICY = "fencing"
_EC2_MAY_ASSUME = {
    "Version": "2012-10-17",
    "Statement": {
        "Effect": "Allow",
        "Principal": {"Service": "ec2.amazonaws.com"},
        "Action": "sts:AssumeRole",
    },
}
# To EC2 it is the value of a parameter like any other.
_NOT_KNOWN_YET = "InvalidParameterValue"
_THERE, _GONE = "EntityAlreadyExists", "NoSuchEntity"


class Forbidden(ClusterError):
    """The caller lacks a permission of IAM."""


def ensure(api: Api, name: str, policy: str) -> None:
    """Make or complete the profile of that name, with the policy.  Raises ClusterError if it is not ours."""
    _ = api.region, api.credentials_source  # raise Preflight, in a dry run too
    profile, _ = _existing(api, name)
    changes.begin(
        Step(name, "create a role with the policy for the nodes, and an instance profile with this role")
    )
    trust = json.dumps(_EC2_MAY_ASSUME)
    _call(api, "create_role", _THERE, Path=PATH, RoleName=name, AssumeRolePolicyDocument=trust)
    _call(api, "put_role_policy", RoleName=name, PolicyName=_POLICY, PolicyDocument=policy)
    _call(api, "create_instance_profile", _THERE, Path=PATH, InstanceProfileName=name)
    if not (profile and profile["Roles"]):
        _call(api, "add_role_to_instance_profile", InstanceProfileName=name, RoleName=name)


def has_policy(api: Api, name: str, policy: str) -> bool:
    """Whether the profile of that name is complete, with that policy.  Raises ClusterError like ensure()."""
    profile, _ = _existing(api, name)
    if not (profile and profile["Roles"]):
        return False
    present = _call(api, "get_role_policy", _GONE, RoleName=name, PolicyName=_POLICY)
    return bool(present.get("PolicyDocument") == json.loads(policy))


def repeated[T](call: Callable[[], T], profile: str, timeouts: Timeouts) -> T:
    """Make a call to EC2 that names an instance profile, again while EC2 does not know that yet."""

    def say(line: str) -> None:
        notices.tell(f"{line}, since the instance profile {profile!r} may be new")

    return repeat(call, replace(timeouts, response=timeouts.profile), say, also=(_NOT_KNOWN_YET,))


def delete(api: Api, name: str) -> bool:
    """Delete the instance profile of that name and its role.  Returns whether there was one of them.

    Raises ClusterError if a profile or a role of that name is not ours, and while instances have it.
    """
    existing = _existing(api, name)
    ours = {"tag-key": TAG_ID, "instance-state-name": ["pending", "running", "stopping", "stopped"]}
    try:
        found = instances.matching(api, ours)
    except ApiError as error:
        if error.kind != "forbidden":  # else the caller may not look for them
            raise
        found = []
    arns = {each["InstanceId"]: (each.get("IamInstanceProfile") or {}).get("Arn", "") for each in found}
    if used := [each for each, arn in arns.items() if arn.rpartition("/")[2] == name]:
        raise ClusterError(
            f"the instance profile {name!r} is in use by {', '.join(used)}. Terminate these machines first"
        )
    if not any(existing):
        return False
    changes.begin(Step(name, "delete the instance profile, and its role with the policy"))
    _call(api, "remove_role_from_instance_profile", _GONE, InstanceProfileName=name, RoleName=name)
    _call(api, "delete_instance_profile", _GONE, InstanceProfileName=name)
    _call(api, "delete_role_policy", _GONE, RoleName=name, PolicyName=_POLICY)
    _call(api, "delete_role", _GONE, RoleName=name)
    return True


def _existing(api: Api, name: str) -> tuple[Any, Any]:
    """The instance profile of that name and the role; None for what does not exist.

    After an interruption there may be one of them.  Raises ClusterError if either is not ours.
    """
    profile = _call(api, "get_instance_profile", _GONE, InstanceProfileName=name).get("InstanceProfile")
    role = _call(api, "get_role", _GONE, RoleName=name).get("Role")
    reasons = [
        f"the {what} {name!r} has the path {found['Path']!r}, not {PATH!r}"
        for what, found in (("instance profile", profile), ("role", role))
        if found and found["Path"] != PATH
    ]
    others = [each["RoleName"] for each in (profile or {}).get("Roles", ()) if each["RoleName"] != name]
    if others:
        reasons.append(f"the instance profile {name!r} has the role {others[0]!r}")
    if reasons:
        raise ClusterError(
            f"{' and '.join(reasons)}: this tool did not create it, and does not change it. Create an"
            " instance profile of another name, whose role has the policy that 'fab ec2.policy"
            f" --nodes={name.removesuffix('-nodes')}' prints, and use it with --instance-profile=PROFILE"
        )
    return profile, role


def _call(api: Api, operation: str, passing: str = "", **given: Any) -> Any:
    """One call of IAM's; an empty answer if it is refused by the code `passing`.  Raises ClusterError."""
    try:
        return api.call(operation, service="iam", **given)
    except ApiError as error:
        if error.code == passing:
            return {}
        if error.kind != "forbidden":
            raise
        raise Forbidden(
            f"the AWS credentials from {api.credentials_source} may not call iam:{error.operation}"
            f" ({error.said}). Ask an IAM administrator to run this command, or for the permissions"
            " that 'ec2.policy --profiles' prints: see docs/operations/ec2-account.md"
        ) from None

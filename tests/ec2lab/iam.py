"""Who may do what: instance profiles, their temporary credentials, and the policies that limit them (IAM User
Guide, "Policy evaluation logic", as far as policies here go).
"""

import datetime
import json
import secrets
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from fnmatch import fnmatchcase
from typing import Any

from moto.iam.models import iam_backends

from fabfile.flows import policies

from .account import ACCOUNT, Account
from .wire import Call, Refused

# The profile that exists from the beginning, with the policy of the nodes of a cluster of that name.
PROFILE, CLUSTER = "web-nodes", "web"
# The parameters that name a resource, and its kind.
_KINDS = {
    "NetworkInterfaceId": "network-interface",
    "AllocationId": "elastic-ip",
    "RouteTableId": "route-table",
}


@dataclass(frozen=True, kw_only=True)
class Profile:
    """An instance profile, the policy of its role, and the credentials that its instances get."""

    name: str
    policy: Mapping[str, Any]
    key: str = field(default_factory=lambda: f"ASIA{secrets.token_hex(8).upper()}")
    secret: str = field(default_factory=lambda: secrets.token_urlsafe(30))
    token: str = field(default_factory=lambda: secrets.token_urlsafe(60))

    @property
    def arn(self) -> str:
        return f"arn:aws:iam::{ACCOUNT}:instance-profile/{self.name}"

    @property
    def role(self) -> str:
        return f"arn:aws:iam::{ACCOUNT}:role/sirikata-cluster/{self.name}"

    @property
    def shown(self) -> dict[str, str]:
        """As a description of an instance has it."""
        return {"Arn": self.arn, "Id": f"AIPA{self.key[4:]}"}

    @property
    def environment(self) -> dict[str, str]:
        """The credentials as variables that boto3 reads."""
        return {
            "AWS_ACCESS_KEY_ID": self.key,
            "AWS_SECRET_ACCESS_KEY": self.secret,
            "AWS_SESSION_TOKEN": self.token,
        }

    def metadata(self) -> dict[str, Any]:
        """What the metadata service has below `iam/` (EC2 User Guide, "Instance metadata categories")."""
        now = datetime.datetime.now(datetime.UTC)
        credentials = {
            "Code": "Success",
            "LastUpdated": f"{now:%Y-%m-%dT%H:%M:%SZ}",
            "Type": "AWS-HMAC",
            "AccessKeyId": self.key,
            "SecretAccessKey": self.secret,
            "Token": self.token,
            "Expiration": f"{now + datetime.timedelta(hours=6):%Y-%m-%dT%H:%M:%SZ}",
        }
        info = {"Code": "Success", "InstanceProfileArn": self.arn, "InstanceProfileId": self.shown["Id"]}
        return {"info": json.dumps(info), "security-credentials": {self.name: json.dumps(credentials)}}


class Iam:
    """The account's profiles, and what its user may not do.

    users      the access keys of the user, who may do everything but what is forbidden
    forbidden  actions, `iam:PassRole`
    delay      seconds after its creation until EC2 knows a profile (IAM User Guide, "Changes that I make are
               not always immediately visible")
    """

    def __init__(self, account: Account, users: Iterable[str]) -> None:
        self._account, self._users = account, frozenset(users)
        self.reset()

    def reset(self) -> None:
        self.forbidden: set[str] = set()
        self.delay = 0.5
        self.profiles: dict[str, Profile] = {}
        iam_backends[ACCOUNT]["aws"].reset()
        self.add(PROFILE, json.loads(policies.limited_policy(CLUSTER)))

    def add(self, name: str, policy: Mapping[str, Any]) -> Profile:
        """Make a profile, or give the one of that name another policy."""
        self.profiles[name] = Profile(name=name, policy=policy)
        return self.profiles[name]

    def named(self, form: Mapping[str, str]) -> Profile | None:
        """The profile that a call's parameters name; None: they name none."""
        name, arn = form.get("IamInstanceProfile.Name", ""), form.get("IamInstanceProfile.Arn", "")
        if not name and not arn:
            return None
        self._adopt()
        for profile in self.profiles.values():
            if profile.name == name or profile.arn == arn:
                return profile
        field_name, value = ("arn", arn) if arn else ("name", name)
        message = (
            f"Value ({value}) for parameter iamInstanceProfile.{field_name} is invalid. Invalid IAM Instance"
            f" Profile {field_name}"
        )
        raise Refused("InvalidParameterValue", message)

    def _adopt(self) -> None:
        """The profiles that were made by IAM's calls, which moto answers, with their roles' policies."""
        for made in iam_backends[ACCOUNT]["aws"].instance_profiles.values():
            policies = [policy for role in made.roles for policy in role.policies.values()]
            age = datetime.datetime.now(datetime.UTC) - made.create_date.replace(tzinfo=datetime.UTC)
            if policies and age.total_seconds() >= self.delay:
                known, policy = self.profiles.get(made.name), json.loads(policies[0])
                self.profiles[made.name] = (
                    replace(known, policy=policy) if known else Profile(name=made.name, policy=policy)
                )

    def of_instance(self, instance: Any) -> Profile | None:
        arn = (getattr(instance, "iam_instance_profile", None) or {}).get("Arn")
        return next((profile for profile in self.profiles.values() if profile.arn == arn), None)

    def knows(self, call: Call) -> bool:
        """Whether the credentials of a call are somebody's."""
        profile = self._caller(call)
        token = call.environ.get("HTTP_X_AMZ_SECURITY_TOKEN", "")
        return call.access_key in self._users if profile is None else token == profile.token

    def check(self, call: Call) -> None:
        """Refuse what the caller may not do."""
        action, profile = f"{call.service}:{call.action}", self._caller(call)
        if profile is None:
            if action in self.forbidden:
                raise _refusal("user/lab", action, "*")
            return
        self._adopt()
        profile = self.profiles[profile.name]
        for resource, tags in self._resources(call):
            statements = profile.policy["Statement"]
            context = {**tags, "aws:RequestedRegion": call.region}
            if not any(_allows(statement, action, resource, context) for statement in statements):
                raise _refusal(f"assumed-role/{profile.name}", action, resource)

    def check_pass(self, profile: Profile | None) -> None:
        """Refuse to give an instance a profile whose role the user may not pass on."""
        if profile is not None and "iam:PassRole" in self.forbidden:
            raise _refusal("user/lab", "iam:PassRole", profile.role)

    def _caller(self, call: Call) -> Profile | None:
        return next((each for each in self.profiles.values() if each.key == call.access_key), None)

    def _resources(self, call: Call) -> list[tuple[str, dict[str, str]]]:
        """What a call is about, with its tags and other condition keys."""
        if call.action.startswith("Describe"):
            return [("*", {})]
        named = {"instance": call.many("InstanceId")}
        named |= {kind: [call.form[key]] for key, kind in _KINDS.items() if key in call.form}
        if call.action.endswith("Route"):  # only the table counts
            del named["network-interface"]
        ec2, where = self._account.ec2, f"arn:aws:ec2:{call.region}:{ACCOUNT}"
        things = [*self._account.instances(), *ec2.enis.values(), *ec2.addresses, *ec2.route_tables.values()]
        tags = {each.id: {tag["key"]: tag["value"] for tag in each.get_tags()} for each in things}
        for table in ec2.route_tables.values():
            tags[table.id]["ec2:Vpc"] = f"{where}:vpc/{table.vpc_id}"
        return [
            (f"{where}:{kind}/{name}", tags.get(name, {})) for kind, names in named.items() for name in names
        ] or [("*", {})]


def _refusal(who: str, action: str, resource: str) -> Refused:
    return Refused(
        "UnauthorizedOperation",
        f"You are not authorized to perform this operation. User: arn:aws:iam::{ACCOUNT}:{who} is not"
        f" authorized to perform: {action} on resource: {resource} because no identity-based policy allows"
        f" the {action} action",
        403,
    )


def _allows(statement: Mapping[str, Any], action: str, resource: str, tags: Mapping[str, str]) -> bool:
    return (
        any(fnmatchcase(action, pattern) for pattern in _many(statement["Action"]))
        and any(fnmatchcase(resource, pattern) for pattern in _many(statement["Resource"]))
        and all(
            _holds(kind, tags.get(key.removeprefix("aws:ResourceTag/")), _many(values))
            for kind, keys in statement.get("Condition", {}).items()
            for key, values in keys.items()
        )
    )


def _holds(kind: str, value: str | None, wanted: list[str]) -> bool:
    if kind == "StringEquals":
        return value in wanted
    if kind in ("StringLike", "ArnLike"):
        return value is not None and any(fnmatchcase(value, pattern) for pattern in wanted)
    raise NotImplementedError(f"conditions of the kind {kind}")


def _many(value: str | list[str]) -> list[str]:
    return [value] if isinstance(value, str) else value

"""Instance profiles and their roles, in the laboratory."""

from typing import Any

import pytest

from fabfile import flows
from fabfile.core.errors import ClusterError
from fabfile.effects.providers.ec2 import profiles
from fabfile.effects.providers.ec2.api import Api
from tests.ec2lab.laboratory import Laboratory

NAME, POLICY = "db-nodes", flows.policies.limited_policy("db")
TRUST = "{}"


def iam(operation: str, **given: Any) -> Any:
    return Api().call(operation, service="iam", **given)


def changes(lab: Laboratory) -> list[str]:
    return [call.action for call in lab.calls if not call.action.startswith(("Get", "Describe"))]


def test_a_profile_is_created_completed_and_deleted(lab: Laboratory) -> None:
    profiles.ensure(Api(), NAME, POLICY)
    iam("remove_role_from_instance_profile", InstanceProfileName=NAME, RoleName=NAME)
    profiles.ensure(Api(), NAME, POLICY)
    made = iam("get_instance_profile", InstanceProfileName=NAME)["InstanceProfile"]
    assert [role["RoleName"] for role in made["Roles"]] == [NAME]
    assert profiles.delete(Api(), NAME)
    assert not profiles.delete(Api(), NAME)


def test_what_an_interrupted_deletion_left_is_deleted(lab: Laboratory) -> None:
    iam("create_role", Path=profiles.PATH, RoleName=NAME, AssumeRolePolicyDocument=TRUST)
    assert profiles.delete(Api(), NAME)
    assert not profiles.delete(Api(), NAME)


@pytest.mark.parametrize("path", ["/", "/team/"])
def test_a_role_of_somebody_elses_with_that_name_is_left_alone(lab: Laboratory, path: str) -> None:
    iam("create_role", Path=path, RoleName=NAME, AssumeRolePolicyDocument=TRUST)
    lab.forget_calls()
    why = rf"the role 'db-nodes' has the path '{path}'.*fab ec2.policy --nodes=db.*--instance-profile"
    for act in (lambda: profiles.ensure(Api(), NAME, POLICY), lambda: profiles.delete(Api(), NAME)):
        with pytest.raises(ClusterError, match=why):
            act()
    assert changes(lab) == []


def test_a_profile_of_somebody_elses_is_left_alone_with_every_reason(lab: Laboratory) -> None:
    iam("create_role", RoleName="web-server", AssumeRolePolicyDocument=TRUST)
    iam("create_instance_profile", InstanceProfileName=NAME)
    iam("add_role_to_instance_profile", InstanceProfileName=NAME, RoleName="web-server")
    lab.forget_calls()
    why = "instance profile 'db-nodes' has the path '/'.* and .*has the role 'web-server'"
    for act in (lambda: profiles.ensure(Api(), NAME, POLICY), lambda: profiles.delete(Api(), NAME)):
        with pytest.raises(ClusterError, match=why):
            act()
    assert changes(lab) == []

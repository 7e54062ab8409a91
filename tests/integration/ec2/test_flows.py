"""Flows that only EC2 has, in the laboratory."""

import json
from dataclasses import replace
from typing import Any

import boto3
import pytest
from botocore.exceptions import ClientError

from fabfile import flows
from fabfile.core.ec2.tags import launch_tags
from fabfile.core.errors import Preflight, UsageError
from fabfile.core.report import Silent
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.request import new_request
from fabfile.effects.providers.ec2 import catalog, security_groups
from fabfile.effects.providers.ec2.api import Api
from fabfile.effects.store.store import Store
from fabfile.flows import loop
from fabfile.flows.session import Session
from fabfile.node.shared.contract import TAG_ID
from tests.ec2lab.laboratory import Laboratory
from tests.ec2lab.life import Timing
from tests.integration.ec2.tools import Cluster, a_spec


@pytest.fixture
def lab(ec2_lab: Laboratory) -> Laboratory:
    ec2_lab.reset()
    ec2_lab.timing = Timing(0.0, 0.0, 0.0)
    return ec2_lab


def opened(spec: ClusterSpec) -> Session:
    Store(spec.name).save_spec(spec)
    return flows.session.reading(spec.name, Silent())


def test_a_check_shows_the_planned_launches_until_all_machines_exist(lab: Laboratory) -> None:
    cluster = Cluster(lab, a_spec(2, spot=True))
    session = opened(cluster.spec)
    master, nodes = flows.ec2.check(session)
    assert (master.role, master.count, master.type) == ("master", 1, "t3.small")
    assert (nodes.role, nodes.count, nodes.type, nodes.spot) == ("node", 2, "t3.small", True)
    assert nodes.zones == ("eu-central-1a", "eu-central-1b", "eu-central-1c")
    assert (nodes.group, nodes.keypair) == ("default", "lab-key")
    cluster.boot(["node"])
    assert [launch.role for launch in flows.ec2.check(session)] == ["master"]
    cluster.boot()
    assert flows.ec2.check(session) == []


def test_a_check_raises_everything_that_prevents_a_boot(lab: Laboratory) -> None:
    cluster = Cluster(lab, a_spec(2, group="nope", ami="ami-0123456789abcdef0"))
    with pytest.raises(Preflight) as caught:
        flows.ec2.check(opened(cluster.spec))
    assert {problem.field for problem in caught.value.problems} == {"group", "ami"}


def test_only_clusters_on_ec2_are_checked(lab: Laboratory) -> None:
    with pytest.raises(UsageError, match="'here' is not on EC2"):
        flows.ec2.check(opened(ClusterSpec(name="here", uid="3f2a", size=1)))


def test_only_the_clusters_own_puppet_master_is_booted(lab: Laboratory) -> None:
    cluster = Cluster(lab, replace(a_spec(1), puppet_master="puppet.example.edu"))
    with pytest.raises(UsageError, match=r"is puppet\.example\.edu, not a separate machine"):
        flows.ec2.boot_master(opened(cluster.spec))
    assert lab.calls == []


def test_a_group_is_checked_before_the_public_address_is_looked_up(
    lab: Laboratory, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(security_groups, "own_network", lambda: pytest.fail("looked up"))
    with pytest.raises(UsageError) as caught:
        flows.ec2.create_group("web", ssh_from=[], opened=["http"], vpc="default", region="")
    assert [problem.field for problem in caught.value.problems] == ["vpc", "open"]
    monkeypatch.setattr("boto3.Session.get_credentials", lambda session: None)
    with pytest.raises(Preflight, match="no AWS credentials"):
        flows.ec2.create_group("web", ssh_from=[], opened=[], vpc="", region="")


def test_the_policy_is_valid_json_and_allows_launches(lab: Laboratory) -> None:
    statements = json.loads(flows.policies.policy())["Statement"]
    assert any("ec2:RunInstances" in statement["Action"] for statement in statements)


def test_an_instance_profile_is_saved_for_a_cluster_that_exists(lab: Laboratory) -> None:
    session = opened(a_spec(2))
    for profile, kept in (("", ""), ("web-nodes", "web-nodes"), ("", "web-nodes")):
        request = new_request(session.spec.name, {"ec2.instance_profile": profile})
        loop.take(session, flows.settings.phase(flows.settings.requested(session, request)))
        assert session.spec.ec2.instance_profile == kept
        assert Store("web").spec() == session.spec


def test_nodes_may_not_touch_a_cluster_of_the_same_name_or_another_vpc(lab: Laboratory) -> None:
    spec = opened(a_spec(2)).spec
    policy = flows.policies.node_policy("web")
    assert "ec2:*" not in policy
    profile = lab.api.iam.add("limited", json.loads(policy))
    user = boto3.Session().client("ec2")
    node = boto3.Session(profile.key, profile.secret, profile.token).client("ec2")

    def launch(cluster_id: str, subnet: str) -> Any:
        tags = launch_tags(spec, "node", [0]) | {TAG_ID: cluster_id}
        tagged: Any = {"ResourceType": "instance", "Tags": [{"Key": k, "Value": v} for k, v in tags.items()]}
        launched = user.run_instances(
            ImageId=catalog.image(Api(), spec).id,
            InstanceType="t3.small",
            MinCount=1,
            MaxCount=1,
            SubnetId=subnet,
            TagSpecifications=[tagged],
        )
        return launched["Instances"][0]

    def reroute(instance: Any) -> None:
        tables = user.describe_route_tables(Filters=[{"Name": "vpc-id", "Values": [instance["VpcId"]]}])
        node.create_route(
            RouteTableId=tables["RouteTables"][0]["RouteTableId"],
            DestinationCidrBlock="192.0.2.1/32",
            NetworkInterfaceId=instance["NetworkInterfaces"][0]["NetworkInterfaceId"],
        )

    def terminate(instance: Any) -> None:
        node.terminate_instances(InstanceIds=[instance["InstanceId"]])

    own = launch(spec.id, catalog.network(Api(), spec)[0].id)
    other = launch("web-0000", lab.account.other_subnet.id)
    assert flows.policies.node_policy("web") == policy
    for change in (reroute, terminate):
        change(own)
        with pytest.raises(ClientError, match="UnauthorizedOperation"):
            change(other)


def test_the_policy_of_a_cluster_that_does_not_exist_yet_is_limited_to_its_name(lab: Laboratory) -> None:
    policy = json.loads(flows.policies.node_policy("web-2"))
    own = [
        each
        for each in policy["Statement"]
        if "instance/" in each["Resource"] or "interface/" in each["Resource"]
    ]
    tags = {"aws:ResourceTag/sirikata-cluster:name": "web-2", "aws:ResourceTag/sirikata-cluster:role": "node"}
    assert [each["Condition"] for each in own] == [{"StringEquals": tags}] * 2
    with pytest.raises(UsageError, match="the cluster name 'web 2' is not valid"):
        flows.policies.node_policy("web 2")

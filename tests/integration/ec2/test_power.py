"""The power of instances, in the laboratory."""

from dataclasses import replace

import pytest

from fabfile import flows
from fabfile.core.errors import UsageError
from fabfile.effects.providers.ec2 import profiles
from fabfile.effects.providers.ec2.api import Api
from fabfile.effects.providers.ec2.errors import ApiError
from tests.ec2lab.iam import PROFILE
from tests.ec2lab.laboratory import Laboratory
from tests.ec2lab.life import Timing

from .tools import MASTERLESS, Cluster, a_spec

WITH_PROFILE = replace(MASTERLESS, ec2=replace(MASTERLESS.ec2, instance_profile=PROFILE))


def test_a_spot_instance_reboots_but_cannot_be_powered_off(lab: Laboratory) -> None:
    cluster = Cluster(lab, replace(a_spec(1, spot=True), puppet_master="puppet.example.edu"))
    (node,) = cluster.boot()
    with pytest.raises(UsageError, match="spot instance"):
        cluster.provider.power_off(node)
    cluster.provider.reboot(node, lambda: None)
    assert lab.counts()["RebootInstances"] == 1


def test_a_machine_is_powered_off_and_on(lab: Laboratory) -> None:
    cluster = Cluster(lab, MASTERLESS)
    node = cluster.boot()[0]
    lab.timing = Timing(0.05, 0.05, 0.05)
    cluster.provider.power_off(node)
    assert cluster.nodes()[0].state == "stopped"
    assert cluster.nodes()[0].reason
    cluster.provider.power_on(node)
    assert cluster.nodes()[0].state == "running"
    cluster.provider.reboot(node, lambda: None)
    assert cluster.nodes()[0].state == "running"
    assert lab.counts()["StopInstances"] == 2


def test_the_power_is_cut_without_a_shutdown_where_ec2_can(lab: Laboratory) -> None:
    cluster = Cluster(lab, MASTERLESS)
    first, second = cluster.boot()
    cluster.provider.power_off(first)
    lab.unlearn("SkipOsShutdown")
    cluster.provider.power_off(second)
    assert [node.state for node in cluster.nodes()] == ["stopped", "stopped"]
    stops = [call.parameters for call in lab.calls if call.action == "StopInstances"]
    assert all(stop["Force"] == "true" for stop in stops)
    assert [stop.get("SkipOsShutdown") for stop in stops] == ["true", "true", None]


def test_the_explanation_has_status_checks_and_the_end_of_the_console(lab: Laboratory) -> None:
    cluster = Cluster(lab, MASTERLESS)
    node = cluster.boot()[0]
    lab.console(node.id, "one\n" * 50 + "Kernel panic\n")
    words = cluster.provider.explain(node)
    for said in (node.id, "is running", "port 22", "fab ec2.security-create", "Kernel panic"):
        assert said in words
    lab.fail("UnauthorizedOperation", times=10)
    assert "UnauthorizedOperation" in cluster.provider.explain(node)
    lab.clear()


def test_one_device_fences_all_nodes_and_holds_no_secret(lab: Laboratory) -> None:
    cluster = Cluster(lab, WITH_PROFILE)
    cluster.boot()
    found = cluster.provider.fencing("00" * 32)
    (device,) = found.devices
    assert (device.id, device.agent, device.timeout) == ("fencing", "fence_sirikata_ec2", 300)
    assert device.parameters == {"cluster": "web-3f2a", "region": "eu-central-1", "endpoint": lab.url}
    assert device.targets == {"node0": "node0", "node1": "node1"}
    assert (found.problems, found.files, found.head_start, found.deadtime) == ((), {}, 15, 60)


def test_the_endpoint_of_the_region_is_not_written_down(
    lab: Laboratory, monkeypatch: pytest.MonkeyPatch
) -> None:
    api = Cluster(lab, WITH_PROFILE).provider.api
    assert api.endpoint == lab.url
    client = api._client("ec2")
    for url, found in (
        ("https://ec2.eu-central-1.amazonaws.com", ""),
        (
            "https://vpce-0a.ec2.eu-central-1.vpce.amazonaws.com",
            "https://vpce-0a.ec2.eu-central-1.vpce.amazonaws.com",
        ),
    ):
        monkeypatch.setattr(client.meta, "_endpoint_url", url)
        assert api.endpoint == found


def test_nodes_without_a_profile_are_named_with_what_to_do(lab: Laboratory) -> None:
    cluster = Cluster(lab, MASTERLESS)
    (problem,) = cluster.provider.fencing("").problems
    assert "the nodes cannot fence each other" in problem
    cluster.boot()
    found = cluster.provider.fencing("")
    assert found.devices == ()
    (problem,) = found.problems
    for words in ("node0, node1 cannot fence", "fab ec2.profile-create web", "iam:PassRole"):
        assert words in problem
    assert "fab up web --provider=ec2 --instance-profile=web-nodes" in problem


def test_a_profile_that_is_named_later_is_given_to_nodes_without_one(lab: Laboratory) -> None:
    cluster = Cluster(lab, MASTERLESS)
    cluster.boot()
    cluster.spec = WITH_PROFILE
    lab.forbid("iam:PassRole")
    with pytest.raises(
        ApiError, match=r"may not call AssociateIamInstanceProfile.*iam:PassRole.*fab ec2.policy"
    ):
        cluster.provider.prepare_fencing("")
    lab.iam.forbidden.clear()
    lab.lose_reply("AssociateIamInstanceProfile")  # and the repeated call finds it done
    for _ in range(2):
        cluster.provider.prepare_fencing("")
    assert lab.counts()["AssociateIamInstanceProfile"] == 4
    cluster.spec = MASTERLESS
    assert cluster.provider.fencing("").problems == (), "it does not matter who gave it to them"


def test_a_profile_that_was_just_created_is_given_once_ec2_knows_it(lab: Laboratory) -> None:
    cluster = Cluster(lab, MASTERLESS)
    cluster.boot()
    lab.iam.delay = 1.5  # longer than a busy host takes from its creation to the first attempt
    profiles.ensure(Api(), "new-nodes", flows.policies.node_policy("web"))
    cluster.spec = replace(MASTERLESS, ec2=replace(MASTERLESS.ec2, instance_profile="new-nodes"))
    cluster.provider.prepare_fencing("")
    assert all(each.iam_instance_profile for each in lab.account.instances())
    assert lab.counts()["AssociateIamInstanceProfile"] > 2


def test_only_nodes_get_the_profile(lab: Laboratory) -> None:
    cluster = Cluster(lab, replace(WITH_PROFILE, puppet_master="", size=1))
    cluster.boot()
    for instance in lab.account.instances():
        role = next(tag["value"] for tag in instance.get_tags() if tag["key"] == "sirikata-cluster:role")
        assert bool(instance.iam_instance_profile) == (role == "node")
    launches = [each.parameters for each in lab.calls if each.action == "RunInstances"]
    assert ["IamInstanceProfile.Name" in each for each in launches] == [False, True], "the master is first"

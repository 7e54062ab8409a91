"""Existing instances imported into a cluster, in the laboratory."""

import copy
from dataclasses import replace

import pytest

from fabfile.core.errors import UsageError
from fabfile.effects.providers.ec2 import imports, instances
from fabfile.node.shared.contract import TAG_ID
from tests.ec2lab.laboratory import Laboratory

from .tools import MASTERLESS, Cluster, launch_other


def test_imported_instances_become_nodes_by_their_tags(lab: Laboratory) -> None:
    cluster = Cluster(lab, replace(MASTERLESS, size=4))
    small = copy.copy(cluster)
    small.spec = MASTERLESS
    small.boot()
    api = cluster.provider.api
    strangers = [launch_other(cluster), launch_other(cluster)]
    indexes = dict(zip(strangers, [2, 3], strict=True))
    lab.forget_calls()
    imports.import_instances(api, cluster.spec, indexes)
    nodes = cluster.nodes()
    assert [(node.index, node.imported) for node in nodes] == [(0, False), (1, False), (2, True), (3, True)]
    assert [node.id for node in nodes[2:]] == strangers
    assert lab.counts()["CreateTags"] == 1
    imports.import_instances(api, cluster.spec, indexes)  # a repeated run changes nothing
    assert cluster.nodes() == nodes
    cluster.terminate()
    assert cluster.is_gone()


def test_all_reasons_against_an_import_are_reported_at_once(lab: Laboratory) -> None:
    cluster = Cluster(lab, MASTERLESS)
    mine = cluster.boot()[1].id
    api = cluster.provider.api
    stopped, elsewhere, taken = (
        launch_other(cluster),
        launch_other(cluster, elsewhere=True),
        launch_other(cluster),
    )
    api.call("stop_instances", InstanceIds=[stopped])
    tag = [{"Key": TAG_ID, "Value": "db-0001"}]
    api.call("create_tags", Resources=[taken], Tags=tag)
    lab.forget_calls()
    ids = [stopped, elsewhere, taken, "i-0123456789abcdef0", mine]
    with pytest.raises(UsageError) as caught:
        imports.import_instances(api, cluster.spec, dict(zip(ids, [0, 5, 6, 6, 0], strict=True)))
    text = str(caught.value)
    for part in (
        f"{stopped}: is stop",
        f"{elsewhere}: is in vpc-",
        "belongs to the cluster db-0001",
        "i-0123456789abcdef0: does not exist in eu-central-1",
        "node 0 already exists",
        "node 6 is assigned 2",
        "there is no node 5",
        f"{mine}: is already another machine of this cluster",
    ):
        assert part in text, text
    assert lab.counts() == {"DescribeInstances": 3, "DescribeSecurityGroups": 1}


def test_an_instance_that_is_terminated_cannot_be_imported_and_has_no_other_problem(lab: Laboratory) -> None:
    cluster = Cluster(lab, replace(MASTERLESS, size=3))
    cluster.boot()
    gone = launch_other(cluster)
    cluster.provider.api.call("terminate_instances", InstanceIds=[gone])
    lab.pass_time()
    cluster.provider.terminate([cluster.nodes()[2]], cluster.report)
    found = imports.import_problems(cluster.provider.api, cluster.spec, {gone: 2})
    assert [(problem.subject, problem.text) for problem in found] == [
        (gone, "is terminated, and cannot be started again: import another")
    ]


def test_an_instance_that_the_others_cannot_reach_is_refused_with_the_ports(lab: Laboratory) -> None:
    cluster = Cluster(lab, replace(MASTERLESS, size=3))
    small = copy.copy(cluster)
    small.spec = MASTERLESS
    small.boot()
    api, closed = (
        cluster.provider.api,
        lab.account.ec2.create_security_group("closed", "closed", lab.account.vpc.id),
    )
    other = launch_other(cluster)
    assert imports.import_problems(api, cluster.spec, {other: 2}) == []
    api.call("modify_instance_attribute", InstanceId=other, Groups=[closed.id])
    (problem,) = imports.import_problems(api, cluster.spec, {other: 2})
    assert problem.subject == other
    assert f"({closed.id})" in problem.text and "UDP 5405-5412 (corosync) between them" in problem.text
    # The group of the others beside it, as the text says.
    api.call("modify_instance_attribute", InstanceId=other, Groups=[closed.id, lab.account.default_group.id])
    assert imports.import_problems(api, cluster.spec, {other: 2}) == []


def test_a_released_instance_has_its_own_name_and_nothing_of_the_cluster(lab: Laboratory) -> None:
    spec = replace(MASTERLESS, size=3, ec2=replace(MASTERLESS.ec2, instance_profile="web-nodes"))
    cluster, small = Cluster(lab, spec), Cluster(lab, replace(spec, size=2))
    small.boot()
    api, other = cluster.provider.api, launch_other(cluster)
    api.call("create_tags", Resources=[other], Tags=[{"Key": "Name", "Value": "database"}])
    before = next(each for each in lab.living() if each.id == other)
    imports.import_instances(api, spec, {other: 2}, "a-home")
    cluster.provider.prepare_fencing("")
    cluster.boot()  # which names what it launched
    assert cluster.nodes()[2].id == other
    (found,) = instances.by_id(api, [other])
    assert found["IamInstanceProfile"]["Arn"].endswith("/web-nodes")
    for _ in range(2):  # an interrupted one is repeated
        imports.release_instance(api, spec, other)
        (found,) = instances.by_id(api, [other])
        assert "IamInstanceProfile" not in found
        assert next(each for each in lab.living() if each.id == other) == before
    assert [node.index for node in cluster.nodes()] == [0, 1]

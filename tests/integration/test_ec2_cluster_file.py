"""The example of the README as one file on EC2, in the laboratory, for several operators."""

import json
import re
from pathlib import Path

from . import test_ec2
from .checkout import NAME, checkout, deploy_from_an_empty_home
from .lab import call

laboratory = test_ec2.laboratory


def test_a_region_is_enough_in_an_empty_account(laboratory: test_ec2.Cloud, tmp_path: Path) -> None:
    region = laboratory.environment["AWS_DEFAULT_REGION"]
    alice = checkout(laboratory.home, tmp_path, f"ec2: {{region: {region}}}\n")
    groups = laboratory.ec2.describe_security_groups()["SecurityGroups"]
    plan = alice.fab("plan").out
    assert all(words in plan for words in ("USD per hour", "instance profile", "TCP 443 from 0.0.0.0/0")), (
        plan
    )
    assert laboratory.ec2.describe_security_groups()["SecurityGroups"] == groups

    [command] = re.findall(r"curl -k .*\\\n.*", alice.up().out)
    assert json.loads(call(["sh", "-c", f"{command} --noproxy '*'"]).out)["greeting"] == "Welcome"
    assert alice.cluster.status()["fenced"]
    assert alice.steps() == []

    alice.cluster.ok("down", "--delete-data")
    alice.cluster.ok("cluster.destroy")
    assert laboratory.ec2.describe_security_groups()["SecurityGroups"] == groups
    assert "sirikata-file" not in laboratory.home.ok("ec2.audit").out


def test_the_same_file_works_on_ec2(laboratory: test_ec2.Cloud, tmp_path: Path) -> None:
    laboratory.home.ok("ec2.security-create", NAME, "ec2.profile-create", NAME)
    for name in ("bob", "eve"):
        assert (
            call(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(tmp_path / f"id_{name}")]).exit
            == 0
        )
    provider = f"ec2: {{group: {NAME}, instance-profile: {NAME}-nodes, ttl: 8h}}\n"
    operators = f"operators: {{bob: {tmp_path}/id_bob.pub, eve: {tmp_path}/id_eve.pub}}\n"
    alice = checkout(laboratory.home, tmp_path, provider + operators)
    alice.up()
    bob = deploy_from_an_empty_home(alice, SIRIKATA_CLUSTER_PEMFILE=str(tmp_path / "id_bob"))
    assert not (bob.home.path / "clusters" / NAME / "secrets/ssh_key").exists()

    ends = bob.cluster.status()["ends"]
    bob.edit("ttl: 8h", "ttl: 20h")
    assert bob.steps()[0]["action"] == "restart its lifetime: 20h"
    bob.up()
    assert bob.cluster.status()["ends"] > ends
    assert bob.steps() == []

    eve = alice.colleague("eve", SIRIKATA_CLUSTER_PEMFILE=str(tmp_path / "id_eve"))
    eve.cluster.ok("cluster.adopt")
    bob.cluster.ok("operators.remove", "eve")
    assert eve.cluster.fab("cluster.nodes.run", "true").exit == 1

    bob.cluster.ok("cluster.nodes.replace", "2", "--disk=40", timeout=3000)
    assert [volume["Size"] for volume in laboratory.ec2.describe_volumes()["Volumes"]].count(40) == 1
    assert "no changes" in alice.cluster.ok("up").err
    bob.cluster.ok("down", "--delete-data")

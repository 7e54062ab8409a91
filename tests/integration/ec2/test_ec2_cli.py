"""EC2 as a user sees it: options and where they come from, refusals, security groups; in the laboratory."""

import json
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Any

import pytest
from fabric.main import make_program

from fabfile import flows
from fabfile.core.report import Silent
from fabfile.effects import keys
from fabfile.effects.providers.ec2 import provider
from fabfile.effects.providers.ec2.api import Api, Timeouts, forget_sessions
from fabfile.effects.providers.ec2.launch import Launches
from fabfile.effects.providers.ec2.provider import Ec2Provider
from fabfile.effects.store import home as home_module
from fabfile.effects.store.store import Store
from tests import dry
from tests.ec2lab.laboratory import Laboratory
from tests.ec2lab.life import Timing
from tests.integration.ec2.tools import Cutter, refuse_ssh
from tests.paths import ROOT

Fab = Callable[..., tuple[int, str, str]]


@pytest.fixture
def lab(ec2_lab: Laboratory, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Laboratory]:
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(tmp_path / "home"))
    refuse_ssh(monkeypatch)
    monkeypatch.setattr(provider, "Timeouts", partial(Timeouts, profile=2.0))
    ec2_lab.reset()
    forget_sessions()
    yield ec2_lab
    allowed = {action.partition(":")[2] for action in re.findall(r'"(\w+:\w+)"', flows.policies.policy())}
    forget_sessions()  # the policy opens one, with the environment that the test leaves
    assert set(ec2_lab.counts()) <= allowed, "the IAM policy allows every call"


@pytest.fixture
def fab(
    lab: Laboratory, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> Iterator[Fab]:
    """The command line, in this process: its exit code, standard output and standard error."""
    project = tmp_path / "project"
    project.mkdir()
    (project / "fabfile").symlink_to(ROOT / "fabfile")
    monkeypatch.chdir(project)
    modules = dict(sys.modules)

    def run(*arguments: str) -> tuple[int, str, str]:
        capfd.readouterr()
        code = 0
        with dry.invocation():
            try:
                make_program().run(["fab", *arguments])
            except SystemExit as end:
                code = int(end.code or 0)
        out, err = capfd.readouterr()
        assert "Traceback" not in err
        return code, out, err

    yield run
    sys.modules.update(modules)


@contextmanager
def region(monkeypatch: pytest.MonkeyPatch, name: str) -> Iterator[None]:
    """Another region in the environment, as in another shell."""
    try:
        with monkeypatch.context() as patch:
            patch.setenv("AWS_DEFAULT_REGION", name)
            forget_sessions()
            yield
    finally:
        forget_sessions()


def refused(done: tuple[int, str, str], *words: str) -> None:
    """Wrong use: exit code 2, every word in it, nothing on standard output."""
    code, out, err = done
    assert (code, out) == (2, ""), done
    for word in words:
        assert word in err, err


def test_a_specification_is_saved_with_everything_that_was_typed(fab: Fab, lab: Laboratory) -> None:
    lab.forget_calls()
    create = partial(
        fab,
        "cluster.create",
        "web",
        "2",
        "ahoy.example.edu",
        "lab-key",
        "--instance-type=t3.micro",
        "--group=default",
        "--ami=ssm:/lab/debian",
        "--region=eu-central-1",
        "--subnet=subnet-0123456789abcdef0",
        "--subnet=subnet-0fedcba9876543210",
        "--spot",
        "--max-price=0.01",
        "--address=private",
        "--instance-profile=web-nodes",
        "--pem=key.pem",
    )
    refused(create(), f"the key file '{Path.cwd() / 'key.pem'}', named by --pem, is not a file")
    Path("key.pem").write_bytes(keys.login_key()[0])
    Path("key.pem").chmod(0o600)
    code, out, _ = create()
    assert (code, out) == (0, "web: 2 nodes on ec2. Next: fab cluster.nodes.boot web\n")
    ec2 = Store("web").spec().ec2
    assert (ec2.keypair, ec2.instance_type, ec2.group, ec2.ami) == (
        "lab-key",
        "t3.micro",
        "default",
        "ssm:/lab/debian",
    )
    assert (ec2.region, ec2.spot, ec2.max_price, ec2.address) == ("eu-central-1", True, "0.01", "private")
    assert ec2.subnets == ("subnet-0123456789abcdef0", "subnet-0fedcba9876543210")
    assert ec2.instance_profile == "web-nodes"
    assert ec2.pem == str(Path.cwd() / "key.pem")
    assert lab.calls == [], "creating makes no calls"


def test_a_chain_that_was_cut_after_the_creation_is_typed_again(fab: Fab, lab: Laboratory) -> None:
    chain = ("cluster.create", "web", "1", "own", "lab-key", "--group=web", "cluster.nodes.boot", "web")
    fab("ec2.security-create", "web", *chain[:6])
    created = Store("web").spec()
    for _ in range(2):
        code, out, err = fab(*chain, "--wait-timeout=0")
        assert code == 0 and f"web ({created.id}) exists already: nothing to do" in err, err
        assert out.startswith("web: 1 node on ec2. Next: fab cluster.nodes.boot web\n")
    assert Store("web").spec() == created
    assert len(lab.living()) == 2
    refused(fab(*chain[:5], "--spot"), "--group 'web', not unset; --spot unset, not True", "fab up web")
    assert fab("down", "web", "cluster.destroy", "web")[0] == 0


def test_options_precede_the_environment_which_precedes_the_project(
    fab: Fab, monkeypatch: pytest.MonkeyPatch
) -> None:
    document = {
        "ami": "ami-00000001",
        "instance_type": "t3.large",
        "group": "file",
        "keypair": "file-key",
        "subnets": "subnet-00000001",
    }
    Path("fabric.yaml").write_text(json.dumps({"sirikata_cluster": {"ec2": document | {"max_price": 0.02}}}))
    monkeypatch.setenv("BASE_AMI", "ami-00000002")
    monkeypatch.setenv("INSTANCE_TYPE", "t3.medium")
    assert fab("cluster.create", "web", "2", "own", "lab-key", "--ami=ami-00000003")[0] == 0
    ec2 = Store("web").spec().ec2
    assert (ec2.ami, ec2.instance_type, ec2.group, ec2.keypair) == (
        "ami-00000003",
        "t3.medium",
        "file",
        "lab-key",
    )
    assert ec2.subnets == ("subnet-00000001",)
    assert ec2.max_price == "", "a price is for spot instances"
    monkeypatch.setenv("SECURITY_GROUP", "environment")
    assert fab("cluster.create", "other", "2", "own", "lab-key", "--spot")[0] == 0
    assert (Store("other").spec().ec2.group, Store("other").spec().ec2.max_price) == ("environment", "0.02")
    assert fab("local.create", "here", "1")[0] == 0
    assert Store("here").spec().ec2.ami == "", "local machines take no EC2 options"


def test_a_text_of_the_project_s_settings_is_taken_as_it_is_typed(fab: Fab) -> None:
    Path("fabric.yaml").write_text(
        "sirikata_cluster:\n  ec2:\n    disk: 10\n"
        "    tags: {cost-center: 0042, version: 1.10, public: no, time: 1:30, date: 2026-01-31}\n"
    )
    assert fab("cluster.create", "web", "2", "own", "lab-key")[0] == 0
    tags = "cost-center=0042 version=1.10 public=no time=1:30 date=2026-01-31"
    assert (Store("web").spec().ec2.tags, Store("web").spec().ec2.disk) == (tuple(tags.split()), "10")


@pytest.mark.parametrize(
    ("text", "said"),
    [
        (
            "sirikata-cluster: {ec2: {region: eu-west-1}}",
            "the section 'sirikata-cluster' is ignored. Did you mean 'sirikata_cluster'?",
        ),
        (
            "sirikata_cluster: {region: eu-west-1}",
            "sirikata_cluster has 'region', which is ignored: EC2 options belong below its key 'ec2'",
        ),
    ],
)
def test_a_section_that_is_not_read_is_named(fab: Fab, text: str, said: str) -> None:
    Path("fabric.yaml").write_text(text)
    for words in (["cluster.create", "web", "2", "own", "lab-key"], ["ec2.audit"]):
        refused(fab(*words), f"error: fabric.yaml: {said}")


def test_all_problems_are_reported_with_their_sources(fab: Fab, monkeypatch: pytest.MonkeyPatch) -> None:
    Path("fabric.yaml").write_text(
        json.dumps(
            {"sirikata_cluster": {"ec2": {"typ": "t3.small", "spot": "yes please", "region": "Frankfurt"}}}
        )
    )
    monkeypatch.setenv("BASE_AMI", "debian")
    refused(
        fab(
            "cluster.create",
            "Web",
            "99",
            "a host",
            "lab-key",
            "--address=mine",
            "--subnet=here",
            "--group=sg-mine",
        ),
        "'Web'",
        "SIZE must be a number of nodes from 1 to 32, got 99",
        "'a host'",
        "'mine'",
        "'here'",
        "'sg-mine'",
        "ec2 has no option 'typ'",
        "ec2.spot must be true, false or keep-quorum, got 'yes please'",
        "'Frankfurt'",
        "(from fabric.yaml",
        "'debian'",
        "(from BASE_AMI)",
    )
    Path("fabric.yaml").write_text(json.dumps({"sirikata_cluster": ["ec2"]}))
    refused(fab("cluster.create", "web", "2", "own", "lab-key"), "must contain a mapping")
    refused(fab("cluster.create", "web", "2", "own", "lab-key", "--max-price=1"), "add --spot")


# Problems of the account, as a boot reports them.
WRONG = [
    (["--ami=ami-0123456789abcdef0"], ["ami-0123456789abcdef0 does not exist", "eu-central-1"]),
    (["--instance-type=t3.smal"], ["'t3.smal'", "Did you mean t3.small"]),
    (["--group=nope"], ["'nope'", "Existing: default", "fab ec2.security-create nope"]),
    (["--group=elsewhere"], ["'elsewhere' is in vpc-", "--subnet"]),
    (["--region=eu-central-9"], ["'eu-central-9'", "Did you mean eu-central-"]),
]


@pytest.mark.parametrize(("options", "said"), WRONG, ids=lambda value: value[0])
def test_a_boot_refuses_what_the_account_does_not_have(
    fab: Fab, lab: Laboratory, options: list[str], said: list[str]
) -> None:
    assert fab("cluster.create", "web", "2", "own", "lab-key", *options)[0] == 0
    for task in ("cluster.nodes.boot", "ec2.check"):
        refused(fab(task, "web"), *said)
    assert not lab.instances()


@pytest.mark.parametrize("lacking", ["a region that exists", "credentials", "a region", "a sound region"])
def test_a_cluster_that_never_launched_is_destroyed_without_a_question_to_ec2(
    fab: Fab, lab: Laboratory, monkeypatch: pytest.MonkeyPatch, lacking: str
) -> None:
    typed = ["--region=us-west-9"] if lacking == "a region that exists" else []
    changes: dict[str, dict[str, str | None]] = {
        "credentials": {"AWS_ACCESS_KEY_ID": None, "AWS_SECRET_ACCESS_KEY": None},
        "a region": {"AWS_DEFAULT_REGION": None},
        "a sound region": {"AWS_DEFAULT_REGION": "us-east-1a"},
    }
    try:
        if lacking in ("a region", "a sound region"):
            monkeypatch.delenv("AWS_DEFAULT_REGION")
            forget_sessions()
        assert fab("cluster.create", "web", "2", "own", "lab-key", *typed)[0] == 0
        for name, value in changes.get(lacking, {}).items():
            monkeypatch.setenv(name, value) if value else monkeypatch.delenv(name, raising=False)
        forget_sessions()
        lab.forget_calls()
        # What cannot be asked is said, with steps that exist where they are advised.
        code, _, err = fab("cluster.nodes.boot", "web")
        assert code == 2 and "--region" not in err, err
        if lacking == "a region that exists":
            assert "no AWS region 'us-west-9'" in err and "fab cluster.destroy web, then create it" in err
        lab.forget_calls()
        for task in ("cluster.nodes.terminate", "cluster.destroy"):
            assert fab("--dry", task, "web")[0] == 0
        code, out, err = fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")
        assert (code, out) == (0, "web: no machines were running\nweb is destroyed\n"), err
        assert lab.calls == []
    finally:
        monkeypatch.undo()
        forget_sessions()


def test_a_boot_refuses_an_unknown_key_pair_and_a_full_quota_at_once(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "2", "own", "lab-kye")
    lab.quota("L-1216C47A", 3)
    refused(fab("cluster.nodes.boot", "web"), "'lab-kye'", "Existing: lab-key", "quota is 3 vCPUs", "6 more")
    assert not lab.instances()


def test_a_boot_refuses_credentials_that_are_missing_unknown_or_expired(
    fab: Fab, lab: Laboratory, monkeypatch: pytest.MonkeyPatch
) -> None:
    fab("cluster.create", "web", "2", "own", "lab-key")
    lab.fail("RequestExpired", times=10)
    refused(fab("cluster.nodes.boot", "web"), "have expired", "Set new ones: AWS_ACCESS_KEY_ID")
    lab.faults.clear()
    try:
        monkeypatch.setenv("AWS_ACCESS_KEY_ID", "AKIASOMEBODYELSE0000")
        forget_sessions()
        refused(fab("cluster.nodes.boot", "web"), "does not accept", "the environment (AWS_ACCESS_KEY_ID)")
        monkeypatch.delenv("AWS_ACCESS_KEY_ID")
        monkeypatch.delenv("AWS_SECRET_ACCESS_KEY")
        forget_sessions()
        refused(fab("cluster.nodes.boot", "web"), "no AWS credentials", "AWS_PROFILE")
    finally:
        forget_sessions()


def test_long_throttling_is_a_failure_with_a_next_step(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "2", "own", "lab-key")
    lab.fail("RequestLimitExceeded", times=100)
    code, out, err = fab("cluster.nodes.boot", "web")
    assert (code, out) == (1, "")
    assert err.count("error:") == 1 and "throttles DescribeInstances" in err and "again in a minute" in err


def test_what_runs_and_costs_is_named_where_the_nodes_find_no_room(fab: Fab, lab: Laboratory) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "2", "own", "lab-key", "--group=web")
    # Each role is tried twice: the second time it is launched.
    lab.fail("VcpuLimitExceeded", "RunInstances", skip=3)
    code, out, err = fab("cluster.nodes.boot", "web")
    (master,) = lab.living()
    assert (code, out) == (1, "") and "quota does not allow this" in err
    assert f"note: the EC2 machines cost money until they are terminated: puppet ({master.id}, " in err
    # The next step of the message ends it.
    assert "fab cluster.nodes.terminate web" in err
    assert fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")[0] == 0
    assert lab.leaks() == []


def test_nothing_is_named_and_nothing_looked_up_where_nothing_was_launched(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "2", "own", "lab-key", "--group=nope")
    code, _, err = fab("cluster.nodes.boot", "web")
    assert code == 2 and "cost money" not in err


def test_what_may_have_been_launched_is_named_after_an_interruption(
    fab: Fab, lab: Laboratory, monkeypatch: pytest.MonkeyPatch
) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "1", "own", "lab-key", "--group=web")

    carry_out = Launches._carry_out

    def interrupted(*given: Any, **options: Any) -> None:
        carry_out(*given, **options)
        raise KeyboardInterrupt

    monkeypatch.setattr(Launches, "_carry_out", interrupted)
    lab.timing.boot = 60
    code, _, err = fab("cluster.nodes.boot", "web")
    assert code == 130 and "Run the same command again to resume" in err
    (master,) = lab.living()
    assert f"terminated: puppet ({master.id}, pending), and what the interrupted launch may" in err


def test_what_would_be_launched_is_shown(fab: Fab) -> None:
    fab("cluster.create", "web", "2", "own", "lab-key", "--spot")
    code, out, _ = fab("ec2.check", "web")
    assert code == 0
    for words in (
        "1 x master",
        "2 x node",
        "t3.small, spot",
        "debian-13-amd64-20251006-2257",
        "eu-central-1a (subnet-",
        "lab-key",
        "8 GiB",
        "eu-central-1a: node0; eu-central-1b: node1",
        "web: the loss of any one zone leaves a quorum",
        "web would cost at most 0.0901 USD per hour (instances 0.0720, disks 0.0031",
    ):
        assert words in out
    fab("local.create", "here", "1")
    refused(fab("ec2.check", "here"), "'here' is not on EC2")
    refused(fab("ec2.puppet-master-boot", "here"), "'here' is not on EC2")
    fab("cluster.create", "theirs", "2", "puppet.example.edu", "lab-key")
    refused(fab("ec2.puppet-master-boot", "theirs"), "puppet.example.edu", "puppet.master.config")


def test_machines_are_listed_with_what_ec2_says_of_them_and_what_they_cost(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "1", "own", "lab-key", "--tag=team=web", "--disk=20")
    Ec2Provider(Store("web").spec(), Store("web")).boot(lambda *_: "", Silent())
    lab.pass_time()
    (node,) = [each for each in lab.living() if each.tags["Name"] == "web-node0"]
    _, out, _ = fab("cluster.nodes.list", "web")
    head, _, *_, row = out.splitlines()
    assert head.split()[4:] == ["state", "id", "type", "zone", "public", "address", "USD/h"]
    assert row.split() == [
        *("node0", "0", node.address, "node", "running"),
        *(node.id, "t3.small", node.zone, node.public_address, "0.0316"),
    ]
    listed = json.loads(fab("cluster.nodes.list", "web", "--json")[1])[1]
    assert listed | {"zone": node.zone, "instance_type": "t3.small", "price": 0.031608} == listed
    status = fab("cluster.status", "web")[1]
    assert "costs 0.0632 USD per hour (instances 0.0480, disks 0.0052, public addresses 0.0100)" in status
    lab.forbid("pricing:GetProducts")
    shutil.rmtree(Path(os.environ["SIRIKATA_CLUSTER_HOME"]) / "cache")
    assert "costs unknown USD per hour (instances unknown" in fab("cluster.status", "web")[1]
    assert json.loads(fab("cluster.nodes.list", "web", "--json")[1])[0]["price"] is None


def test_security_groups_are_created_updated_and_deleted(fab: Fab) -> None:
    code, out, _ = fab("ec2.security-create", "sirikata", "--open=6667/tcp")
    assert code == 0
    for words in (
        ": created",
        "UDP 5405-5412 from sg-",
        "TCP 5403 from sg-",
        "TCP 8140 from sg-",
        "TCP 22 from 203.0.113.7/32",
        "TCP 6667 from 0.0.0.0/0",
    ):
        assert words in out
    assert "no changes" in fab("ec2.security-create", "sirikata", "--open=6667/tcp")[1]
    changed = fab(
        "ec2.security-create", "sirikata", "--ssh-from=192.0.2.0/24", "--ssh-from=2001:db8::/32", "--narrow"
    )[1]
    assert "revoked    TCP 22 from 203.0.113.7/32" in changed and "TCP 22 from 2001:db8::/32" in changed
    code, out, err = fab("ec2.security-delete", "sirikata")
    assert code == 0 and "is deleted" in out and "wait for the last instance" in err
    code, out, err = fab("ec2.security-delete", "sirikata")
    assert code == 0 and "is deleted" in out and "was deleted before: nothing to do" in err
    refused(fab("ec2.security-delete", "sirikat"), "no security group 'sirikat'")
    refused(
        fab("ec2.security-create", "sg-1", "--ssh-from=x", "--open=y", "--vpc=z"),
        "'sg-1'",
        "--ssh-from expects",
        "'x'",
        "--open expects",
        "'y'",
        "'z'",
    )
    refused(fab("ec2.security-create", "web", "--region=Frankfurt"), "'Frankfurt'")
    refused(fab("ec2.security-delete", "web", "--wait-timeout=soon"), "'soon'")


def test_an_instance_profile_is_created_used_and_deleted_as_often_as_it_is_typed(
    fab: Fab, lab: Laboratory
) -> None:
    assert fab("--dry", "ec2.profile-create", "db")[0] == 0
    create = ("cluster.create", "db", "2", "own", "lab-key", "--instance-profile=db-nodes")
    fab("ec2.security-create", "db", *create, "--group=db")
    refused(fab("ec2.check", "db"), "To create db-nodes: fab ec2.profile-create db")
    for _ in range(2):
        assert fab("ec2.profile-create", "db")[:2] == (
            0,
            "db-nodes: an instance profile for db. To use it: --instance-profile=db-nodes\n",
        )
    # One that an interruption left without its role is completed.
    half = {"InstanceProfileName": "db-nodes", "RoleName": "db-nodes"}
    Api().call("remove_role_from_instance_profile", service="iam", **half)
    assert fab("ec2.profile-create", "db")[0] == 0
    assert fab("ec2.check", "db")[0] == 0
    role = Api().call("get_role_policy", service="iam", RoleName="db-nodes", PolicyName="fencing")
    assert role["PolicyDocument"] == json.loads(flows.policies.node_policy("db"))
    assert fab("cluster.nodes.boot", "db", "--wait-timeout=0")[0] == 0
    code, _, err = fab("ec2.profile-delete", "db")
    assert code == 1 and "is in use" in err and lab.living()[-1].id in err
    assert fab("down", "db")[0] == 0
    assert "delete the instance profile" in fab("--dry", "ec2.profile-delete", "db")[1]
    assert fab("ec2.profile-delete", "db")[1] == "db-nodes is deleted\n"
    assert "nothing to do" in fab("--dry", "ec2.profile-delete", "db")[1]
    assert fab("ec2.profile-delete", "db")[1] == "db-nodes does not exist: nothing to do\n"
    lab.forbid("iam:CreateRole")
    code, _, err = fab("ec2.profile-create", "db")
    assert code == 1 and "may not call iam:CreateRole" in err and "fab ec2.policy" not in err
    refused(fab("ec2.profile-create", "No Name"), "'No Name'")
    # The one who creates profiles has other rights than those of the policy.
    lab.forget_calls()


def test_an_instance_profile_that_ec2_does_not_accept_is_not_saved(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "1", "own", "lab-key")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    for first in ((), ("--dry",)):
        refused(
            fab(*first, "up", "web", "--instance-profile=web-noeds"),
            "'web-noeds'",
            "fab ec2.profile-create web",
        )
    lab.forbid("iam:PassRole")
    refused(fab("up", "web", "--instance-profile=web-nodes"), "iam:PassRole is not allowed")
    assert Store("web").spec().ec2.instance_profile == ""
    lab.iam.forbidden.clear()
    # Its key pair is gone, so nothing can be launched; what runs can have the profile all the same.
    lab.account.ec2.delete_key_pair("lab-key")
    assert (
        "change instance-profile: (unset) -> web-nodes"
        in fab("--dry", "up", "web", "--instance-profile=web-nodes")[1]
    )
    assert fab("down", "web")[0] == 0


def test_without_a_public_address_the_option_is_suggested(fab: Fab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SIRIKATA_CLUSTER_CHECKIP", "http://127.0.0.1:9/")
    code, _, err = fab("ec2.security-create", "sirikata")
    assert code == 1 and "--ssh-from=" in err
    assert fab("ec2.security-create", "sirikata", "--ssh-from=203.0.113.0/24")[0] == 0


def test_up_refuses_another_region_for_an_existing_cluster(fab: Fab) -> None:
    fab("cluster.create", "web", "2", "own", "lab-key", "--region=eu-central-1")
    refused(
        fab("up", "web", "--region=eu-west-1", "--keypair=other"),
        "region 'eu-central-1', not 'eu-west-1'",
        "keypair 'lab-key', not 'other'",
    )


def test_a_real_process_reports_the_same(lab: Laboratory) -> None:
    program = Path(sys.executable).with_name("fab")
    done = subprocess.run(
        [program, "cluster.create", "web", "2", "own", "nokey", "--group=nope", "ec2.check", "web"],
        cwd=ROOT,
        env=dict(os.environ),
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )
    assert done.returncode == 2
    assert done.stderr.count("error:") == 2 and "'nokey'" in done.stderr and "'nope'" in done.stderr
    assert "Traceback" not in done.stderr


def test_a_cluster_keeps_the_region_that_it_was_created_in(
    fab: Fab, lab: Laboratory, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert (
        fab("ec2.security-create", "web", "cluster.create", "web", "1", "own", "lab-key", "--group=web")[0]
        == 0
    )
    assert Store("web").spec().ec2.region == "eu-central-1"
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    with region(monkeypatch, "us-east-1"):
        assert "node0" in fab("cluster.nodes.list", "web")[1]
        code, _, err = fab("cluster.destroy", "web")
        assert code == 1 and "node0" in err
    assert fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")[0] == 0
    assert lab.leaks() == []


def test_a_boot_under_the_name_of_a_cluster_that_runs_is_refused_with_the_way_to_it(
    fab: Fab, lab: Laboratory, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    create = ("cluster.create", "web", "1", "own", "lab-key", "--group=web")
    assert fab("ec2.security-create", "web", *create, "cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    first = Store("web").spec().id
    lab.pass_time()
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", str(tmp_path / "another"))
    lab.forget_calls()
    assert fab(*create, "--instance-type=t3.smal")[0] == 0 and lab.calls == []
    step = f"fab cluster.destroy web cluster.adopt web --id={first}"
    # Beside everything else that is wrong.
    for task in ("cluster.nodes.boot", "ec2.check", "ec2.puppet-master-boot"):
        refused(fab(task, "web"), f"{first}, 1 of its 1 nodes running", step, "another name", "t3.smal")
    assert len(lab.living()) == 2
    with region(monkeypatch, "us-east-1"):
        refused(fab("cluster.nodes.boot", "web"), f"{step} --region=eu-central-1;")
    # The machines of this laboratory do not respond: adopted without their keys.
    assert fab(*step.split()[1:])[0] == 3
    assert Store("web").spec().id == first
    assert fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")[0] == 0
    assert lab.leaks() == []


def test_an_adoption_with_a_wrong_key_file_writes_nothing(fab: Fab, lab: Laboratory) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "1", "own", "lab-key", "--group=web")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    Store("web").remove()
    refused(fab("cluster.adopt", "web", "--pem=/no/such.pem"), "/no/such.pem")
    assert not Store("web").exists
    # The machines of this laboratory do not respond, so their keys cannot be fetched: partly done.
    code, _, err = fab("cluster.adopt", "web")
    assert code == 3 and "--pem=FILE" in err
    refused(fab("cluster.adopt", "web", "--id=web-0000"), Store("web").spec().id)
    assert fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")[0] == 0
    assert lab.leaks() == []


def test_a_home_that_lags_behind_another_is_told_so_at_once_and_refreshed_by_adopt(
    fab: Fab, lab: Laboratory, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "1", "own", "lab-key", "--group=web")
    fab("cluster.nodes.boot", "web", "--wait-timeout=0")
    first, second = str(tmp_path / "home"), str(tmp_path / "another")
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", second)
    fab("cluster.adopt", "web")
    # The machines of this laboratory do not respond: what the adoption would have fetched.
    Store("web").save_secret("authkey", b"secret")
    Store("web").update_state(keyed={each.id: each.id for each in lab.living()})
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", first)
    Store("web").save_secret("authkey", b"secret")
    (node,) = [each for each in lab.living() if each.tags["sirikata-cluster:role"] == "node"]
    lab.kill(node.id)
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    new = lab.living()[-1].id
    monkeypatch.setenv("SIRIKATA_CLUSTER_HOME", second)
    refused(fab("cluster.nodes.boot", "web"), f"the SSH keys of node0 ({new}) of 'web'", "adopt web")
    assert f"the SSH keys of node0 ({new}) of 'web'" in fab("cluster.status", "web")[1]
    assert lab.living()[-1].id == new
    code, _, err = fab("cluster.adopt", "web")
    assert code == 3 and "Nothing else has changed. The attempt failed: " in err
    assert fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")[0] == 0
    assert lab.leaks() == []


def test_an_invalid_wait_timeout_launches_nothing(fab: Fab, lab: Laboratory) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "1", "own", "lab-key", "--group=web")
    refused(fab("cluster.nodes.boot", "web", "--wait-timeout=-1"), "-1", "at least 0")
    assert lab.leaks() == []


def test_a_spot_node_reclaimed_before_first_contact_is_in_the_status(fab: Fab, lab: Laboratory) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "1", "own", "lab-key", "--group=web", "--spot")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    lab.pass_time()
    (node,) = [each for each in lab.living() if each.tags["sirikata-cluster:role"] == "node"]
    lab.reclaim(node.id)
    lab.pass_time()
    out = fab("cluster.status", "web")[1]
    assert "reclaimed by EC2" in out and "Puppet master exists" in out
    assert fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")[0] == 0


def test_a_machine_that_dies_at_boot_is_named_with_the_reason_of_ec2(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "3", "own", "lab-key", "--zones=one")
    lab.timing = Timing(0.0, 0.0, 0.0)
    lab.die_at_boot(1, "Server.InsufficientInstanceCapacity", "no room for it")
    code, out, err = fab("cluster.nodes.boot", "web", "--wait-timeout=0")
    assert (code, out) == (3, "")
    for words in ("1 of 4 nodes", "node1: was terminated while it booted", "no room for it"):
        assert words in err
    # What the message names brings it back.
    assert "Boot it again: fab cluster.nodes.boot web" in err
    code, _, err = fab("cluster.nodes.boot", "web", "--wait-timeout=0")
    assert code == 0 and "no room for it" in err and "launching a new one" in err
    assert len(lab.living()) == 4
    assert fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")[0] == 0


def test_a_puppet_master_that_is_gone_is_shown_by_every_command_that_needs_it(
    fab: Fab, lab: Laboratory
) -> None:
    fab("cluster.create", "web", "2", "own", "lab-key")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    lab.pass_time()
    (master,) = [each for each in lab.living() if each.tags["sirikata-cluster:role"] == "master"]
    lab.kill(master.id, "Server.InternalError", "its host failed")
    lab.pass_time()
    began = time.monotonic()
    assert "its Puppet master is terminated (an error inside EC2" in fab("cluster.list", "--json")[1]
    for task in ("puppet.agents.restart", "corosync.distribute", "cluster.nodes.list"):
        code, out, err = fab(task, "web")
        assert "an error inside EC2" in out + err, (task, code, out, err)
    assert time.monotonic() - began < 100, "nothing waits for it"
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    assert len(lab.living()) == 3
    assert fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")[0] == 0


LAST_LINE = ("cluster.nodes.terminate", "web", "cluster.destroy", "web", "ec2.security-delete", "web")


def test_the_last_line_is_finished_however_often_it_was_cut(
    fab: Fab, lab: Laboratory, monkeypatch: pytest.MonkeyPatch
) -> None:
    fab("ec2.security-create", "web", "cluster.create", "web", "2", "own", "lab-key", "--group=web")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    cutter, codes = Cutter(monkeypatch), []
    for number in range(60):
        with cutter.at(number):
            codes.append(fab(*LAST_LINE)[0])
        if codes[-1] == 0:
            break
    assert codes[-1] == 0 and len(codes) > 5, codes
    assert lab.leaks() == []
    home = home_module.home()
    assert {each.name for each in home.iterdir()} - {"log"} == {"clusters", "removed.json"}
    assert list((home / "clusters").iterdir()) == []
    code, _, err = fab(*LAST_LINE)
    assert code == 0
    assert err.count("nothing to do") == 3
    # A typo still is an error, and so is what was lost under a name that was taken again.
    for task in ("down", "cluster.nodes.terminate", "cluster.destroy"):
        refused(fab(task, "wbe"), "no cluster 'wbe'")
    fab("cluster.create", "web", "2", "own", "lab-key")
    Store("web").remove()
    refused(fab("cluster.destroy", "web"), "no cluster 'web'")


def test_a_termination_that_is_refused_names_what_still_costs(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "1", "own", "lab-key")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    lab.fail("UnauthorizedOperation", "TerminateInstances", times=3)
    code, _, err = fab("cluster.nodes.terminate", "web")
    assert code == 1
    assert all(f"({each.id}, " in err for each in lab.living()), err
    lab.clear()
    assert fab("cluster.nodes.terminate", "web")[0] == 0


def test_one_node_is_terminated_unless_the_cluster_would_lose_its_quorum(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "3", "own", "lab-key")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    lab.pass_time()
    one = ("cluster.nodes.terminate", "web", "--index=1")
    assert "node1: terminate (i-" in fab("--dry", *one)[1]
    code, out, err = fab(*one)
    assert (code, out) == (0, "node1 is terminated\n") and "start elsewhere once it is terminated" in err
    assert [each.tags["Name"] for each in lab.living()] == ["web-puppet", "web-node0", "web-node2"]
    code, out, err = fab(*one)
    assert (code, out) == (0, "node1 is terminated\n") and "node1 is terminated (" in err, "typed again"
    refused(
        fab("cluster.nodes.terminate", "web", "--index=2"),
        "without node2, 'web' would have no quorum: 1 of 3 nodes, but it needs 2",
        "Bring the other nodes back first: fab up web; or add --force",
    )
    refused(fab("cluster.nodes.terminate", "web", "--index="), "--index must be an integer, got ''")
    refused(fab("cluster.nodes.terminate", "web", "--force"), "add --index=INDEX")
    refused(fab("cluster.nodes.terminate", "web", "--index=7"), "no node 7")
    assert len(lab.living()) == 3
    assert fab("cluster.nodes.terminate", "web", "--index=2", "--force")[0] == 0
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    assert len(lab.living()) == 4
    assert fab("down", "web")[0] == 0


def test_a_repair_that_fails_names_what_runs_and_costs(
    fab: Fab, lab: Laboratory, monkeypatch: pytest.MonkeyPatch
) -> None:
    fab("cluster.create", "web", "3", "own", "lab-key")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    lab.pass_time()
    lab.kill(lab.living()[1].id)
    lab.fail("VcpuLimitExceeded", "RunInstances", skip=1)

    def wait(seconds: float) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(flows.watch.time, "sleep", wait)
    code, out, _ = fab("cluster.watch", "web", "--repair")
    assert code == 130
    (failed,) = [line for line in out.splitlines() if "repair failed" in line]
    assert "quota does not allow this" in failed
    assert all(f"({each.id}, running)" in failed for each in lab.living())


def test_a_lifetime_is_given_at_the_creation_and_begins_anew_with_up(fab: Fab, lab: Laboratory) -> None:
    refused(
        fab("cluster.create", "web", "1", "own", "lab-key", "--ttl=8"), "--ttl expects minutes, hours or days"
    )
    refused(
        fab("up", "demo", "--ttl=8h"), "--ttl applies to machines on EC2: leave it out, or add --provider=ec2"
    )
    fab("cluster.create", "web", "1", "own", "lab-key", "--ttl=8h", "--tag=team=infra")
    assert "expires after          8h" in fab("ec2.check", "web")[1]
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    before = json.loads(fab("cluster.status", "web", "--json")[1])["ends"]
    assert f"expires at {before}, in " in fab("cluster.status", "web")[1]
    given = fab("--dry", "up", "web", "--ttl=9h")
    assert "expire at 20" in given[1] and "expire at" not in given[2], given
    assert json.loads(fab("cluster.status", "web", "--json")[1])["ends"] == before
    Api("eu-central-1").call(
        "create_tags",
        Resources=[each.id for each in lab.living()],
        Tags=[{"Key": "sirikata-cluster:ends", "Value": "2001-01-31T18:00Z"}],
    )
    refused(fab("cluster.nodes.boot", "web"), "fab up web --provider=ec2 --ttl=8h")
    assert "its machines expired at 2001-01-31T18:00Z" in fab("cluster.status", "web")[1]
    assert fab(*LAST_LINE[:4])[0] == 0


def test_a_lifetime_cannot_be_given_to_machines_that_look_for_none(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "1", "own", "lab-key")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    refused(fab("up", "web", "--provider=ec2", "--ttl=9h"), "without it: puppet, node0", "fab down web")
    assert Store("web").spec().ec2.ttl == ""
    assert fab(*LAST_LINE[:4])[0] == 0


def test_instances_that_are_being_terminated_are_waited_for(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "2", "own", "lab-key")
    assert fab("cluster.nodes.boot", "web", "--wait-timeout=0")[0] == 0
    lab.timing.terminate = 5
    Api("eu-central-1").call("terminate_instances", InstanceIds=[each.id for each in lab.living()])
    code, out, _ = fab("cluster.nodes.terminate", "web", "cluster.destroy", "web")
    assert (code, out) == (0, "web: terminated puppet, node0, node1\nweb is destroyed\n")


def test_the_rest_of_a_cluster_whose_removal_was_cut_is_removed(fab: Fab, lab: Laboratory) -> None:
    fab("cluster.create", "web", "2", "own", "lab-key")
    folder = Store("web").folder
    fab("cluster.destroy", "web")
    (folder / "secrets").mkdir(parents=True)
    (folder / "secrets" / "token").write_text("secret")
    code, _, err = fab("cluster.destroy", "web")
    assert code == 0 and "has already been destroyed" in err
    assert not folder.exists()

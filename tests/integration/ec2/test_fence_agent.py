"""The fence agent that Puppet puts on nodes, against the laboratory's API, with the credentials of a node."""

import io
import json
import os
import socket
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from xml.etree import ElementTree

import pytest

from fabfile.core.fencing.metadata import metadata_problems
from fabfile.effects.providers.ec2.api import forget_sessions
from fabfile.node.fencing import ec2 as agent
from tests.ec2lab.iam import PROFILE
from tests.ec2lab.laboratory import Laboratory
from tests.ec2lab.life import Timing
from tests.node.launch import command
from tests.paths import ROOT

from .tools import MASTERLESS, Cluster, credentials_of, duplicate, launch_other

ON, FAILED, OFF = 0, 1, 2


@dataclass
class Said:
    """What a run of the agent left: its exit code, and what it wrote."""

    code: int
    out: str
    err: str


@dataclass
class Member:
    """A node of the cluster on which the agent runs."""

    cluster: Cluster
    memory: Path
    run: Callable[[dict[str, str]], Said]

    @property
    def lab(self) -> Laboratory:
        return self.cluster.lab

    def ids(self) -> list[str]:
        return [node.id for node in self.cluster.nodes()]

    def does(self, action: str, port: str = "node1", **more: str) -> Said:
        given = {"action": action, "port": port, "cluster": self.cluster.spec.id, "region": "eu-central-1"}
        quick = {"endpoint": self.lab.url, "interval": "0.01", "timeout": "20", "memory": str(self.memory)}
        return self.run(given | quick | more)

    def state(self, place: int = 1) -> str:
        return self.lab.instances()[place].state


@pytest.fixture
def member(
    lab: Laboratory, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Iterator[Member]:
    """A member of a cluster of two that was just booted."""
    cluster = Cluster(lab, MASTERLESS)
    cluster.boot()

    def run(options: dict[str, str]) -> Said:
        with monkeypatch.context() as patch:
            patch.setattr("fabfile.node.ec2.metadata.URL", metadata)
            patch.setattr("fabfile.node.ec2.client.FIRST_PAUSE", 0.001)
            text = "".join(f"{name}={value}\n" for name, value in options.items())
            patch.setattr("sys.stdin", io.StringIO(text))
            code = agent.main([])
        return Said(code, *capsys.readouterr())

    lab.forget_calls()
    with credentials_of(lab, PROFILE) as metadata:
        yield Member(cluster, tmp_path / "memory" / "fencing.json", run)
    forget_sessions()


def test_a_node_is_stopped_at_once_and_said_to_be_off(member: Member) -> None:
    assert member.does("status").code == ON
    assert member.does("off").code == 0
    assert member.state() == "stopped"
    assert member.state(0) == "running"
    (stop,) = [call.parameters for call in member.lab.calls if call.action == "StopInstances"]
    assert (stop["Force"], stop["SkipOsShutdown"]) == ("true", "true")
    assert member.does("status").code == OFF
    assert member.does("off").code == 0
    assert member.lab.counts()["StopInstances"] == 1


def test_a_reboot_starts_the_node_again(member: Member) -> None:
    assert member.does("reboot").code == 0
    member.lab.pass_time()
    assert member.state() == "running"
    assert (member.lab.counts()["StopInstances"], member.lab.counts()["StartInstances"]) == (1, 1)
    assert member.does("off", "1").code == 0, "by its index, too"
    assert member.does("on").code == 0
    member.lab.pass_time()
    assert member.state() == "running"


def test_services_do_not_wait_for_a_node_whose_zone_has_no_room(member: Member) -> None:
    for zone in "abc":
        member.lab.exhaust(f"eu-central-1{zone}")
    said = member.does("reboot")
    assert said.code == 0
    assert "InsufficientInstanceCapacity" in said.err
    assert member.state() == "stopped"
    assert member.lab.counts()["StartInstances"] == 1
    assert member.does("monitor").code == 0, "the device itself works"


def test_a_node_that_a_person_switched_off_stays_off(member: Member) -> None:
    node = member.cluster.nodes()[1]
    member.cluster.provider.power_off(node)
    assert member.does("reboot").code == 0
    assert member.state() == "stopped"
    said = member.does("on")
    assert said.code == FAILED
    assert "fab cluster.nodes.power-on CLUSTER 1" in said.err
    member.cluster.provider.power_on(member.cluster.nodes()[1])
    assert member.does("reboot").code == 0
    member.lab.pass_time()
    assert member.state() == "running"


def test_an_instance_that_is_terminated_is_off(member: Member) -> None:
    member.lab.kill(member.ids()[1])
    assert member.does("off").code == 0
    said = member.does("reboot")
    assert (said.code, member.lab.counts()["StartInstances"]) == (0, 0)
    assert "fab up" in said.err


def test_what_takes_long_is_waited_for_and_fails_when_the_time_is_over(member: Member) -> None:
    member.lab.timing = Timing(0.0, 0.3, 0.0)
    assert member.does("off").code == 0
    member.cluster.provider.power_on(member.cluster.nodes()[1])
    member.lab.timing = Timing(0.0, 60.0, 0.0)
    said = member.does("off", timeout="3")
    assert said.code == FAILED
    assert "is not off after 3 s" in said.err
    assert "is stopping" in said.err
    assert member.does("status").code == ON
    member.lab.pass_time()
    assert member.does("off").code == 0


def test_an_instance_that_is_shutting_down_is_not_off_yet(member: Member) -> None:
    member.lab.timing = Timing(0.0, 0.0, 60.0)
    member.lab.kill(member.ids()[1], "Server.SpotInstanceTermination")
    assert member.does("off", timeout="0.2").code == FAILED
    member.lab.pass_time()
    assert member.does("off").code == 0


def test_an_instance_that_boots_is_stopped_once_it_runs(member: Member) -> None:
    member.does("off")
    member.lab.timing = Timing(0.3, 0.0, 0.0)
    member.does("on")
    assert member.does("off").code == 0
    assert member.state() == "stopped"


@pytest.mark.parametrize("action", ["DescribeInstances", "StopInstances"])
def test_calls_are_made_again_when_they_are_throttled_or_their_replies_are_lost(
    member: Member, action: str
) -> None:
    member.lab.fail("RequestLimitExceeded", action)
    member.lab.lose_reply(action)
    assert member.does("off").code == 0
    assert member.state() == "stopped"


def test_an_api_that_does_not_respond_is_a_failure(member: Member) -> None:
    member.lab.fail("InternalError", "StopInstances", times=20)
    said = member.does("off")
    assert said.code == FAILED
    assert "EC2 refused StopInstances (InternalError" in said.err
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        said = member.does("status", endpoint=f"http://127.0.0.1:{closed.getsockname()[1]}")
    assert said.code == FAILED
    assert "EC2 did not respond" in said.err
    assert member.state() == "running"


def test_without_permission_it_fails_and_says_which_policy_is_needed(member: Member) -> None:
    policy = member.lab.iam.profiles[PROFILE].policy
    see, fence, *_ = policy["Statement"]
    member.lab.iam.add(PROFILE, {"Statement": [see]})
    for action in ("monitor", "off"):
        said = member.does(action)
        assert said.code == FAILED
        assert "does not allow ec2:StopInstances" in said.err
        assert "fab ec2.policy --nodes=CLUSTER" in said.err
    member.lab.iam.add(PROFILE, {"Statement": [see, {**fence, "Action": ["ec2:StopInstances"]}]})
    assert "does not allow ec2:StartInstances" in member.does("monitor").err
    member.lab.iam.add(PROFILE, {"Statement": [fence]})
    assert member.does("status").code == FAILED
    member.lab.iam.add(PROFILE, policy)
    assert member.does("monitor").code == 0
    assert member.state() == "running"


def test_without_an_instance_profile_it_fails_and_says_how_to_get_one(
    member: Member, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("fabfile.node.fencing.ec2_power.PROFILE_DELAY", 0.1)
    member.lab.iam.profiles.clear()
    for action in ("monitor", "off"):
        said = member.does(action)
        assert said.code == FAILED
        assert "--instance-profile=PROFILE" in said.err


def test_the_policy_of_a_cluster_does_not_reach_another_one(member: Member) -> None:
    other = Cluster(member.lab, replace(MASTERLESS, name="other"))
    other.boot()
    said = member.does("off", cluster=other.spec.id)
    assert said.code == FAILED
    assert "does not allow ec2:StopInstances" in said.err


def test_an_api_without_the_parameter_is_asked_once_more_without_it(member: Member) -> None:
    member.lab.unlearn("SkipOsShutdown")
    assert member.does("monitor").code == 0
    assert member.does("off").code == 0
    assert member.state() == "stopped"


def test_all_instances_of_a_node_must_be_off(member: Member) -> None:
    duplicate(member.cluster, 1)
    member.lab.timing = Timing(0.0, 0.1, 0.0)
    assert member.does("off").code == 0
    assert [each.state for each in member.lab.instances()] == ["running", "stopped", "stopped"]
    assert member.does("on").code == 0
    member.lab.pass_time()
    assert sorted(each.state for each in member.lab.instances()) == ["running", "running", "stopped"]


def test_a_spot_instance_is_terminated(lab: Laboratory, member: Member) -> None:
    lab.reset()
    spec = replace(MASTERLESS, ec2=replace(MASTERLESS.ec2, spot=True))
    spots = replace(member, cluster=Cluster(lab, spec))
    spots.cluster.boot()
    lab.timing = Timing(0.0, 0.0, 0.2)
    assert spots.does("monitor").code == 0
    assert spots.does("reboot").code == 0
    assert spots.state() == "terminated"
    (end,) = [
        call.parameters
        for call in lab.calls
        if "DryRun" not in call.parameters and "Terminate" in call.action
    ]
    assert end["SkipOsShutdown"] == "true"
    lab.reclaim(spots.ids()[0])
    assert spots.does("off", "node0").code == 0
    assert len(spots.cluster.boot()) == 2, "the same command launches both again"


def test_a_node_that_was_never_seen_is_not_off(member: Member) -> None:
    said = member.does("status", "node7")
    assert said.code == FAILED
    assert "no instance of node7, and this node has never seen one" in said.err


def test_one_empty_answer_proves_nothing(member: Member) -> None:
    member.does("status")
    _remember_since(member, timedelta(hours=2))
    member.lab.hide(member.ids()[1], 2)  # one question by id, one by tag
    said = member.does("status")
    assert said.code == FAILED
    assert "in one answer, and none in another" in said.err


def test_an_instance_that_was_started_less_than_an_hour_ago_cannot_be_gone(member: Member) -> None:
    member.does("status")
    member.lab.hide(member.ids()[1], 100)
    said = member.does("status")
    assert said.code == FAILED
    assert "less than an hour ago" in said.err


def test_a_node_that_ec2_has_forgotten_is_off(member: Member) -> None:
    member.does("status")
    _remember_since(member, timedelta(hours=2))
    member.lab.kill(member.ids()[1])
    member.lab.pass_time()
    member.lab.forget_terminated()
    assert member.does("status").code == OFF
    assert member.does("reboot").code == 0


def test_a_node_is_off_though_ec2_has_taken_the_tags_from_its_terminated_instance(member: Member) -> None:
    member.does("status")
    member.lab.timing.tags = 0.0
    member.lab.kill(member.ids()[1])
    assert [each.state for each in member.lab.instances() if not each.tags] == ["terminated"]
    assert member.does("status").code == OFF
    assert member.does("reboot").code == 0


def test_a_node_whose_terminated_instance_has_no_tags_is_on_where_another_took_its_place(
    member: Member,
) -> None:
    member.does("status")
    member.lab.timing.tags = 0.0
    member.lab.kill(member.ids()[1])
    member.cluster.boot()
    assert member.does("status").code == ON
    assert member.does("off").code == 0
    assert [each.state for each in member.lab.instances()] == ["running", "terminated", "stopped"]


@pytest.fixture
def disrupted(member: Member, monkeypatch: pytest.MonkeyPatch) -> str:
    """The zone of node 0 is disrupted; the member has seen all nodes, and runs elsewhere."""
    monkeypatch.setattr(agent, "MAX_ATTEMPTS", 1)
    member.does("status")
    zone = member.lab.instances()[0].zone
    assert member.lab.instances()[1].zone != zone
    member.lab.disrupt_zone(zone)
    return zone


def test_while_a_zone_is_disrupted_nodes_elsewhere_are_fenced(member: Member, disrupted: str) -> None:
    assert member.does("monitor").code == 0
    assert member.does("status").code == ON
    assert member.does("reboot").code == 0
    member.lab.restore_zone(disrupted)
    member.lab.pass_time()
    assert member.state() == "running"
    assert (member.lab.counts()["StopInstances"], member.lab.counts()["StartInstances"]) == (2, 2), (
        "each once, and once as the monitor's trial"
    )


def test_a_node_in_a_disrupted_zone_is_not_off(member: Member, disrupted: str) -> None:
    for action in ("status", "off"):
        said = member.does(action, "node0")
        assert said.code == FAILED
        assert "EC2 refused DescribeInstances (Unavailable" in said.err
    member.lab.restore_zone(disrupted)
    assert member.does("status", "node0").code == ON


def test_an_answer_without_any_node_that_runs_proves_nothing(member: Member) -> None:
    member.does("status")
    _remember_since(member, timedelta(hours=2))
    for instance_id in member.ids():
        member.lab.hide(instance_id, 100)
    said = member.does("off")
    assert said.code == FAILED
    assert "nor any other node that runs" in said.err


@pytest.fixture
def replaced(member: Member) -> tuple[str, str]:
    """Node 1 was lost and launched again, as the member has seen: the ids of both of its instances."""
    old = member.ids()[1]
    member.does("status")
    member.lab.kill(old)
    member.cluster.boot()
    assert member.does("status").code == ON
    (new,) = {each.id for each in member.lab.living()} - {member.ids()[0]}
    return old, new


@pytest.mark.parametrize("action", ["status", "off"])
@pytest.mark.parametrize(
    ("hours", "why"), [(0, "less than an hour ago"), (2, "in one answer, and none in another")]
)
def test_a_node_is_not_off_where_only_its_terminated_predecessor_is_shown(
    member: Member, replaced: tuple[str, str], action: str, hours: int, why: str
) -> None:
    _, new = replaced
    _remember_since(member, timedelta(hours=hours))
    member.lab.hide(new, 2)
    said = member.does(action)
    assert said.code == FAILED
    assert why in said.err
    assert member.does("status").code == ON


def test_a_predecessor_that_ec2_has_forgotten_is_looked_for_once(
    member: Member, replaced: tuple[str, str]
) -> None:
    old, new = replaced
    member.lab.forget_terminated()
    known = json.loads(member.memory.read_text())
    member.memory.write_text(json.dumps({**known, "1": {**known["1"], old: known["1"][new]}}))
    _remember_since(member, timedelta(hours=2))
    assert member.does("off").code == 0
    member.lab.forget_calls()
    assert member.does("status").code == OFF
    assert member.lab.counts()["DescribeInstances"] == 2, "by id, then by tag"


def test_an_instance_that_was_released_does_not_keep_its_successor_from_being_off(
    member: Member, replaced: tuple[str, str]
) -> None:
    released = launch_other(member.cluster)
    known = json.loads(member.memory.read_text())
    member.memory.write_text(json.dumps({**known, "1": {**known["1"], released: ""}}))
    _remember_since(member, timedelta(hours=2))
    assert member.does("off").code == 0
    assert released in [each.id for each in member.lab.living()]


@pytest.mark.parametrize("renamed", [False, True])
def test_a_node_whose_own_power_is_being_cut_cuts_nobodys(
    member: Member, monkeypatch: pytest.MonkeyPatch, tmp_path: Path, renamed: bool
) -> None:
    monkeypatch.setattr("socket.gethostname", lambda: "db.example.edu" if renamed else "node0.web")
    if renamed:
        corosync = tmp_path / "corosync-cmapctl"
        said = (ROOT / "tests/core/corosync/golden/3.1.9-online/cmapctl").read_text()
        corosync.write_text(f"#!/bin/sh\ncat <<END\n{said}\nEND\n")
        corosync.chmod(0o755)
        monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    member.lab.timing = Timing(0.0, 60.0, 0.0)
    member.cluster.provider.api.call("stop_instances", InstanceIds=[member.ids()[0]])
    member.lab.forget_calls()
    said = member.does("off", "node1")
    assert said.code == FAILED
    assert "node0 does not cut the power of node1, since it is stopping itself" in said.err
    assert not member.lab.counts()["StopInstances"]
    member.lab.pass_time()
    member.cluster.provider.power_on(member.cluster.nodes()[0])
    member.lab.timing = Timing()
    assert member.does("off", "node1").code == 0


def _remember_since(member: Member, ago: timedelta) -> None:
    """Let the member have seen instances that were started that long ago."""
    known = json.loads(member.memory.read_text())
    started = (datetime.now(UTC) - ago).isoformat()
    member.memory.write_text(
        json.dumps({index: dict.fromkeys(seen, started) for index, seen in known.items()})
    )


def test_what_is_given_wrongly_is_a_failure(member: Member) -> None:
    for options, words in (
        ({"port": "db"}, "must be a node's name or index"),
        ({"action": "explode"}, "there is no action 'explode'"),
        ({"cluster": ""}, "the parameter 'cluster' is missing"),
        ({"timeout": "soon"}, "must be a number of seconds"),
    ):
        said = member.does(**{"action": "off", **options})
        assert said.code == FAILED
        assert words in said.err
    assert member.does("list").out == "node0\nnode1\n"
    assert member.does("validate-all").code == 0


def test_its_metadata_is_what_the_device_needs(lab: Laboratory) -> None:
    program = command("fencing.ec2", {"ec2.metadata.URL": ""})
    done = subprocess.run(
        [*program, "-o", "metadata"], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=True
    )
    same = subprocess.run(program, input="action=metadata\n", capture_output=True, text=True, check=True)
    assert same.stdout == done.stdout
    spec = replace(MASTERLESS, ec2=replace(MASTERLESS.ec2, instance_profile=PROFILE))
    (device,) = Cluster(lab, spec).provider.fencing("").devices
    assert metadata_problems(device, done.stdout) == []
    root = ElementTree.fromstring(done.stdout)
    assert (root.tag, root.get("name")) == ("resource-agent", "fence_sirikata_ec2")
    actions = {each.get("name"): each for each in root.iterfind("actions/action")}
    assert {"on", "off", "reboot", "status", "monitor", "list", "metadata", "validate-all"} == set(actions)
    assert actions["on"].get("automatic") is None

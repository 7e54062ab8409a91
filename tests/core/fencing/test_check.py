"""Fence devices that are asked before they count."""

import subprocess
from collections import Counter

import pytest

from fabfile.core.errors import ClusterError
from fabfile.core.fencing.device import (
    Answer,
    Device,
    Fencing,
    Question,
    check_input,
    known_script,
    parse_answers,
    questions,
)
from fabfile.core.fencing.metadata import metadata_problems
from fabfile.core.templates import script
from tests.node.launch import command

from .test_configuration import ONE_EACH, ONE_FOR_ALL, THREE

DEVICE = Device(id="fencing", agent="fence_test", parameters={"ip": "a b"}, targets={"node0": "7"}, timeout=9)


@pytest.mark.parametrize("fencing", [ONE_FOR_ALL, ONE_EACH], ids=["one for all", "one each"])
def test_every_member_asks_every_device_and_each_target_is_asked_for_once(fencing: Fencing) -> None:
    asked = {asker: questions(fencing, THREE, asker) for asker in THREE}
    for found in asked.values():
        assert {each.device.id for each in found if not each.target} == {d.id for d in fencing.devices}
    targets = Counter(each.target for found in asked.values() for each in found if each.target)
    assert targets == Counter(THREE)
    assert all(each.target != asker for asker, found in asked.items() for each in found)


def test_a_node_that_does_not_run_is_asked_for_by_those_that_do() -> None:
    asked = [each.target for asker in THREE[:2] for each in questions(ONE_FOR_ALL, THREE[:2], asker, THREE)]
    assert sorted(filter(None, asked)) == THREE


def test_an_agent_reads_what_pacemaker_would_give_it() -> None:
    given = check_input([Question(DEVICE), Question(DEVICE, "node0")]).decode()
    assert given.split("\n\n") == [
        "fence_test 9\naction=monitor\nip=a b",
        "fence_test 9\naction=status\nip=a b\nnodename=node0\nport=7",
        "",
    ]


def test_answers_are_those_of_the_questions() -> None:
    asked = [Question(DEVICE), Question(DEVICE, "node0")]
    found = parse_answers("1\t0\t\n2\t1\tno route\tto it\n", asked)
    assert found == [Answer(DEVICE, "", 0, ""), Answer(DEVICE, "node0", 1, "no route\tto it")]
    with pytest.raises(ClusterError, match="not all fence devices were queried"):
        parse_answers("1\t0\t\n", asked)


@pytest.mark.parametrize(
    ("code", "target", "problem"),
    [
        (0, "", ""),
        (0, "node0", ""),
        (
            2,
            "node0",
            "fence_test reports that node0 is off while it is running: its parameters belong to another"
            " machine",
        ),
        (1, "node0", "fence_test failed: no route"),
        (2, "", "fence_test failed: no route"),
        (124, "", "fence_test did not answer within 9 s"),
        (127, "", "the fence agent fence_test is not installed"),
    ],
)
def test_only_a_clear_answer_counts(code: int, target: str, problem: str) -> None:
    assert Answer(DEVICE, target, code, "no route").problem() == problem


def test_agents_are_run_one_after_the_other_and_their_last_words_come_back() -> None:
    asked = [Question(Device(id="a", agent="../bin/cat")), Question(Device(id="b", agent="fence_missing"))]
    command = ["sh", "-c", script("fencing/check.sh")]
    done = subprocess.run(command, input=check_input(asked), capture_output=True, check=True)
    first, second = parse_answers(done.stdout.decode(), asked)
    assert (first.exit, first.said) == (0, "action=monitor")
    assert second.exit == 127
    assert second.problem() == "the fence agent fence_missing is not installed"


def test_pacemaker_is_asked_for_the_devices_that_a_node_may_use() -> None:
    assert "devices=_fencing\n" in known_script(ONE_FOR_ALL, "node0", seconds=5)
    assert "devices='_fencing.node0 _fencing.node2'\n" in known_script(ONE_EACH, "node1", seconds=5)


@pytest.mark.parametrize("agent", ["fence_sirikata_local", "fence_sirikata_ec2"])
def test_the_agents_of_this_tool_describe_themselves_and_take_what_they_are_given(agent: str) -> None:
    words = [*command(agent.replace("fence_sirikata_", "fencing.")), "-o", "metadata"]
    printed = subprocess.run(words, capture_output=True, text=True, check=True).stdout
    given = {"cluster": "demo-3f2a"}
    given |= {"address": "198.18.0.1:5470"} if "local" in agent else {"region": "eu-west-1"}
    device = Device(id="fencing", agent=agent, parameters=given, targets={"node0": "node0"})
    assert metadata_problems(device, printed) == []

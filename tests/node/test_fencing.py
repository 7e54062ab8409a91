"""When the fence agents cut a node's power, say that it is off, or refuse."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from fabfile.node.ec2.instances import STOP, TERMINATE, Instance
from fabfile.node.fencing import ec2_rules as rules
from fabfile.node.fencing import local
from fabfile.node.fencing.protocol import FAILURE, OFF, SUCCESS, Failed
from fabfile.node.shared.contract import TAG_ID, TAG_IMPORTED, TAG_INDEXES, TAG_POWER

NOW = datetime(2026, 1, 31, 18, tzinfo=UTC)
TAGS = {TAG_ID: "web-1", TAG_INDEXES: "1"}
KEY = b"k" * 32
REQUEST = ("web-1", "nonce of the host", "nonce of the node", "node0", "off", "node1")


def instance(state: str, name: str = "i-1", tags: dict[str, str] = TAGS) -> Instance:
    return Instance(id=name, state=state, tags=tags, started=NOW, created=NOW)


def ago(minutes: int) -> str:
    return (NOW - timedelta(minutes=minutes)).isoformat()


@pytest.mark.parametrize(
    ("state", "is_off", "action", "spot_action"),
    [
        ("pending", False, None, None),
        ("running", False, STOP, TERMINATE),
        ("stopping", False, STOP, TERMINATE),
        ("shutting-down", False, TERMINATE, TERMINATE),
        ("stopped", True, None, None),
        ("terminated", True, None, None),
        ("", False, STOP, TERMINATE),
    ],
)
def test_a_node_is_cut_until_all_of_its_instances_are_stopped_or_terminated(
    state: str, is_off: bool, action: str | None, spot_action: str | None
) -> None:
    assert rules.all_off([instance("terminated", "i-0"), instance(state)]) == is_off
    assert rules.cutting_action(instance(state)) == action
    assert rules.cutting_action(replace(instance(state), is_spot=True)) == spot_action


def test_an_unknown_state_is_neither_on_nor_off() -> None:
    with pytest.raises(Failed, match="not known"):
        rules.check_states(1, [instance("dozing")])


@pytest.mark.parametrize("state", ["stopping", "stopped", "shutting-down"])
def test_a_node_that_is_being_fenced_fences_nobody(state: str) -> None:
    rules.check_may_fence(0, [instance(state), instance("running", "i-2")], 1)
    with pytest.raises(Failed, match="node0 does not cut the power of node1"):
        rules.check_may_fence(0, [instance(state)], 1)


@pytest.mark.parametrize(
    ("known", "belongs"),
    [
        (instance("running"), True),
        (instance("terminated", tags={}), True),
        (instance("running", tags={}), False),
        (instance("running", tags=TAGS | {TAG_ID: "other-2"}), False),
        (instance("running", tags=TAGS | {TAG_INDEXES: "2 1"}), False),
        (replace(instance("running", tags=TAGS | {TAG_INDEXES: "2 1"}), launch_index=1), True),
        (instance("running", tags=TAGS | {TAG_IMPORTED: "yes", TAG_INDEXES: "i-11=0 i-1=1"}), True),
    ],
)
def test_only_instances_of_the_node_are_fenced(known: Instance, belongs: bool) -> None:
    assert rules.still_belongs(known, "web-1", 1) == belongs


@pytest.mark.parametrize(
    ("sightings", "shown", "reason"),
    [
        ({}, [], "never seen"),
        ({"i-1": ago(59)}, [], "less than an hour"),
        ({"i-1": ago(600), "i-2": ago(5)}, [instance("terminated")], "does not show i-2"),
    ],
)
def test_an_instance_that_ec2_should_show_is_not_off(
    sightings: dict[str, str], shown: list[Instance], reason: str
) -> None:
    with pytest.raises(Failed, match=reason):
        rules.missing_ids(1, sightings, shown, NOW)


def test_an_old_instance_may_have_been_forgotten() -> None:
    assert rules.missing_ids(1, {"i-0": ago(61), "i-1": ago(1)}, [instance("stopped")], NOW) == ["i-0"]


def test_an_answer_without_a_running_node_proves_nothing() -> None:
    rules.check_credible(1, ["i-1"], {0: [instance("running")]})
    with pytest.raises(Failed, match="nor any other node"):
        rules.check_credible(1, ["i-1"], {0: [instance("stopped")]})


@pytest.mark.parametrize(
    ("by_tag", "by_id"),
    [([instance("pending")], []), ([instance("stopped", "i-2")], []), ([], [instance("running", "i-2")])],
)
def test_answers_that_differ_prove_nothing(by_tag: list[Instance], by_id: list[Instance]) -> None:
    with pytest.raises(Failed, match="in one answer"):
        rules.check_consistent(1, "web-1", [instance("stopped")], by_tag, by_id)


def test_an_instance_without_tags_counts_unless_it_has_a_successor() -> None:
    released = [instance("running", "i-0", tags={})]
    successor = [instance("stopped")]
    rules.check_consistent(1, "web-1", successor, successor, released)
    with pytest.raises(Failed):
        rules.check_consistent(1, "web-1", [], [], released)


def test_a_terminated_instance_is_remembered_until_it_has_a_successor() -> None:
    sightings = rules.updated_sightings({}, [instance("terminated")])
    assert list(sightings) == ["i-1"]
    both = [instance("terminated"), instance("running", "i-2")]
    assert list(rules.updated_sightings(sightings, both)) == ["i-2"]


def test_only_the_oldest_instance_starts_and_none_beside_a_running_one() -> None:
    oldest = replace(instance("stopped", "i-2"), created=NOW - timedelta(days=1))
    assert rules.instance_to_start(1, [instance("stopped"), oldest]) == oldest
    assert rules.instance_to_start(1, [instance("pending"), oldest]) is None


@pytest.mark.parametrize("dead", [instance("terminated"), instance("stopped", tags={TAG_POWER: "off"})])
def test_a_node_that_is_terminated_or_switched_off_does_not_start(dead: Instance) -> None:
    with pytest.raises(Failed, match="fab "):
        rules.instance_to_start(1, [dead])


def answer(result: str, key: bytes = KEY, request: tuple[str, ...] = REQUEST) -> str:
    return f"{local.signature(key, 'answer', *request, result, '')} {result} "


def test_a_signed_answer_of_the_host_counts() -> None:
    assert local.parse_answer(answer("off"), KEY, REQUEST) == ("off", "")


@pytest.mark.parametrize(
    "line",
    [
        "",
        answer("refused"),
        answer("failed"),
        answer("off", key=b"another"),
        answer("off", request=(*REQUEST[:-1], "node2")),
        answer("on").replace(" on", " off"),
    ],
)
def test_any_other_answer_is_a_failure(line: str) -> None:
    with pytest.raises(Failed):
        local.parse_answer(line, KEY, REQUEST)


@pytest.mark.parametrize(
    ("action", "result", "code"),
    [
        ("reboot", "off", SUCCESS),
        ("reboot", "done", FAILURE),
        ("off", "on", FAILURE),
        ("status", "on", SUCCESS),
        ("status", "off", OFF),
        ("status", "done", FAILURE),
    ],
)
def test_a_local_machine_is_off_only_if_its_host_says_so(action: str, result: str, code: int) -> None:
    assert local.exit_code(action, result) == code

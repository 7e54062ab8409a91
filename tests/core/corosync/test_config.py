"""corosync.conf: its text, its meaning, its changes."""

from functools import partial

import pytest
from hypothesis import given
from hypothesis import strategies as st

from fabfile.core.corosync import config as corosync
from fabfile.core.corosync.config import Member
from fabfile.core.errors import ClusterError
from tests.builders import node, nodes, spec


def conf(count: int = 3, version: int = 1, **changes: object) -> str:
    return corosync.render(spec(**changes), nodes(count), config_version=version)


def section(text: str, name: str) -> dict[str, str]:
    return {
        key.removeprefix(f"{name}."): value
        for key, value in corosync.parse(text).items()
        if key.startswith(f"{name}.")
    }


@pytest.mark.parametrize(
    ("count", "option"),
    [
        (1, None),
        (2, "two_node"),
        (3, "auto_tie_breaker"),
        (4, "auto_tie_breaker"),
        (32, "auto_tie_breaker"),
    ],
)
def test_halves_have_a_rule_before_a_cluster_grows_to_be_halved(count: int, option: str | None) -> None:
    found = set(section(conf(count), "quorum")) - {"provider"}
    assert found == ({option} if option else set())


@pytest.mark.parametrize("count", [2, 4])
def test_a_quorum_device_replaces_the_rules_for_halves(count: int) -> None:
    made = partial(corosync.render, spec(quorum_device="own"), nodes(count), config_version=1)
    text = made(device="198.18.0.2")
    assert corosync.quorum_device(text) == "198.18.0.2"
    assert not {"two_node", "auto_tie_breaker"} & set(section(text, "quorum"))
    # Until it is there: what a running corosync takes back by a reload, and not what it keeps.
    assert set(section(made(), "quorum")) - {"provider"} == ({"two_node"} if count == 2 else set())


def test_node_ids_start_at_one_and_stay_with_their_node_when_another_leaves() -> None:
    text = corosync.render(spec(), [node(2), node(0)], config_version=1)
    assert corosync.members(text) == [Member(1, "node0", "198.18.0.10"), Member(3, "node2", "198.18.0.12")]


def test_the_puppet_master_and_terminated_nodes_are_no_members() -> None:
    others = [node(-1, role="master", name="puppet"), node(3, state="terminated")]
    text = corosync.render(spec(), [*nodes(2), *others], config_version=1)
    assert [member.name for member in corosync.members(text)] == ["node0", "node1"]


@pytest.mark.parametrize(
    ("profile", "token", "coefficient"), [("lan", "1000", "100"), ("cloud", "3000", None)]
)
def test_the_profile_decides_how_soon_a_node_counts_as_lost(
    profile: str, token: str, coefficient: str | None
) -> None:
    totem = section(conf(profile=profile), "totem")
    assert totem["token"] == token
    assert totem.get("token_coefficient") == coefficient
    assert "consensus" not in totem


def test_a_link_outside_of_this_host_outlasts_three_lost_pings() -> None:
    keys = corosync.parse(conf(profile="cloud"))
    timeout = int(keys["totem.interface[0].knet_ping_timeout"])
    assert 4 * int(keys["totem.interface[0].knet_ping_interval"]) < timeout < int(keys["totem.token"])


@pytest.mark.parametrize(("provider", "found"), [("local", True), ("ec2", False), ("adhoc", False)])
def test_members_that_share_a_host_run_in_its_containers(provider: str, found: bool) -> None:
    text = corosync.render(spec(provider=provider), nodes(3), config_version=1)
    for line in ("allow_knet_handle_fallback: yes", "sched_rr: no"):
        assert (line in text) == found


def test_everything_between_members_is_encrypted() -> None:
    totem = section(conf(), "totem")
    assert (totem["transport"], totem["crypto_cipher"], totem["crypto_hash"]) == ("knet", "aes256", "sha256")


def test_nothing_is_logged_twice() -> None:
    logging = section(conf(), "logging")
    assert logging == {"to_syslog": "yes", "to_stderr": "no", "to_logfile": "no", "timestamp": "on"}


def test_the_file_says_which_command_changes_it() -> None:
    assert "fab corosync.distribute web-1" in conf(name="web-1").partition("totem {")[0]


addresses = st.ip_addresses().map(str)
indices = st.lists(st.integers(0, 31), unique=True, min_size=1, max_size=32)


@given(data=st.data(), indices=indices, version=st.integers(0, 2**64 - 1))
def test_what_is_rendered_is_what_is_parsed(data: st.DataObject, indices: list[int], version: int) -> None:
    machines = [node(index, address=data.draw(addresses)) for index in indices]
    text = corosync.render(spec(), machines, config_version=version)
    expected = sorted(Member(machine.node_id, machine.name, machine.address) for machine in machines)
    assert corosync.members(text) == expected
    assert corosync.config_version(text) == version
    assert corosync.differences(text, text) == []


@pytest.mark.parametrize(
    ("text", "line", "words"),
    [
        ("totem {\n", 2, "a '}' is missing"),
        ("totem {\n  token: 1\n}\n}\n", 4, "is not 'name {'"),
        ("# fine\n\ntotem\n", 3, "'totem'"),
        ("totem { token: 1 }\n", 1, "and nothing else"),
        ("  {\n}\n", 1, "must hold a name"),
        ("totem {\n} # over\n", 2, "is not 'name {'"),
        ("key: " + "x" * 600, 1, "longer than 510 bytes"),
    ],
)
def test_a_file_that_corosync_refuses_is_refused_with_its_line(text: str, line: int, words: str) -> None:
    with pytest.raises(ClusterError) as raised:
        corosync.parse(text)
    assert f"line {line} " in str(raised.value)
    assert words in str(raised.value)


def test_a_number_that_is_none_is_said() -> None:
    with pytest.raises(ClusterError, match="config_version 'new' is not a number"):
        corosync.config_version("totem {\n config_version: new\n}\n")
    with pytest.raises(ClusterError, match=r"nodeid 'one' of .* is not a number"):
        corosync.members("nodelist {\n node {\n nodeid: one\n }\n}\n")


def test_a_file_by_another_hand_is_read_as_corosync_reads_it() -> None:
    text = "\ttotem{\r\n\tversion:2\r\n  interface {\n linknumber: 1\n mcastport: 5407\n}\n}\n#end"
    assert corosync.parse(text) == {
        "totem.version": "2",
        "totem.interface[1].linknumber": "1",
        "totem.interface[1].mcastport": "5407",
    }
    assert corosync.config_version(text) == 0


@pytest.mark.parametrize(
    ("old", "new", "lines"),
    [
        (conf(3, 1), conf(3, 2), []),
        (
            conf(3),
            conf(2),
            [
                "- node 3: node2 198.18.0.12",
                "~ quorum.auto_tie_breaker: 1 -> (unset)",
                "~ quorum.two_node: (unset) -> 1",
            ],
        ),
        (
            conf(2),
            conf(3),
            [
                "+ node 3: node2 198.18.0.12",
                "~ quorum.auto_tie_breaker: (unset) -> 1",
                "~ quorum.two_node: 1 -> (unset)",
            ],
        ),
        (conf(3), conf(3).replace(".12", ".99"), ["~ node 3: node2 198.18.0.12 -> node2 198.18.0.99"]),
        (conf(3), conf(3).replace("token: 1000", "token: 2000"), ["~ totem.token: 1000 -> 2000"]),
    ],
)
def test_a_change_is_told_in_lines(old: str, new: str, lines: list[str]) -> None:
    assert corosync.differences(old, new) == lines


@pytest.mark.parametrize(
    ("old", "new", "keys"),
    [
        (conf(3, 1), conf(3, 2), []),
        (conf(2), conf(3), ["quorum.auto_tie_breaker"]),
        (conf(3), conf(3, profile="cloud"), []),
        (conf(3), conf(3).replace("sha256", "sha512"), []),
        (conf(3), conf(4), []),
        (conf(3), conf(3, name="other"), ["totem.cluster_name"]),
        (conf(3), conf(3).replace("knet\n", "udpu\n"), ["totem.transport"]),
        (conf(3), conf(3, provider="ec2"), ["system.allow_knet_handle_fallback", "system.sched_rr"]),
    ],
)
def test_what_a_running_corosync_keeps_is_named(old: str, new: str, keys: list[str]) -> None:
    assert corosync.needs_restart(old, new) == keys


@pytest.mark.parametrize(
    ("count", "breaks", "expected"),
    [(2, False, False), (2, True, True), (3, False, False), (4, False, True), (4, True, False)],
)
def test_a_corosync_that_breaks_ties_otherwise_is_outdated(count: int, breaks: bool, expected: bool) -> None:
    assert corosync.outdated(conf(count), tie_breaker=breaks) == expected


def test_only_a_member_that_moves_to_another_address_is_refused() -> None:
    assert corosync.refused(conf(3), conf(4)) == []
    assert corosync.refused(conf(3), conf(2)) == []
    assert corosync.refused(conf(3), conf(3).replace(".12", ".99")) == [
        "node 3 (node2) moves from 198.18.0.12 to 198.18.0.99"
    ]


def test_the_file_for_a_new_key_differs_in_nothing_that_is_shown() -> None:
    old = conf(version=9)
    text = corosync.for_new_key(old, 10)
    assert (corosync.config_version(text), corosync.differences(old, text)) == (10, [])
    assert "    miss_count_const: 1\n" in text
    assert corosync.for_new_key(text, 11) == corosync.for_new_key(old, 11)

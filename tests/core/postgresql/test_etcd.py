"""The members of etcd follow the nodes, and it is only created again when its majority cannot return."""

import pytest

from fabfile.core.postgresql import etcd
from fabfile.core.postgresql.etcd import Changes, State


def states(
    members: str, *, healthy: str = "", alone: str = "", stopped: str = "", empty: str = ""
) -> dict[str, State]:
    """Each letter is a node."""
    return {
        **dict.fromkeys(healthy, State(data=True, members=tuple(members), keys={})),
        **dict.fromkeys(alone, State(data=True, members=tuple(members))),
        **dict.fromkeys(stopped, State(data=True)),
        **dict.fromkeys(empty, State()),
    }


@pytest.mark.parametrize(
    ("nodes", "present", "expected"),
    [
        pytest.param("abc", states("abc", healthy="abc"), Changes(), id="complete"),
        pytest.param(
            "abcdef", states("abc", healthy="abc", empty="def"), Changes(join=("d", "e")), id="five at most"
        ),
        pytest.param(
            "abc", states("abc", healthy="ab", empty="c"), Changes(("c",), (), ("c",)), id="replaced"
        ),
        pytest.param(
            "abc", states("abc", healthy="ab", stopped="c"), Changes(("c",), (), ("c",)), id="damaged"
        ),
        pytest.param(
            "bcdef", states("abcde", healthy="bcde", empty="f"), Changes(("a",), (), ("f",)), id="removed"
        ),
        pytest.param("abc", states("ab", healthy="ab", stopped="c"), Changes(join=("c",)), id="interrupted"),
        pytest.param("abcd", states("abc", healthy="ab", empty="d"), Changes(), id="a member is off"),
    ],
)
def test_the_members_follow_the_nodes(nodes: str, present: dict[str, State], expected: Changes) -> None:
    assert etcd.changes(list(nodes), present) == expected


@pytest.mark.parametrize(
    ("present", "silent", "lost"),
    [
        (states("", empty="abc"), "", True),
        (states("abc", alone="a", empty="bc"), "", True),
        (states("abcde", alone="ab", empty="cdef"), "", True),
        (states("abc", alone="a", empty="b"), "c", False),
        (states("abc", alone="abc"), "", False),
        (states("abc", stopped="abc"), "", False),
        (states("abc", healthy="ab", empty="c"), "", False),
    ],
)
def test_it_is_lost_only_with_the_data_of_most_members(
    present: dict[str, State], silent: str, lost: bool
) -> None:
    assert etcd.is_lost(present, list(silent)) == lost


def test_with_a_stopped_member_only_that_node_may_leave() -> None:
    present = states("abc", healthy="ab", stopped="c")
    assert [node for node in "abc" if etcd.survives(present, node)] == ["c"]


def test_a_node_asks_its_own_member_first() -> None:
    assert etcd.endpoints("b", list("abc")) == ["b:12379", "a:12379", "c:12379"]


FULL = dict.fromkeys("abc", State(data=True, members=tuple("abc"), keys={}, refusal="no space"))


@pytest.mark.parametrize(
    ("present", "problems"),
    [
        (states("abc", healthy="abc"), []),
        (states("abc", healthy="ab"), []),
        (states("abc", healthy="ab", empty="c"), ["etcd has no data on c"]),
        (states("abc", healthy="ab", stopped="c"), ["etcd fails on c"]),
        (FULL, ["etcd refuses writes (no space)"]),
    ],
)
def test_each_problem_is_named(present: dict[str, State], problems: list[str]) -> None:
    assert [sentence.partition(",")[0] for sentence in etcd.problems(list("abc"), present)] == problems


def test_a_sixth_node_needs_no_data() -> None:
    assert etcd.problems(list("abcdef"), states("abcde", healthy="abcde", empty="f")) == []


def test_members_that_refuse_writes_keep_their_data_and_none_may_leave() -> None:
    assert etcd.changes(list("abc"), FULL) == Changes()
    assert not etcd.is_lost(FULL, [])
    assert not any(etcd.survives(FULL, node) for node in "abc")

"""When a node ends its single instances, and when it keeps away from the others."""

from pathlib import Path
from xml.etree import ElementTree

import pytest

from fabfile.core.pacemaker import cib, edit
from fabfile.node.guard import units
from fabfile.node.proxy import copies, layout
from fabfile.node.quorum import GRACE, SILENCE, TAKEOVER, gate, returns, rules, singles
from fabfile.node.service.parameters import Service
from tests.builders import nodes, service

SERVED = ("single", "numbered", "gone", "web")
DETECTION = 8
MAJORITY = ["node0", "node2"]


def test_the_minority_has_time_to_notice_before_the_majority_starts() -> None:
    assert max(GRACE, SILENCE) + 3 <= TAKEOVER <= 10


def test_a_lease_ends_soon_without_quorum_and_later_without_an_answer() -> None:
    lease = rules.Lease(100)
    assert not lease.has_ended(100 + DETECTION + SILENCE - 0.1, DETECTION)
    assert lease.has_ended(100 + DETECTION + SILENCE, DETECTION)

    lease.deny(101)
    lease.deny(102)
    assert not lease.has_ended(101 + GRACE - 0.1, DETECTION)
    assert lease.has_ended(101 + GRACE, DETECTION)


def test_a_quorum_that_returns_within_the_grace_still_ends_the_instances_once() -> None:
    lease = rules.Lease(0)
    assert not lease.confirm(1)
    lease.deny(2)
    assert [lease.confirm(3), lease.confirm(4)] == [True, False]
    assert not lease.has_ended(10, DETECTION)


@pytest.mark.parametrize(
    ("before", "after", "has_missed"),
    [
        pytest.param("1 1 1", "1 2 2", True, id="both others have left and joined"),
        pytest.param("1 1 1", "1 1 2", False, id="one of three has"),
        pytest.param("1 1", "1 2", True, id="the only other one has"),
        pytest.param("1 1 1", "1 1", False, id="one has left"),
        pytest.param("1", "1 1", False, id="one has joined"),
        pytest.param("", "1 1 1", False, id="the first look"),
    ],
)
def test_a_split_between_two_looks_is_noticed(before: str, after: str, has_missed: bool) -> None:
    def joins(text: str) -> dict[str, int]:
        return {f"node{index}": int(count) for index, count in enumerate(text.split())}

    assert rules.has_missed_a_majority(joins(before), joins(after)) == has_missed


@pytest.mark.parametrize(
    ("members", "counted", "nodes", "is_outdated"),
    [
        pytest.param(1, 3, 3, True, id="dropped by the others"),
        pytest.param(2, 3, 5, True, id="a bare majority has lost one more"),
        pytest.param(2, 3, 3, False, id="the majority has dropped one"),
        pytest.param(1, 2, 2, False, id="a half awaits the vote of the quorum device"),
        pytest.param(1, 1, 3, False, id="its votes are counted"),
    ],
)
def test_a_minority_does_not_trust_the_quorum_of_an_earlier_ring(
    members: int, counted: int, nodes: int, is_outdated: bool
) -> None:
    assert rules.is_quorum_outdated(members, counted, nodes) == is_outdated


def test_only_the_return_of_a_node_delays_a_start(tmp_path: Path) -> None:
    path = str(tmp_path / "joins")
    assert returns.note({"node0": 1, "node1": 4}, path) == 0
    assert returns.note({"node0": 1}, path) == 0
    assert returns.note({"node0": 1, "node2": 1}, path) == 0
    first = returns.note({"node0": 1, "node1": 5}, path)
    assert 0 < returns.note({"node0": 1, "node1": 5}, path) < first <= GRACE


def isolated(at: float = 0, exclusion: rules.Exclusion | None = None) -> rules.Exclusion:
    exclusion = exclusion or rules.Exclusion()
    for _ in range(3):
        assert not exclusion.is_isolated
        exclusion.review(MAJORITY, ["node2"], at)
    assert exclusion.is_isolated
    return exclusion


def seconds_until_return(exclusion: rules.Exclusion, start: int) -> int:
    for now in range(start, start + 1000):
        exclusion.review(MAJORITY, [], now)
        if not exclusion.is_isolated:
            return now - start
    raise AssertionError("it never returns")


@pytest.mark.parametrize("majority", [MAJORITY, []], ids=["it is joining", "it reaches nobody"])
def test_a_node_without_a_broken_link_never_keeps_away(majority: list[str]) -> None:
    exclusion = rules.Exclusion()
    for now in range(100):
        exclusion.review(majority, [], now)
    assert not exclusion.is_isolated


def test_a_flapping_link_keeps_the_node_away() -> None:
    exclusion = isolated()
    for now in range(600):
        exclusion.review(MAJORITY, [] if now % 15 else ["node2"], now)
        assert exclusion.is_isolated


def test_the_short_failures_of_a_flapping_link_add_up() -> None:
    exclusion = rules.Exclusion()
    for now in range(31):
        assert not exclusion.is_isolated
        exclusion.review(MAJORITY, [] if now % 15 else ["node2"], now)
    assert exclusion.is_isolated


def test_a_node_that_has_returned_too_early_waits_longer() -> None:
    exclusion = isolated()
    assert seconds_until_return(exclusion, 0) == 20
    assert seconds_until_return(isolated(30, exclusion), 30) == 40
    assert seconds_until_return(isolated(5000, exclusion), 5000) == 20


def test_a_node_returns_at_once_if_the_others_have_lost_their_quorum() -> None:
    exclusion = isolated()
    exclusion.review([], [], 1)
    assert not exclusion.is_isolated


def configuration(**options: str) -> ElementTree.Element:
    services = [
        service("single", on=1),
        service("job", schedule="@daily"),
        service("copies", copies="all"),
        service("two", copies=2),
        service("one", copies=1),
        service("bound", on=1, failover=False),
        service("unit", command="systemd:nginx"),
    ]
    root = ElementTree.Element("cib")
    root.append(ElementTree.fromstring(cib.services_xml(services, nodes())))
    foreign = {"id": "foreign", "class": "systemd", "type": "apache2"}
    root[0][0].append(ElementTree.Element("primitive", foreign))
    properties = ElementTree.SubElement(root[0], "crm_config")
    values = {name.replace("_", "-"): value for name, value in options.items()}
    properties.append(edit.pairs("cluster_property_set", "options", values))
    return root


@pytest.mark.parametrize(
    ("options", "ids"),
    [
        ({"stonith_enabled": "false"}, ["single", "job", "one"]),
        ({"stonith_enabled": "false", "maintenance_mode": "true"}, []),
        ({"stonith_enabled": "true"}, []),
        ({}, []),
    ],
)
def test_only_what_another_node_would_start_is_killed(options: dict[str, str], ids: list[str]) -> None:
    assert singles.movable(configuration(**options), "node1") == ids
    assert singles.movable_units(configuration(**options), "node1") == (["nginx"] if ids else [])


@pytest.fixture
def served(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The proxy knows four services, of which only `gone` has no processes."""
    monkeypatch.setenv("HA_RSCTMP", str(tmp_path))
    monkeypatch.setattr(layout, "RUNTIME", str(tmp_path))
    monkeypatch.setattr(layout, "COPIES", str(tmp_path / "copies.map"))
    monkeypatch.setattr(layout, "MASTER_SOCKET", str(tmp_path / "master.sock"))
    running = {Service(instance).unit: [1] for instance in ("single", "numbered:0", "web")}
    monkeypatch.setattr(units, "processes", lambda: running)
    monkeypatch.setattr(units, "kill", running.pop)
    for name in SERVED:
        copies.serve(name, "8000")


@pytest.mark.usefixtures("served")
def test_the_proxy_forgets_the_single_instances_that_are_killed() -> None:
    assert singles.end(["single", "numbered", "gone"], []) == ["single", "numbered"]
    assert list(filter(copies.is_known, SERVED)) == list(filter(copies.is_served, SERVED)) == ["web"]


@pytest.mark.usefixtures("served")
def test_a_new_monitor_leaves_the_proxy_only_the_single_instances_that_run() -> None:
    singles.forget_ended(["single", "numbered", "gone"])
    assert list(filter(copies.is_served, SERVED)) == ["single", "numbered", "web"]


def test_only_the_units_that_can_move_keep_their_gate(tmp_path: Path) -> None:
    def gated() -> list[str]:
        return sorted(path.parent.name for path in tmp_path.glob("*/*.conf"))

    assert gate.place_before(["nginx", "php8.2-fpm.service", "srv.mount"], str(tmp_path))
    assert gated() == ["nginx.service.d", "php8.2-fpm.service.d"]
    assert gate.place_before(["nginx"], str(tmp_path))
    assert gated() == ["nginx.service.d"]
    assert not gate.place_before(["nginx"], str(tmp_path))

"""Which view of Corosync counts, and what it changes in a status."""

from dataclasses import replace

import pytest

from fabfile.core.corosync.status import MemberStatus
from fabfile.effects.feed import Reading
from fabfile.flows.dashboard.membership import corrected, decisive
from tests.flows.test_status import WHOLE, node, service

NOW = 1000.0


def view(*members: int, quorate: bool = True) -> MemberStatus:
    return MemberStatus(active=True, quorate=quorate, members=members)


@pytest.mark.parametrize(
    ("ages", "members"),
    [
        ({view(1, 2, 3): 2.0, view(1, 2): 0.5}, (1, 2)),
        ({view(3, quorate=False): 0.1, view(1, 2): 0.9}, (1, 2)),
        ({view(3, quorate=False): 0.1, view(1, 2, quorate=False): 0.9}, (1, 2)),
        ({view(1, 2, 3): 4.0, view(1, quorate=False): 0.5}, (1,)),
        ({view(1, 2, 3): 4.0, MemberStatus(active=False): 0.5, None: 0.0}, None),
    ],
)
def test_a_recent_view_with_quorum_counts_or_else_the_largest(
    ages: dict[MemberStatus | None, float], members: tuple[int, ...] | None
) -> None:
    best = decisive([Reading(answer, NOW - age) for answer, age in ages.items()], NOW)
    assert (best.members if best else None) == members


def test_a_member_that_corosync_misses_is_lost_with_what_only_it_ran() -> None:
    places = {"web": "node0", "copies": "node0 node1", "job": "node1"}
    services = [replace(service(name, "running"), node=place) for name, place in places.items()]
    status = corrected(replace(WHOLE, services=services), view(2, quorate=False))
    assert [member.member for member in status.nodes] == ["lost", "online"]
    assert [(each.state, each.node) for each in status.services] == [
        ("lost", "node0"),
        ("running", "node1"),
        ("running", "node1"),
    ]
    assert (status.quorate, status.coordinator, status.online) == (False, None, 1)


@pytest.mark.parametrize("state", ["offline", "unclean", "pending"])
def test_what_pacemaker_already_knows_stays(state: str) -> None:
    status = replace(WHOLE, online=1, nodes=[node(0), node(1, state)])
    assert corrected(status, view(1)) == status

"""The checks, the plan and the status of replicated disks."""

import json
from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.services.data import change_problems
from fabfile.core.spec.service import Service
from fabfile.core.volumes import state
from fabfile.flows.phase import steps_of
from fabfile.flows.volumes import disks
from fabfile.node.shared.messages import VolumeState
from tests.core.clusterfile.files import parsed, refusals

from .test_volumes import CURRENT, MEDIA, SPEC, by_node

GIB = 1 << 30
BOUND = {"on": 1, "failover": False}
USER = Service("web", "/bin/true", volumes=("media:/srv/media",))


def file_with(volume: dict[str, Any], **services: dict[str, Any]) -> str:
    usual = {"command": "/bin/true", "volumes": ["rows:/srv/rows"]}
    entries = {name: usual | keys for name, keys in services.items()}
    return json.dumps({"name": "shop", "volumes": {"rows": volume}, "services": entries})


@pytest.mark.parametrize(
    ("volume", "services", "problem"),
    [
        ({"disk": "5"}, {}, "a size from 100M to 999G"),
        ({"disk": "10M"}, {}, "a size from 100M to 999G"),
        ({"backup-pause": 5}, {}, "needs"),
        ({"disk": "1G", "backup-pause": 9999}, {}, "1 to 3600 seconds"),
        ({"disk": "1G"}, {"a": {"copies": "all"}}, "on one node at a time: remove"),
        ({"disk": "1G"}, {"a": {}, "b": {}}, "To share it with a, name that service in with"),
        ({"disk": "1G"}, {"a": BOUND, "b": {"on": 1}}, "To share it with a"),
        (
            {"disk": "1G"},
            {"a": {"with": "c"}, "b": {"with": "c"}, "c": {"copies": "all", "volumes": []}},
            "To share it with a",
        ),
    ],
)
def test_a_disk_that_cannot_work_is_refused(volume: dict[str, Any], services: Any, problem: str) -> None:
    [refusal] = refusals(file_with(volume, **services))
    assert problem in refusal


@pytest.mark.parametrize(
    "services",
    [
        {"a": {}, "b": {"with": "a", "schedule": "0 3 * * *"}},
        {"a": {"with": "c"}, "b": {"with": "c"}, "c": {}},
        {"a": BOUND, "b": BOUND},
    ],
)
def test_services_on_one_node_share_a_disk(services: Any) -> None:
    assert parsed(file_with({"disk": "1024M"}, **services)).spec.volumes[0].disk_bytes == GIB


@pytest.mark.parametrize(
    ("saved", "on_nodes", "wanted", "actions"),
    [
        ("1G", GIB, "1G", []),
        ("", 0, "1G", ["copy its files to a new disk of 1G", "stop it meanwhile"]),
        ("1G", GIB, "2G", ["copy its files to a new disk of 2G", "stop it meanwhile"]),
        ("1G", GIB, "1024M", ["save the options of its disk"]),
        ("", GIB, "1G", ["save the options of its disk"]),
        ("", GIB, "", ["copy its files off their disk", "stop it meanwhile"]),
    ],
)
def test_the_plan_starts_from_what_the_nodes_have(
    saved: str, on_nodes: int, wanted: str, actions: list[str]
) -> None:
    spec = replace(SPEC, volumes=(replace(MEDIA, disk=saved),), services=(USER,))
    states = by_node(replace(CURRENT, volumes={"media": VolumeState(disk=on_nodes)}))
    steps = steps_of(disks.plan(spec, states, [replace(MEDIA, disk=wanted)]))
    assert [step.action for step in steps] == actions


def test_a_volume_of_running_copies_gets_no_disk() -> None:
    with pytest.raises(UsageError, match="before you add the disk"):
        disks.plan(replace(SPEC, services=(replace(USER, copies="all"),)), {}, [replace(MEDIA, disk="1G")])


@pytest.mark.parametrize(
    ("locked", "word", "last"), [((0, 1, 2), "protected", "current"), ((0, 1), "degraded", "healing")]
)
def test_a_replica_counts_only_while_it_gets_the_writes(
    locked: tuple[int, ...], word: str, last: str
) -> None:
    idle = replace(CURRENT, volumes={"media": VolumeState(disk=GIB)})
    holder = replace(CURRENT, volumes={"media": VolumeState(disk=GIB, locked=locked, size=1, free=2)})
    [view] = state.views(SPEC, by_node(idle, holder, idle))
    assert (view.state, view.replicas["node2"], view.node, view.size, view.free) == (
        word,
        last,
        "node1",
        1,
        2,
    )


def test_a_container_keeps_its_data_key_until_a_volume_has_got_the_files() -> None:
    before = Service("db", "", image="mariadb", data="/var/lib/mysql", on=1, failover=False)
    both = replace(before, volumes=("media:/var/lib/mysql",))
    after = replace(both, data="")

    def is_allowed(saved: Service, wanted: Service) -> bool:
        return not change_problems(replace(SPEC, services=(saved,)), [wanted])

    assert (is_allowed(before, after), is_allowed(before, both), is_allowed(both, after)) == (
        False,
        True,
        True,
    )


@pytest.mark.parametrize(("used", "is_full"), [(89, False), (90, True)])
def test_only_the_disk_that_is_nearly_full_is_a_problem(used: int, is_full: bool) -> None:
    rows = VolumeState(disk=GIB, locked=(0, 1, 2), size=used << 20, free=(100 - used) << 20)
    holder = replace(CURRENT, volumes={"rows": rows, "media": VolumeState(size=GIB)})
    problems = [problem.partition(".")[0] for problem in state.full_disks(by_node(holder))]
    assert problems == ["the disk rows has only 10 MiB left"] * is_full


def test_the_status_says_why_the_services_of_a_disk_wait() -> None:
    idle = replace(CURRENT, volumes={"media": VolumeState(disk=GIB)})
    comparing = replace(
        CURRENT, volumes={"media": VolumeState(disk=GIB, is_settling=True, compared=GIB // 4)}
    )
    [problem] = state.settling_disks(by_node(idle, comparing, idle))
    assert (
        "start when node1 has compared the 1024 MiB of its replicas, of which about 25% are done" in problem
    )


def test_an_unavailable_disk_does_not_show_the_room_of_the_nodes() -> None:
    spec = replace(SPEC, volumes=(replace(MEDIA, disk="1G"),))
    [view] = state.views(spec, by_node(replace(CURRENT, works=False, free=11 * GIB)))
    assert (view.state, view.disk, view.free) == ("unavailable", GIB, None)


def test_a_disk_that_works_is_shown_beside_an_unavailable_one() -> None:
    spec = replace(SPEC, volumes=(replace(MEDIA, disk="1G"), replace(MEDIA, name="rows", disk="1G")))
    rows = VolumeState(disk=GIB, locked=(0, 1), size=100, free=200)
    views = state.views(spec, by_node(replace(CURRENT, works=False, still_usable={"rows": rows})))
    assert [(view.state, view.free) for view in views] == [("unavailable", None), ("degraded", 200)]


@pytest.mark.parametrize(("size", "is_slow"), [("16G", False), ("17G", True)])
def test_the_plan_warns_of_a_disk_that_fails_over_slowly(size: str, is_slow: bool) -> None:
    [step] = steps_of(disks.plan(SPEC, {}, [replace(MEDIA, disk=size)]))
    assert ("minutes to fail over" in step.details[-1]) == is_slow

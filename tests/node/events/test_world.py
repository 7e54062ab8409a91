"""The incident of a Sirikata world that has lost its objects."""

from dataclasses import replace

import pytest

from fabfile.node.events.status import Resource

from .scene import NODES, Scene

SERVICES = ("space1", "space2", "oh1")


def count(scene: Scene, *counts: int, seconds: int = 70) -> None:
    """The nodes report the objects of space1, space2 and oh1 for some time."""
    for node, service, objects in zip(NODES, SERVICES, counts, strict=True):
        scene.reports[node] = replace(scene.reports[node], objects={service: objects})
    scene.wait(seconds)


@pytest.fixture
def scene() -> Scene:
    scene = Scene()
    for node, service in zip(NODES, SERVICES, strict=True):
        scene.status.resources[service] = Resource("service", (node,))
    return scene


@pytest.mark.parametrize(
    ("after", "text"),
    [
        ((2, 0, 2), "2 of its 4 objects, and none in space2"),
        ((2, 0, 4), "2 of its 4 objects, and none in space2"),
        ((0, 0, 0), "0 of its 4 objects, and none in oh1, space1, space2"),
        ((7, 1, 0), "0 of its 4 objects, and none in oh1"),
    ],
    ids=["objects end", "objects with scripts stay on their host", "no scene", "only visitors"],
)
def test_objects_that_stay_away_are_one_incident(scene: Scene, after: tuple[int, ...], text: str) -> None:
    count(scene, 2, 2, 4)
    count(scene, *after, seconds=300)
    count(scene, 2, 2, 4, seconds=1)
    assert scene.messages == [
        f"firing: the world has {text}; a restart of oh1 loads them again",
        "resolved: the world has its objects again (4)",
    ]


def test_a_loss_counts_although_the_nodes_report_it_one_after_the_other(scene: Scene) -> None:
    count(scene, 2, 2, 4)
    count(scene, 2, 2, 2, seconds=20)
    count(scene, 2, 0, 2)
    assert list(scene.state.incidents) == ["objects world"]


def test_objects_that_never_reach_a_space_are_an_incident_until_their_host_is_removed(scene: Scene) -> None:
    count(scene, 0, 0, 4)
    del scene.status.resources["oh1"]
    scene.wait(100)
    assert scene.messages == [
        "firing: the world has 0 of its 4 objects, and none in space1, space2; a restart of oh1 loads them"
        " again",
        "resolved: oh1 was removed",
    ]


@pytest.mark.parametrize(
    "history",
    [
        [(0, 0, 0), (0, 0, 0)],
        [(2, 2, 4), (4, 0, 4)],
        [(4, 1, 4), (4, 0, 4)],
        [(2, 2, 4), (1, 2, 3), (3, 0, 3)],
    ],
    ids=["no scene", "objects move", "the last visitor leaves", "an object ends"],
)
def test_what_objects_do_by_themselves_raises_nothing(scene: Scene, history: list[tuple[int, ...]]) -> None:
    for counts in history:
        count(scene, *counts)
    assert scene.messages == []


def test_a_new_world_and_a_restart_raise_nothing(scene: Scene) -> None:
    for _ in range(2):
        count(scene, 0, 0, 4, seconds=40)
        count(scene, 2, 2, 4)
    assert scene.messages == []


def test_a_space_that_does_not_run_neither_raises_nor_resolves_it(scene: Scene) -> None:
    count(scene, 2, 2, 4)
    scene.run("space2", wanted=False)
    count(scene, 0, 0, 0)
    assert scene.messages == []
    scene.run("space2", "node1", wanted=True)
    scene.wait(70)
    scene.run("space2", wanted=False)
    scene.wait(70)
    assert list(scene.state.incidents) == ["objects world"]


def with_scene(scene: Scene, objects: int) -> None:
    """oh1 starts, with that many objects to load."""
    scene.run("oh1")
    scene.wait(1)
    scene.reports["node2"] = replace(scene.reports["node2"], scenes={"oh1": objects})
    scene.run("oh1", "node2")


@pytest.mark.parametrize("counts", [(1, 1, 2), (1, 1, 4)], ids=["they are refused", "they reach no space"])
@pytest.mark.parametrize("was_whole", [False, True])
def test_a_world_that_starts_incomplete_is_an_incident_until_it_is_whole(
    scene: Scene, counts: tuple[int, ...], was_whole: bool
) -> None:
    if was_whole:
        with_scene(scene, 4)
        count(scene, 2, 2, 4)
    with_scene(scene, 4)
    scene.wait(15)  # with the counts of its last run
    count(scene, *counts, seconds=600)
    with_scene(scene, 4)
    count(scene, 2, 2, 4)
    assert [text.partition(";")[0] for text in scene.messages] == [
        "firing: the world has started with 2 of its 4 objects",
        "resolved: the world has its objects again (4)",
    ]


def test_objects_of_a_scene_may_end_once_all_have_been_there(scene: Scene) -> None:
    with_scene(scene, 4)
    count(scene, 1, 0, 4, seconds=40)
    count(scene, 2, 2, 4)
    count(scene, 1, 2, 3, seconds=600)
    assert scene.messages == []

"""Volumes and Redis in a cluster file."""

from dataclasses import replace

import pytest

from fabfile.core.clusterfile.edits import edits
from fabfile.core.services import resize
from fabfile.core.spec.redis import Redis
from fabfile.core.spec.volume import Volume
from tests import builders

from .files import parsed, refusals

WEB = "name: demo\nvolumes: {media: }\nservices:\n  web:\n    source: app\n    command: ./serve\n"


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("volumes: [photos:./media]", "'photos', which is not a volume (known: media)"),
        ("volumes: [media]", "must be VOLUME:PATH or VOLUME:PATH:ro"),
        ("volumes: ['media:./a:z']", "must be VOLUME:PATH or VOLUME:PATH:ro"),
        ("volumes: ['media:../media']", "a folder inside the release"),
        ("volumes: ['media:a/../..']", "a folder inside the release"),
        ("volumes: ['media:.']", "a folder inside the release"),
        ("volumes: ['media:/']", "would hide a system folder"),
        ("volumes: ['media:/var']", "would hide a system folder"),
        ("volumes: ['media://usr/lib/python3']", "would hide a system folder"),
        ("volumes: ['media:/srv/a*b']", "a path of letters"),
        ("volumes: ['media:./a', 'media:./a/b']", "the folders a and a/b overlap"),
        ("volumes: ['media:./a', 'media:a/']", "the folder a is named 2 times"),
        ("volumes: ['./data:/srv/data']", "and write data:/srv/data"),
        ("volumes: ['./conf:/srv/conf:ro']", "Put the files into the service's source"),
        ("scratch: [/etc]", "would hide a system folder"),
        ("redis: queue", "as 'queue: {redis: {}}'"),
        ("env-from: {HOST: redis.host}", "refers to its Redis"),
    ],
)
def test_a_bad_option_of_a_service_is_refused_with_its_line(line: str, problem: str) -> None:
    [refusal] = refusals(f"{WEB}    {line}\n")
    assert refusal.startswith("cluster.yaml:7: web: ")
    assert problem in refusal


@pytest.mark.parametrize(
    ("options", "problem"),
    [
        ("memory: lots", "a whole number of M or G"),
        ("eviction: oldest", "noeviction"),
        ("settings: {maxmemory: 1gb}", "cannot set maxmemory: use"),
        ("settings: {appendonly: 'no'}", "on which the cluster relies"),
        ("settings: {min-replicas-to-write: 0}", "on which the cluster relies"),
        ('settings: {hz: "1\\nport 1"}', "one line"),
    ],
)
def test_a_bad_option_of_a_redis_is_refused_with_its_line(options: str, problem: str) -> None:
    [refusal] = refusals(f"name: demo\nservices:\n  queue:\n    redis: {{{options}}}\n")
    assert refusal.startswith("cluster.yaml:4: queue: ")
    assert problem in refusal


@pytest.mark.parametrize("store", ["volumes: {media: }", "services: {queue: {redis: {}}}"])
def test_two_nodes_are_refused_with_the_reason_and_one_is_not(store: str) -> None:
    [refusal] = refusals(f"name: demo\nsize: 2\n{store}")
    assert "neither has a majority" in refusal
    assert parsed(f"name: demo\nsize: 1\n{store}").spec.holders == (0,)


def test_the_long_syntax_of_compose_is_the_short_one() -> None:
    long = parsed(f"{WEB}    volumes: [{{type: volume, source: media, target: /srv/in, read_only: true}}]")
    assert long.spec.services[0].volumes == ("media:/srv/in:ro",)


def test_a_worker_has_the_folders_and_the_redis_of_the_service_that_it_extends() -> None:
    options = "    volumes: ['media:./media']\n    scratch: [./tmp]\n    redis: queue\n"
    others = "  worker: {extends: web, command: ./work}\n  queue: {redis: {}}\n"
    web, worker = parsed(WEB + options + others).spec.services
    assert (worker.volumes, worker.scratch, worker.redis) == (web.volumes, web.scratch, "queue")


def test_a_redis_keeps_its_ports_when_others_come_and_go() -> None:
    existing = builders.spec(redis=(Redis(id="old"), Redis(id="queue", number=1, created=True)))
    file = parsed("name: demo\nservices: {new: {redis: {}}, queue: {redis: {}}}")
    final = edits(existing, file).final
    assert {redis.id: (redis.number, redis.created) for redis in final.redis} == {
        "new": (2, False),
        "queue": (1, True),
    }


def test_a_spare_node_takes_the_replica_of_one_that_leaves_and_the_others_stay() -> None:
    spec = builders.spec(size=5, volumes=(Volume(name="media"),))
    assert resize.without(spec, 0).holders == (3, 1, 2)
    assert resize.without(resize.without(spec, 0), 4).holders == (3, 1, 2)
    [problem] = resize.removal_problems(replace(spec, size=3), 0)
    assert "cannot run on 2 nodes" in problem.text

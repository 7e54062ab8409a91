"""Volumes and Redis in a cluster file."""

import time
from dataclasses import replace

import pytest

from fabfile.core.clusterfile.edits import edits
from fabfile.core.services import resize
from fabfile.core.spec import mounts
from fabfile.core.spec.redis import Redis
from fabfile.core.spec.volume import Volume
from fabfile.flows.volumes.edits import plan_removals
from tests import builders

from .files import parsed, refusals

WEB = "name: demo\nvolumes: {media: }\nservices:\n  web:\n    source: app\n    command: ./serve\n"


@pytest.mark.parametrize(
    ("line", "problem"),
    [
        ("volumes: [photos:./media]", "'photos', which is not a volume (known: media)"),
        ("volumes: ['media:./a:ro:rw']", "must be VOLUME:PATH or VOLUME:PATH:ro"),
        ("volumes: [media]", "must be VOLUME:PATH or VOLUME:PATH:ro"),
        ("volumes: ['media:./a:nocopy']", "must be VOLUME:PATH or VOLUME:PATH:ro"),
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
        ("volumes: ['./conf:/srv/conf:ro']", "Name each file in 'configs'"),
        ("scratch: [/etc]", "would hide a system folder"),
        ("scratch: [./a/b, ./a-b, ./a]", "the folders a and a/b overlap"),
        ("scratch: ['./a:rw']", "must be PATH or PATH:MODE"),
        ("scratch: ['./a:755', ./a]", "the folder a is named 2 times"),
        ("scratch-size: 1G", "scratch-size needs scratch"),
        ("redis: true", "must be the id of a Redis, got 'true'. Add 'queue: {redis: {}}'"),
        ("database: true", "must be the id of a database, got 'true'"),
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


@pytest.mark.parametrize(
    ("modes", "is_read_only"),
    [("direct", False), ("rw:direct", False), ("ro:direct", True), ("direct:ro", True)],
)
def test_a_direct_mount_keeps_its_other_mode(modes: str, is_read_only: bool) -> None:
    [text] = parsed(f"{WEB}    volumes: ['media:/srv/in:{modes}']").spec.services[0].volumes
    assert mounts.parse(text) == mounts.Mount("media", "/srv/in", is_read_only)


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


@pytest.mark.parametrize(("key", "prefix"), [("volumes", "media:"), ("scratch", "")])
def test_too_many_mounts_are_refused_at_once(key: str, prefix: str) -> None:
    items = [f"      - {prefix}/srv/{number}\n" for number in range(10_000)]
    started = time.process_time()
    [refusal] = refusals(f"{WEB}    {key}:\n{''.join(items)}")
    assert time.process_time() - started < 2
    assert "it has 10,000 volumes and scratch folders, but the limit is 1,000" in refusal
    assert parsed(f"{WEB}    {key}:\n{''.join(items[:200])}")


@pytest.mark.parametrize(("volumes", "is_renamed"), [("{photos: }", True), ("{}", False)])
def test_the_plan_for_a_renamed_volume_says_how_to_keep_its_files(volumes: str, is_renamed: bool) -> None:
    existing = builders.spec(volumes=(Volume(name="media", created=True),))
    edited = edits(existing, parsed(f"name: demo\nvolumes: {volumes}"))
    [removal] = plan_removals(edited.grown, {}, edited.final.volumes)
    assert ("fab service.run demo ID 'cp -a" in removal.steps[0].details[-1]) == is_renamed

"""What a node's monitor reports of volumes and Redis."""

from dataclasses import replace
from datetime import UTC, datetime
from typing import Any

import pytest

from fabfile.node.backups import nights
from fabfile.node.redis import health as redis
from fabfile.node.shared.backups import Repository
from fabfile.node.shared.messages import VolumeState
from fabfile.node.shared.volumes.settings import Settings
from fabfile.node.volumes import health as volumes

NOW = 1_800_000_000
HOLDERS = {"a": "node0", "b": "node1", "c": "node2"}
REPOSITORY = Repository(place="/srv/backups", cluster="demo", variables={})
SETTINGS = Settings(
    node="node0", holders=list(HOLDERS.values()), reserve=10, compares=True, volumes={"media": REPOSITORY}
)
WHOLE = volumes.State(is_formatted=True, works=True, connected=[0, 1, 2], disk=100, free=50)
PRIMARY = redis.State(
    elected="a", role="primary", behind={"b": 0, "c": 0}, sentinels=list(HOLDERS), limit=100
)


@pytest.mark.parametrize(
    ("fields", "kinds"),
    [
        ({}, []),
        ({"works": False, "connected": []}, ["mount"]),
        ({"connected": [0, 1]}, ["replica"]),
        ({"is_outdated": True}, ["replica"]),
        ({"pending": 9, "stalled": 60}, []),
        ({"pending": 9, "stalled": 600}, ["healing"]),
        ({"stalled": 600, "split": ["volumes/media/files/a"]}, ["split-brain"]),
        ({"disputed": ["volumes/media/files/a"]}, ["split-brain"]),
        ({"comparison_error": "No space left on device"}, ["healing"]),
        ({"has_weak_locks": True}, ["volume-lock"]),
        ({"volumes": {"media": VolumeState(databases=("notes.db",))}}, ["sqlite"]),
        ({"free": 9}, ["volume-space"]),
        ({"volumes": {"media": VolumeState(backed_up=NOW - 25 * 3600)}}, []),
        ({"volumes": {"media": VolumeState(backed_up=NOW - 40 * 3600)}}, ["volume-backup"]),
        ({"volumes": {"media": VolumeState(backup_error="no room")}}, ["volume-backup"]),
    ],
)
def test_each_fault_of_volumes_is_one_danger(fields: dict[str, Any], kinds: list[str]) -> None:
    assert [danger.kind for danger in volumes.dangers(SETTINGS, replace(WHOLE, **fields), NOW)] == kinds


@pytest.mark.parametrize(
    ("fields", "kinds"),
    [
        ({}, []),
        ({"role": "syncing", "elected": ""}, ["redis"]),
        ({"role": "syncing", "is_down": True}, ["redis"]),
        ({"behind": {"b": 0}}, ["replica"]),
        ({"sentinels": ["a", "b"]}, ["replica"]),
        ({"memory": 95}, ["memory"]),
        ({"memory": 95, "evicts": True}, []),
        ({"damaged": True}, ["persistence"]),
        ({"unsaved": True}, ["persistence"]),
        ({"promoted": 5}, ["redis-failover"]),
        ({"promoted": redis.RECENT}, []),
    ],
)
def test_each_fault_of_a_redis_is_one_danger(fields: dict[str, Any], kinds: list[str]) -> None:
    found = redis.dangers("shop", "queue", "node0", HOLDERS, replace(PRIMARY, **fields))
    assert [danger.kind for danger in found] == kinds


def test_a_redis_that_waits_for_its_primary_names_the_command_and_its_price() -> None:
    state = replace(PRIMARY, role="syncing", elected="b", is_down=True)
    [danger] = redis.dangers("shop", "queue", "node0", HOLDERS, state)
    assert danger.text.endswith("give up the writes that only it may have: fab cluster.nodes.replace shop 1")


def test_a_backup_is_due_once_each_night() -> None:
    last = datetime(2027, 1, 15, 2, 3, tzinfo=UTC).timestamp()
    assert not nights.is_due(last, datetime(2027, 1, 16, 1, 59, tzinfo=UTC))
    assert nights.is_due(last, datetime(2027, 1, 16, 2, 1, tzinfo=UTC))

"""The files of logs: what gets into them, what gives way, and how their copies follow."""

import json
import shutil
from pathlib import Path

import pytest

from fabfile.node.logs import copies
from fabfile.node.logs.journal import entry_of
from fabfile.node.logs.store import OwnStore, Segment, Store, surplus

WEB = "sirikata-service-web.service"
MIB = 1 << 20


@pytest.mark.parametrize(
    ("fields", "log"),
    [
        ({"_SYSTEMD_UNIT": WEB}, WEB),
        ({"_SYSTEMD_UNIT": "sirikata-service-web:1.service"}, "sirikata-service-web:1.service"),
        ({"_SYSTEMD_UNIT": "sirikata-patroni@db.service"}, "sirikata-patroni@db.service"),
        ({"_SYSTEMD_UNIT": "sirikata-redis-server@queue.service"}, "sirikata-redis-server@queue.service"),
        ({"_SYSTEMD_UNIT": "init.scope", "_PID": "1", "UNIT": WEB}, WEB),
        ({"_SYSTEMD_UNIT": "systemd-journald.service", "_UID": "0", "OBJECT_SYSTEMD_UNIT": WEB}, WEB),
        (
            {"_SYSTEMD_UNIT": "sirikata-proxy.service", "SYSLOG_IDENTIFIER": "sirikata-access-web"},
            "sirikata-access-web",
        ),
        ({"_SYSTEMD_UNIT": "sirikata-proxy.service", "SYSLOG_IDENTIFIER": "sirikata-access-../x"}, None),
        ({"_SYSTEMD_UNIT": "ssh.service"}, None),
        # No service writes into the log of another one.
        ({"_SYSTEMD_UNIT": WEB, "SYSLOG_IDENTIFIER": "sirikata-access-shop"}, WEB),
        ({"_SYSTEMD_UNIT": WEB, "_UID": "900", "UNIT": "sirikata-service-shop.service"}, WEB),
    ],
)
def test_each_entry_belongs_to_the_log_of_its_unit(fields: dict[str, str], log: str | None) -> None:
    entry = entry_of({"__REALTIME_TIMESTAMP": "1", "MESSAGE": "hello", **fields})
    assert (entry and entry.log) == log


def test_a_flood_pushes_out_only_its_own_lines() -> None:
    quiet = [Segment(f"node0/quiet/{number}", MIB, 0) for number in range(3)]
    flood = [Segment(f"node0/flood/{number}", MIB, 100) for number in range(100, 200)]
    assert surplus([*quiet, *flood], 10 * MIB, now=100) == [segment.path for segment in flood[:93]]


def test_the_file_that_is_being_written_goes_only_by_its_age() -> None:
    found = [Segment("node0/web/1", MIB, 0), Segment("node0/db/1", MIB, 86400 * 50)]
    assert surplus(found, 0, now=86400 * 60) == []
    assert surplus(found, 0, now=86400 * 91) == ["node0/web/1"]


def contents(store: Store) -> dict[str, bytes]:
    folder = Path(store.folder)
    return {str(path.relative_to(folder)): path.read_bytes() for path in folder.glob("*/*")}


def exchange(own: OwnStore, holder: Store, copied: dict[str, int]) -> bool:
    """One request; returns whether there was anything to send."""
    pieces = copies.lacking(own, copied)
    copied |= json.loads(copies.receive(holder, json.dumps(pieces).encode()))
    return bool(pieces)


@pytest.fixture
def own(tmp_path: Path) -> OwnStore:
    return OwnStore("node0", f"{tmp_path}/own")


@pytest.fixture
def holder(tmp_path: Path) -> Store:
    return Store("node0", f"{tmp_path}/holder")


def test_a_holder_that_has_lost_files_gets_each_line_once(own: OwnStore, holder: Store) -> None:
    copied: dict[str, int] = {}
    for number in range(30):
        own.append("web", f"{number} Grüße\n" * 10_000)
        exchange(own, holder, copied)

    # A power cut, and then a new connection.
    first, *_, last = sorted(Path(holder.folder).glob("web/*"))
    first.unlink()
    last.write_bytes(last.read_bytes()[:7])
    copied = {}
    while exchange(own, holder, copied):
        pass
    assert contents(holder) == contents(own)
    assert len(contents(own)) > 2


def test_a_new_line_overtakes_the_backlog_of_a_flood(own: OwnStore, holder: Store) -> None:
    for _ in range(20):
        own.append("flood", "x" * MIB)
    own.append("web", "the last words\n")
    copied: dict[str, int] = {}
    exchange(own, holder, copied)
    exchange(own, holder, copied)
    assert b"the last words\n" in contents(holder).values()


def test_a_restarted_keeper_continues_no_file(own: OwnStore, tmp_path: Path) -> None:
    own.append("web", "torn")
    again = OwnStore("node0", f"{tmp_path}/own")
    again.append("web", "whole\n")
    assert sorted(contents(again).values()) == [b"torn", b"whole\n"]


def test_a_pruned_file_is_not_sent(own: OwnStore, holder: Store) -> None:
    own.append("web", "gone\n")
    copied: dict[str, int] = {}
    exchange(own, holder, copied)
    shutil.rmtree(own.folder)
    assert not exchange(own, holder, copied)
    assert own.sizes == {}


@pytest.mark.parametrize("name", ["../node1/web/1", "web/../1", "/etc/1", "web/cursor", "./1"])
def test_a_node_writes_only_into_its_own_folder(holder: Store, name: str) -> None:
    with pytest.raises(ValueError, match="not the name of a segment"):
        copies.receive(holder, json.dumps([[name, 0, "text"]]).encode())


@pytest.mark.parametrize(
    ("node", "size", "holders"),
    [("node0", 1, []), ("node1", 2, ["node0"]), ("node3", 5, ["node4", "node0"]), ("node9", 3, [])],
)
def test_the_next_two_nodes_hold_the_copies(node: str, size: int, holders: list[str]) -> None:
    assert copies.holders(node, [f"node{index}" for index in range(size)]) == holders

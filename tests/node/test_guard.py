"""Which application is killed when a node's disk or memory ends, and which is left alone."""

import os
import time
from pathlib import Path

import pytest

from sirikata_node.events.probes import kill_dangers
from sirikata_node.guard import disk, kills, memory
from sirikata_node.guard.kills import Kill

MIB = 1 << 20
WEB = "sirikata-service-web.service"
RESERVE = 400 * MIB


@pytest.mark.parametrize(
    ("free", "written", "is_killed"),
    [
        pytest.param([700, 450, 390], [0, 250, 310], True, id="it fills the reserve"),
        pytest.param([410, 400, 390, 380, 370], [0, 10, 20, 30, 40], True, id="it does so slowly"),
        pytest.param([5000, 700, 410], [0, 4300, 4590], False, id="it leaves the reserve"),
        pytest.param([700, 300, 100], [900, 901, 902], False, id="the database grows"),
        pytest.param([300, 300, 299], [0, 500, 1000], False, id="it overwrites its files"),
        pytest.param([300, 250], [0, 1000], False, id="it writes to another disk"),
        pytest.param([100, 300], [0, 0], False, id="files are deleted"),
        pytest.param([100], [300], False, id="the disk was full before"),
    ],
)
def test_only_an_application_that_takes_the_reserve_is_killed(
    free: list[int], written: list[int], is_killed: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    watch = disk.Watch()
    culprits = []
    for left, amount in zip(free, written, strict=True):
        monkeypatch.setattr(disk, "written", {WEB: amount * MIB, "idle": 0}.copy)
        culprits += watch.culprits(disk.Space(left * MIB, RESERVE))
    assert culprits == ([WEB] if is_killed else [])


@pytest.mark.parametrize(
    ("available", "swap", "is_short"), [(199, 0, True), (201, 0, False), (50, 500, False)]
)
def test_memory_is_short_below_a_tenth(available: int, swap: int, is_short: bool) -> None:
    meminfo = f"MemTotal:  2000 kB\nMemAvailable:  {available} kB\nSwapFree:  {swap} kB\n"
    assert memory.is_short(meminfo) == is_short


@pytest.mark.parametrize(("stalled", "moments"), [(0.0, []), (0.1, []), (0.5, [1.0, 2.5])])
def test_a_node_thrashes_when_it_waits_for_memory_and_a_victim_gets_time_to_end(
    stalled: float, moments: list[float]
) -> None:
    watch = memory.Watch()
    times = [number / 2 for number in range(7)]
    assert [now for now in times if watch.is_thrashing(now, 100 + now * stalled)] == moments


def test_a_unit_that_has_filled_the_disk_is_refused_until_there_is_room(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(kills, "FOLDER", str(tmp_path))
    monkeypatch.setattr(disk, "space", lambda: disk.Space(MIB, RESERVE))
    started = time.time()
    kills.record(Kill(WEB, kills.DISK))
    assert kills.reason(WEB, started) == "it was killed because it filled the disk"

    [record] = tmp_path.iterdir()
    os.utime(record, (0, 0))
    kills.expire(disk.space())
    assert kills.reason(WEB, started) == ""
    assert "when 400 MiB are free" in kills.refusal(WEB)
    assert kills.refusal("sirikata-service-other.service") == ""

    monkeypatch.setattr(disk, "space", lambda: disk.Space(RESERVE, RESERVE))
    assert kills.refusal(WEB) == ""
    kills.expire(disk.space())
    assert not record.exists()


def test_an_alert_names_the_victims_and_the_cause() -> None:
    recent = [Kill(WEB, kills.MEMORY), Kill("puppetserver.service", kills.MEMORY)]
    recent.append(Kill("sirikata-build-web.service", kills.DISK))
    assert [danger.text for danger in kill_dangers("node0", recent)] == [
        "node0 has killed puppetserver.service, web for lack of memory",
        "node0 has killed the build of web for filling its disk",
    ]

"""Which application is killed when a node's disk or memory ends, and which is left alone."""

import os
import subprocess
import tempfile
import time
from pathlib import Path

import pytest

from fabfile.node.events.probing.probes import kill_dangers, stall_danger
from fabfile.node.guard import disk, kills, memory, open_files
from fabfile.node.guard.kills import Kill

MIB = 1 << 20
WEB = "sirikata-service-web.service"
IDLE = "sirikata-service-idle.service"
RESERVE = 400 * MIB


def disk_culprits(
    free: list[int], writers: list[dict[str, disk.Writer]], monkeypatch: pytest.MonkeyPatch
) -> list[str]:
    watch = disk.Watch()
    culprits = []
    for left, by_unit in zip(free, writers, strict=True):
        monkeypatch.setattr(disk, "writers", by_unit.copy)
        culprits += watch.culprits(disk.Space(left * MIB, RESERVE))
    return culprits


@pytest.mark.parametrize(
    ("free", "written", "sizes", "is_killed"),
    [
        pytest.param([700, 450, 390], [0, 250, 310], [0, 250, 310], True, id="it fills the reserve"),
        pytest.param([480, 440, 410, 380], [0, 40, 70, 100], [0, 40, 70, 100], True, id="it does so slowly"),
        pytest.param([5000, 700, 410], [0, 4300, 4590], [0, 4300, 4590], False, id="it leaves the reserve"),
        pytest.param([700, 300, 100], [900, 901, 902], [900, 901, 902], False, id="the database grows"),
        pytest.param([300, 300, 299], [0, 500, 1000], [4, 4, 4], False, id="it overwrites its files"),
        pytest.param([420, 380, 340], [0, 40, 80], [4, 4, 4], False, id="another fills the disk meanwhile"),
        pytest.param([420, 380, 340], [0, 40, 80], [0, 40, 0], False, id="it empties and writes a file"),
        pytest.param([700, 500, 380], [0, 200, 320], [0, 200, 200], False, id="its file has stopped growing"),
        pytest.param([700, 500, 380], [0, 1, 2], [0, 200, 320], False, id="another writes to its log"),
        pytest.param([300, 250], [0, 1000], [0, 0], False, id="it writes to another disk"),
        pytest.param([100, 300], [0, 0], [0, 0], False, id="files are deleted"),
        pytest.param([100], [300], [300], False, id="the disk was full before"),
    ],
)
def test_only_an_application_that_takes_the_reserve_is_killed(
    free: list[int], written: list[int], sizes: list[int], is_killed: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    writers = [
        {WEB: disk.Writer(amount * MIB, {(1, 1): size * MIB}), IDLE: disk.Writer(0, {})}
        for amount, size in zip(written, sizes, strict=True)
    ]
    assert disk_culprits(free, writers, monkeypatch) == ([WEB] if is_killed else [])


def test_a_large_file_that_a_service_opens_has_not_grown(monkeypatch: pytest.MonkeyPatch) -> None:
    writers = [{WEB: disk.Writer(0, {})}, {WEB: disk.Writer(40 * MIB, {(1, 1): 900 * MIB})}]
    assert disk_culprits([420, 380], writers, monkeypatch) == []


@pytest.mark.parametrize(("written", "is_killed"), [(40, True), (4, False), (400, False)])
def test_a_build_is_judged_by_what_it_writes(
    written: int, is_killed: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    build = "sirikata-build-web.service"
    writers = [{build: disk.Writer(0, {})}, {build: disk.Writer(written * MIB, {})}]
    assert disk_culprits([420, 380], writers, monkeypatch) == ([build] if is_killed else [])


def test_only_the_files_that_a_process_writes_on_that_disk_count() -> None:
    with (
        tempfile.TemporaryFile(dir="/var/tmp") as written,
        tempfile.NamedTemporaryFile(dir="/var/tmp") as read,
        tempfile.TemporaryFile(dir="/dev/shm") as elsewhere,
        open(read.name, "rb") as reader,
        subprocess.Popen(
            ["cat"], stdin=subprocess.PIPE, stdout=written, stderr=elsewhere, pass_fds=[reader.fileno()]
        ) as process,
    ):
        written.write(os.urandom(MIB))
        written.flush()
        status = os.fstat(written.fileno())
        sizes = open_files.sizes([str(process.pid), "0"], "/var/tmp")
    assert sizes == {(status.st_dev, status.st_ino): status.st_blocks * 512}


@pytest.mark.parametrize(
    ("available", "swap", "is_short"), [(199, 0, True), (201, 0, False), (50, 500, False)]
)
def test_memory_is_short_below_a_tenth(available: int, swap: int, is_short: bool) -> None:
    meminfo = f"MemTotal:  2000 kB\nMemAvailable:  {available} kB\nSwapFree:  {swap} kB\n"
    assert memory.supply(meminfo).is_short == is_short


@pytest.mark.parametrize(
    ("available", "web", "stalled", "moments"),
    [
        pytest.param([300, 150, 90, 80], [0, 150, 210, 220], 0.5, [2], id="it leaks, and gets time to end"),
        pytest.param([1000, 60, 50], [0, 940, 950], 0.5, [2], id="it takes everything at once"),
        pytest.param([300, 150, 90, 80], [0, 150, 210, 220], 0.1, [], id="the node works well"),
        pytest.param([300, 170, 160, 150], [0, 130, 140, 150], 1, [], id="it leaves half of the reserve"),
        pytest.param([1000, 80, 80, 80], [0, 920, 920, 920], 1, [], id="it is idle, and another waits"),
        pytest.param([300, 150, 90, 40], [50, 51, 52, 53], 1, [], id="the database grows"),
        pytest.param([1000, 90, 50], [0, 500, 510], 1, [], id="it has only taken spare memory"),
        pytest.param([90, 80, 70], [900, 910, 920], 1, [], id="memory was short before"),
    ],
)
def test_only_an_application_that_takes_the_reserve_of_memory_is_killed(
    available: list[int], web: list[int], stalled: float, moments: list[int]
) -> None:
    watch = memory.Watch()
    culprits = []
    for second, (left, size) in enumerate(zip(available, web, strict=True)):
        supply = memory.Supply(left * MIB, 200 * MIB)
        sample = memory.Sample(second, supply, second * stalled, {WEB: size * MIB, IDLE: 1000 * MIB})
        culprits += [(second, unit) for unit in watch.culprits(sample)]
    assert culprits == [(second, WEB) for second in moments]


def test_an_alert_about_a_stalled_node_names_its_largest_application() -> None:
    assert stall_danger("node0", {}).text == "node0 is short of memory, and its programs wait for it"
    text = stall_danger("node0", {IDLE: MIB, WEB: 900 * MIB}).text
    assert text.endswith(". Its largest application is web, with 900 MiB")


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

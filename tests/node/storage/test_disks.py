"""When the holder of a replicated disk asks for a new lock."""

from pathlib import Path

import pytest

from fabfile.node.shared.volumes import layout
from fabfile.node.volumes import disk
from fabfile.node.volumes.disks.renewal import Schedule

TWO = [0, 1]
ALL = [0, 1, 2]


@pytest.mark.parametrize(
    ("refused", "looks", "due"),
    [
        (False, {0: TWO, 900: TWO}, []),
        (False, {0: TWO, 5: ALL, 14: ALL, 15: ALL}, [15]),
        (False, {0: ALL, 8: TWO, 10: ALL, 69: ALL, 70: ALL}, [70]),
        (False, {0: ALL, 8: TWO, 30: ALL, 39: ALL, 40: ALL}, [40]),
        (False, {0: [0, 2], 900: [0, 2]}, []),
        (True, {0: ALL, 599: ALL, 600: ALL}, [600]),
    ],
)
def test_services_move_only_for_a_replica_that_has_returned_to_stay(
    refused: bool, looks: dict[int, list[int]], due: list[int]
) -> None:
    schedule = Schedule(0, 3, refused=refused)
    assert [now for now, reached in looks.items() if schedule.is_due(now, TWO, reached)] == due


def test_no_file_of_a_service_counts_as_an_image() -> None:
    paths = ["volumes/a/disk", "volumes/a/incoming/disk", "volumes/a/files/disk", "volumes/disk"]
    assert list(map(layout.is_image, paths)) == [True, True, False, False]


def test_a_flapping_link_moves_the_services_once_it_has_calmed_down() -> None:
    schedule = Schedule(0, 3, refused=False)
    assert not schedule.is_due(0, ALL, ALL)
    drops = {start + second for start in (1, 40, 90) for second in range(8)}
    due = [now for now in range(1, 200) if schedule.is_due(now, TWO, TWO if now in drops else ALL)]
    assert due[0] == 158


@pytest.mark.parametrize(("room", "is_allocated"), [(1 << 19, False), (1 << 20, True)])
def test_a_sparse_image_gets_its_blocks_if_they_fit(tmp_path: Path, room: int, is_allocated: bool) -> None:
    image = tmp_path / "disk"
    with image.open("wb") as file:
        file.write(b"rows")
        file.truncate(1 << 20)
    disk.allocate(str(image), most=room)
    assert (image.stat().st_blocks * 512 >= 1 << 20) == is_allocated
    assert image.read_bytes() == b"rows".ljust(1 << 20, b"\0")

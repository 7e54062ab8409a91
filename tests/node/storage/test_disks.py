"""When the holder of a replicated disk asks for a new lock."""

import pytest

from sirikata_node.volumes import layout
from sirikata_node.volumes.disks.renewal import Schedule

TWO = [0, 1]
ALL = [0, 1, 2]


@pytest.mark.parametrize(
    ("refused", "looks", "due"),
    [
        (False, {0: TWO, 900: TWO}, []),
        (False, {0: TWO, 5: ALL, 14: ALL, 15: ALL}, [15]),
        (False, {0: ALL, 8: TWO, 10: ALL, 18: ALL, 20: ALL}, [20]),
        (False, {0: [0, 2], 900: [0, 2]}, []),
        (True, {0: ALL, 599: ALL, 600: ALL}, [600]),
    ],
)
def test_services_move_only_for_a_replica_that_has_returned_to_stay(
    refused: bool, looks: dict[int, list[int]], due: list[int]
) -> None:
    schedule = Schedule(0, refused=refused)
    assert [now for now, reached in looks.items() if schedule.is_due(now, TWO, reached)] == due


def test_no_file_of_a_service_counts_as_an_image() -> None:
    paths = ["volumes/a/disk", "volumes/a/incoming/disk", "volumes/a/files/disk", "volumes/disk"]
    assert list(map(layout.is_image, paths)) == [True, True, False, False]

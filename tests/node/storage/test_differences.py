"""Which replicas are right about a path."""

import pytest

from fabfile.node.shared.volumes import layout
from fabfile.node.volumes import compare
from fabfile.node.volumes.differences import Difference, unfinished_renames
from fabfile.node.volumes.views import Entry

FILE = Entry(identity=1, mode=0o100644, uid=0, gid=0, size=5)
OTHER = FILE._replace(identity=2)
FOLDER = Entry(identity=3, mode=0o40755, uid=0, gid=0, size=0)


@pytest.mark.parametrize(
    ("entries", "checksums", "aspect", "majority"),
    [
        ([None, FILE, FILE], "-aa", "identity", [1, 2]),
        ([None, FILE, None], "-a-", "identity", [0, 2]),
        ([FILE, OTHER, FILE], "aaa", "identity", [0, 2]),
        ([FILE, OTHER, None], "aa-", "identity", []),
        ([None, FILE, FILE], "-ab", "identity", []),
        ([None, FILE], "-a", "identity", []),
        ([FILE._replace(size=99), FILE, FILE._replace(uid=1)], "baa", "content", [1, 2]),
        ([FILE, FILE, FILE], "abc", "content", []),
        ([FILE, FILE, FILE._replace(mode=0o100600)], "aaa", "permissions", [0, 1]),
    ],
)
def test_two_replicas_that_agree_are_right(
    entries: list[Entry | None], checksums: str, aspect: str, majority: list[int]
) -> None:
    by_replica = {replica: checksum for replica, checksum in enumerate(checksums) if checksum != "-"}
    difference = Difference("volumes/media/files/a", dict(enumerate(entries)), by_replica)
    assert (difference.aspect, difference.majority()) == (aspect, majority)
    assert difference.winners(incomplete=[]) == majority


@pytest.mark.parametrize(
    ("entries", "checksums", "incomplete", "winners"),
    [
        ([FILE, None, None], "a--", [1, 2], [0]),
        ([FILE, FILE, FILE], "abb", [1, 2], [0]),
        ([FILE, OTHER, OTHER], "abb", [1, 2], [0]),
        ([FILE, FILE, None], "aa-", [1, 2], [0, 1]),
        ([None, FILE, FILE], "-aa", [1, 2], [1, 2]),
        ([None, FILE, None], "-a-", [1, 2], [0, 2]),
        ([FILE, None, None], "a--", [2], [0]),
        ([None, None, FILE], "--a", [2], [0, 1]),
        ([FILE, FILE, FILE], "abb", [2], []),
        ([FILE, None, None], "a--", [0, 1, 2], [1, 2]),
        ([FILE, OTHER], "ab", [1], []),
    ],
)
def test_an_incomplete_replica_never_helps_to_take_a_file_from_a_complete_one(
    entries: list[Entry | None], checksums: str, incomplete: list[int], winners: list[int]
) -> None:
    by_replica = {replica: checksum for replica, checksum in enumerate(checksums) if checksum != "-"}
    difference = Difference("volumes/media/files/a", dict(enumerate(entries)), by_replica)
    assert difference.winners(incomplete) == winners


@pytest.mark.parametrize(
    ("names", "incomplete", "renames"),
    [
        ("abb", [], [(0, "a", "b")]),
        ("abb", [1, 2], [(1, "b", "a"), (2, "b", "a")]),
        ("aba", [2], [(1, "b", "a")]),
        ("aa-", [], []),
    ],
)
def test_a_folder_gets_the_name_that_most_complete_replicas_have(
    names: str, incomplete: list[int], renames: list[tuple[int, str, str]]
) -> None:
    differences = [
        Difference(path, {replica: FOLDER if name == path else None for replica, name in enumerate(names)})
        for path in sorted(set(names) - {"-"})
    ]
    assert sorted(unfinished_renames(differences, incomplete)) == renames


def test_the_contents_of_large_volumes_are_compared_within_thirty_nights() -> None:
    assert [compare.nights(gibibytes << 30) for gibibytes in (0, 2, 3, 1000)] == [1, 1, 2, 30]


def test_a_name_that_a_service_has_chosen_is_printable() -> None:
    assert layout.names(["volumes/files/files/a\n\udcff"]) == ["files:/a\\n\\udcff"]

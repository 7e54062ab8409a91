"""Which replicas are right about a path."""

import pytest

from sirikata_node.volumes import compare, layout
from sirikata_node.volumes.differences import Difference
from sirikata_node.volumes.views import Entry

FILE = Entry(identity=1, mode=0o100644, uid=0, gid=0, size=5)
OTHER = FILE._replace(identity=2)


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


def test_the_contents_of_large_volumes_are_compared_within_thirty_nights() -> None:
    assert [compare.nights(gibibytes << 30) for gibibytes in (0, 2, 3, 1000)] == [1, 1, 2, 30]


def test_a_name_that_a_service_has_chosen_is_printable() -> None:
    assert layout.names(["volumes/files/files/a\n\udcff"]) == ["files:/a\\n\\udcff"]

"""What follows from the locks that each replica knows, and which files count as SQLite databases."""

import sqlite3
from contextlib import closing
from pathlib import Path

import pytest

from fabfile.node.volumes import locks, sqlite

LOCK = (
    "------ = ------\ngranted-posix-lock[0] = owner = 6bbe0b3be2938bbc, cmd = F_SETLKW fl_type = F_WRLCK,"
    " fl_start = 0, fl_end = 9223372036854775807\n------ = ------\n"
)
DUMPS = {
    "keeps": f"fd.0.remote_fd = 3\nfd.1.remote_fd = 0\n{LOCK}connected = 1\n",
    "gone": f"fd.0.remote_fd = -1\nfd.1.remote_fd = -1\n{LOCK}connected = 0\n",
    "returned": f"fd.0.remote_fd = 0\nfd.1.remote_fd = -1\n{LOCK}connected = 1\n",
    "late": "fd.0.remote_fd = 0\nconnected = 1\n",
    "unused": "fd.0.remote_fd = -1\nconnected = 0\n",
}


@pytest.mark.parametrize(
    ("words", "is_weak", "is_lost"),
    [
        ("keeps keeps keeps", False, False),
        ("keeps keeps gone", False, False),
        ("keeps keeps returned", True, False),
        ("keeps keeps late", True, False),
        ("keeps gone gone", False, True),
        ("keeps gone late", True, True),
        ("returned returned returned", False, True),
        ("late late returned", False, False),
        ("unused unused unused", False, False),
        ("keeps", False, False),
        ("gone", False, True),
    ],
)
def test_a_lock_is_lost_with_its_majority(words: str, is_weak: bool, is_lost: bool) -> None:
    replicas = [
        locks.parse(f"[xlator.protocol.client.replica-0.priv]\n{DUMPS[word]}") for word in words.split()
    ]
    assert (bool(locks.weak(replicas)), bool(locks.lost(replicas))) == (is_weak, is_lost)


def test_a_database_is_known_by_its_content_unless_it_is_read_only(tmp_path: Path) -> None:
    (tmp_path / "deep/down").mkdir(parents=True)
    for name in ("deep/down/state", "top.bin", "backup.db"):
        with closing(sqlite3.connect(tmp_path / name)) as database:
            database.execute("create table t (n)")
    (tmp_path / "backup.db").chmod(0o444)
    (tmp_path / "other.db").write_bytes(bytes(4096))
    (tmp_path / "link.db").symlink_to("top.bin")
    assert list(sqlite.search(str(tmp_path))) == ["top.bin", "deep/down/state"]

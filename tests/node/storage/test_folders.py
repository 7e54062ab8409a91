"""When a data folder is backed up, what its copy has, and who owns its restored files."""

import os
import pwd
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from datetime import UTC, datetime
from pathlib import Path
from time import monotonic, sleep, time

import pytest

from fabfile.node import corosync
from fabfile.node.actions import Failure
from fabfile.node.backups import copies, folders, nights, owners, restic
from fabfile.node.service import pause
from fabfile.node.shared.backups import Folder, Repository


@pytest.mark.parametrize(
    ("hours", "last", "now", "is_due"),
    [
        (6, 3, 7, False),
        (6, 3, 8, True),
        (6, 21, 25, False),
        (6, 21, 26, True),
        (1, 5, 5, False),
        (1, 5, 6, True),
    ],
)
def test_the_periods_of_backups_are_counted_from_two_at_night(
    hours: int, last: int, now: int, is_due: bool
) -> None:
    midnight = datetime(2027, 1, 15, tzinfo=UTC).timestamp()
    later = datetime.fromtimestamp(midnight + now * 3600 + 60, UTC)
    assert nights.is_due(midnight + last * 3600 + 30, later, hours) == is_due


@pytest.mark.skipif(not os.path.exists(copies.RSYNC), reason="needs the package rsync")
def test_the_copy_has_all_that_changed_before_the_pause(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    source = tmp_path / "source"
    outside = tmp_path / "outside"
    source.mkdir()
    outside.mkdir()
    (outside / "file").write_text("not the service's")
    (source / "page").write_text("old")
    (source / "deleted").write_text("old")
    (source / "folder").symlink_to(outside)

    @contextmanager
    def paused_after_writes(services: list[str], limit: int) -> Iterator[float]:
        # Neither the size nor the time of modification shows this write.
        before = (source / "page").stat()
        (source / "page").write_text("new")
        os.utime(source / "page", ns=(before.st_atime_ns, before.st_mtime_ns))
        (source / "deleted").unlink()
        (source / "folder").unlink()
        (source / "folder").mkdir()
        (source / "folder/file").write_text("new")
        yield monotonic() + limit

    monkeypatch.setattr(pause, "paused", paused_after_writes)
    monkeypatch.setattr(copies, "_RESERVE", 0)
    copy = tmp_path / "copy"
    assert copies.make(str(source), str(copy), ["db"], 60).consistent

    contents = {str(path.relative_to(copy)): path.read_text() for path in copy.rglob("*") if path.is_file()}
    assert contents == {"page": "new", "folder/file": "new"}
    assert (outside / "file").read_text() == "not the service's"


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away")
def test_restored_files_belong_to_the_user_of_the_same_name(tmp_path: Path) -> None:
    owned = {"known": 40001, "unknown": 40002}
    for name, uid in owned.items():
        (tmp_path / name).touch()
        os.chown(tmp_path / name, uid, 0)

    owners.renumber(str(tmp_path), ["user:40001:nobody", "user:40002:no-such-user", "other"])
    nobody = pwd.getpwnam("nobody").pw_uid
    assert [(tmp_path / name).stat().st_uid for name in owned] == [nobody, 40002]
    assert f"user:{nobody}:nobody" in owners.tags(str(tmp_path))


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Folder:
    """One whose pause is always too short.  Each attempt adds a line to the file `attempts`."""

    def give_up(folder: Folder) -> None:
        with (tmp_path / "attempts").open("a") as file:
            file.write("attempt\n")
        raise pause.TooLong

    (tmp_path / "attempts").touch()
    monkeypatch.setattr(folders, "HOME", str(tmp_path))
    monkeypatch.setattr(folders, "_make_snapshot", give_up)
    monkeypatch.setattr(restic, "create", lambda repository: None)
    monkeypatch.setattr(corosync, "has_quorum", lambda: True)
    return Folder(
        name="data.db",
        folder="/srv/db on node0",
        path="/srv/db",
        service="db",
        paused=["db"],
        limit=5,
        has_node_users=True,
        repository=Repository(place="/srv/backups", cluster="demo-1", variables={}),
    )


def test_a_pause_that_was_too_short_keeps_its_alert_but_is_not_repeated(
    folder: Folder, tmp_path: Path
) -> None:
    folders.adopt(folder)
    for _ in range(2):
        with pytest.raises(Failure, match="a pause of 5 s was too short"):
            folders.back_up_if_due(folder)
    assert (tmp_path / "attempts").read_text() == "attempt\n"


def test_neither_a_new_machine_nor_a_replaced_one_makes_backups(
    folder: Folder, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folders.back_up_if_due(folder)
    folders.adopt(folder)
    monkeypatch.setattr(corosync, "has_quorum", lambda: False)
    folders.back_up_if_due(folder)
    assert (tmp_path / "attempts").read_text() == ""


def test_a_backup_leaves_the_fetched_files_of_a_restore_alone(
    folder: Folder, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(restic, "restore", lambda repository, snapshot, target: os.mkdir(f"{target}/files"))
    fetched = folders.fetch(folder, "1234abcd", [])
    folders.adopt(folder)
    with pytest.raises(Failure):
        folders.back_up_if_due(folder)
    assert os.path.isdir(fetched)

    folders.discard()
    assert not os.path.exists(fetched)


@pytest.mark.parametrize("is_written", [False, True])
def test_without_room_for_a_copy_a_backup_counts_only_if_no_file_has_changed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, is_written: bool
) -> None:
    data = tmp_path / "data"
    data.mkdir()
    snapshots = []

    def refuse(*_: object) -> None:
        raise copies.NoRoom("no room")

    def back_up(*_: object, name: str) -> None:
        snapshots.append(name)
        if is_written:
            sleep(0.02)  # the times of files lag behind the clock
            (data / "page").write_text("new")

    monkeypatch.setattr(folders, "HOME", str(tmp_path))
    monkeypatch.setattr(copies, "make", refuse)
    monkeypatch.setattr(copies, "watch", lambda path: time())
    monkeypatch.setattr(restic, "back_up", back_up)
    monkeypatch.setattr(restic, "create", lambda repository: None)
    monkeypatch.setattr(restic, "maintain", lambda *_, **options: None)
    folder = Folder(
        name="data.db",
        folder=f"{data} on node0",
        path=str(data),
        service="db",
        paused=["db"],
        limit=20,
        has_node_users=False,
        repository=Repository(place="/srv/backups", cluster="demo-1", variables={}),
    )
    folders.adopt(folder)
    with pytest.raises(Failure, match="may not start from this backup") if is_written else nullcontext():
        folders.back_up(folder)
    assert snapshots == ["data"]

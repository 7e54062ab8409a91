"""The own account of a service gets its folders, and none of the system's."""

import os
import pwd
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile.node import accounts, privacy
from fabfile.node.service import environment

needs_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give files away")
DAEMON = 1


def account(name: str) -> pwd.struct_passwd:
    number = accounts.number(name)
    return pwd.struct_passwd((name, "x", number, number, "", f"/var/lib/{name}", "/usr/sbin/nologin"))


WEB = account("service-web")
FORMER = account("service-former")


@pytest.fixture
def top() -> Iterator[Path]:
    """A folder that other accounts can enter."""
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        yield Path(folder)


def test_the_id_of_a_name_never_changes() -> None:
    """Files in volumes and backups have it."""
    assert WEB.pw_uid == 2_119_336_697


def test_another_missing_user_is_not_created() -> None:
    with pytest.raises(accounts.Unavailable, match="no such user on this node: absent-user"):
        accounts.provide("absent-user")


@needs_root
@pytest.mark.parametrize(
    ("owner", "mode", "names", "is_given"),
    [
        (0, 0o755, [], True),
        (0, 0o755, ["lost+found"], True),
        (FORMER.pw_uid, 0o700, ["rows"], True),
        (0, 0o755, ["passwd"], False),
        (DAEMON, 0o700, ["rows"], False),
        (0, 0o1777, [], False),
    ],
)
def test_only_an_unused_folder_or_that_of_another_service_changes_its_owner(
    top: Path, owner: int, mode: int, names: list[str], is_given: bool
) -> None:
    folder = top / "data"
    paths = [folder, *(folder / name for name in names)]
    for path in paths:
        path.mkdir()
        os.chown(path, owner, owner)
    folder.chmod(mode)

    accounts.give_folder(str(folder), WEB)
    assert {path.stat().st_uid for path in paths} == {WEB.pw_uid if is_given else owner}


@needs_root
def test_a_missing_folder_is_created_below_folders_of_root(top: Path) -> None:
    accounts.give_folder(f"{top}/srv/data", WEB)
    assert [(top / path).stat().st_uid for path in ("srv", "srv/data")] == [0, WEB.pw_uid]


@needs_root
def test_other_services_cannot_read_a_new_folder(top: Path) -> None:
    folders = [top / "srv/data", top / "srv/data/more"]
    for folder in folders:
        accounts.give_folder(str(folder), WEB)
    assert [folder.stat().st_mode & 0o777 for folder in (top / "srv", *folders)] == [0o755, 0o700, 0o700]


@needs_root
def test_a_link_of_the_account_leads_to_no_folder_of_root(top: Path) -> None:
    accounts.give_folder(f"{top}/home", WEB)
    (top / "cron.d").mkdir()
    (top / "home/data").symlink_to(top / "cron.d")

    accounts.give_folder(f"{top}/home/data", WEB)
    assert (top / "cron.d").stat().st_uid == 0


def can_read(path: Path, user: int) -> bool:
    groups = [] if user == DAEMON else [accounts.COMMON_GROUP_ID]
    command = ["cat", path]
    return not subprocess.run(command, user=user, group=user, extra_groups=groups, check=False).returncode


def data_file(top: Path, owner: int = 0, group: int = 0, mode: int = 0o755) -> Path:
    rows = top / "data/rows"
    rows.parent.mkdir()
    rows.touch()
    rows.chmod(0o644)
    os.chown(rows.parent, owner, group)
    rows.parent.chmod(mode)
    return rows


@needs_root
@pytest.mark.parametrize(
    ("owner", "group", "mode", "own_group", "readers"),
    [
        (0, 0, 0o755, None, {DAEMON}),
        (0, 0, 0o705, None, {DAEMON}),
        (0, 0, 0o755, WEB.pw_gid, {DAEMON, WEB.pw_uid}),
        (0, 0, 0o700, WEB.pw_gid, set()),
        (WEB.pw_uid, WEB.pw_gid, 0o755, WEB.pw_gid, {DAEMON, WEB.pw_uid}),
        (0, FORMER.pw_gid, 0o755, None, {DAEMON, FORMER.pw_uid}),
        (0, 0, 0o1777, None, {DAEMON, WEB.pw_uid, FORMER.pw_uid}),
    ],
)
def test_a_closed_folder_keeps_only_the_own_accounts_of_other_services_out(
    top: Path, owner: int, group: int, mode: int, own_group: int | None, readers: set[int]
) -> None:
    rows = data_file(top, owner, group, mode)
    privacy.close(str(rows.parent), own_group)
    assert {user for user in (DAEMON, WEB.pw_uid, FORMER.pw_uid) if can_read(rows, user)} == readers


@needs_root
def test_only_a_link_of_root_is_followed_to_close_a_folder(top: Path) -> None:
    rows = data_file(top)
    accounts.give_folder(f"{top}/home", WEB)
    for link, is_followed in [(top / "home/link", False), (top / "link", True)]:
        link.symlink_to(rows.parent)
        privacy.close(str(link))
        assert can_read(rows, FORMER.pw_uid) != is_followed


@needs_root
def test_the_copy_of_a_closed_folder_is_open(top: Path) -> None:
    rows = data_file(top)
    privacy.close(str(rows.parent))
    with privacy.opened(str(rows.parent)):
        subprocess.run(["cp", "--archive", rows.parent, top / "copy"], check=True)
    assert can_read(top / "copy/rows", WEB.pw_uid)
    assert not can_read(rows, WEB.pw_uid)


@pytest.mark.parametrize(
    ("name_server", "closed"),
    [("10.0.0.2", "169.254.169.254 fd00:ec2::254"), ("169.254.169.254", "fd00:ec2::254")],
)
def test_an_account_keeps_its_name_server(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, name_server: str, closed: str
) -> None:
    (tmp_path / "resolv.conf").write_text(f"search internal\nnameserver {name_server}\n")
    monkeypatch.setattr(environment, "_RESOLVERS", str(tmp_path / "resolv.conf"))
    assert environment.restrictions("service-web", {}) == {"IPAddressDeny": closed}

"""Root in folders where a service's user may create files."""

import os
from pathlib import Path

import pytest

from fabfile.node import sticky

NOBODY = 65534
as_root = pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a file to another user")


@as_root
def test_the_former_owner_of_a_log_can_write_to_it_but_not_replace_it(tmp_path: Path) -> None:
    log = tmp_path / "log"
    log.write_text("kept")
    log.chmod(0o644)
    os.chown(log, NOBODY, NOBODY)
    sticky.claim_file(str(log))
    status = log.stat()
    assert (status.st_uid, status.st_gid, status.st_mode & 0o7777) == (0, NOBODY, 0o664)
    assert log.read_text() == "kept"


def test_hard_links_and_pipes_are_refused(tmp_path: Path) -> None:
    (tmp_path / "secret").touch()
    os.link(tmp_path / "secret", tmp_path / "link")
    os.mkfifo(tmp_path / "pipe")
    for name in ("link", "pipe"):
        with pytest.raises(OSError, match="remove it"):
            sticky.claim_file(str(tmp_path / name))


def test_the_administrator_may_link_a_log_to_another_disk(tmp_path: Path) -> None:
    (tmp_path / "log").symlink_to(tmp_path / "elsewhere")
    sticky.claim_file(str(tmp_path / "log"), os.getgid())
    assert (tmp_path / "elsewhere").is_file()


@as_root
def test_a_service_of_root_gets_no_folder_that_another_user_has_prepared(tmp_path: Path) -> None:
    folder = str(tmp_path / "web")
    sticky.give_folder(folder, NOBODY, NOBODY)
    with pytest.raises(OSError, match="belongs to another user"):
        sticky.give_folder(folder, 0, 0)

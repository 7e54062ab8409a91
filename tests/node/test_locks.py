"""Whoever can open a lock of root's can hold it, and so block a failover."""

import stat
import subprocess
from pathlib import Path

import pytest

from fabfile.core.templates import script
from fabfile.node.proxy import control, layout


@pytest.fixture(params=["new", "of an earlier version"])
def lock(tmp_path: Path, request: pytest.FixtureRequest) -> Path:
    path = tmp_path / "lock"
    if request.param != "new":
        path.touch()
        path.chmod(0o644)
    return path


def test_the_lock_of_the_proxy_is_private(lock: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(layout, "RUNTIME", str(lock.parent))
    with control.locked():
        assert stat.S_IMODE(lock.stat().st_mode) == 0o600


def test_the_lock_of_the_puppet_master_is_private(lock: Path) -> None:
    text = script("sh/create-lock.sh", "puppet/master-lock.sh").replace(
        "/run/sirikata-cluster-puppet.lock", str(lock)
    )
    subprocess.run(["sh", "-c", text], check=True, umask=0o022)
    assert stat.S_IMODE(lock.stat().st_mode) == 0o600

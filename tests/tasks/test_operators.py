"""The tasks of operators, on a cluster without machines."""

import subprocess
from pathlib import Path

import pytest

from fabfile.effects.providers.local.provider import LocalProvider

from .conftest import Fab


@pytest.fixture
def key(fab: Fab, monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Path:
    monkeypatch.setattr(LocalProvider, "nodes", lambda self: [])
    assert fab("local.create", "demo", "3").returncode == 0
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", tmp_path / "id"], check=True)
    return tmp_path / "id"


def test_a_public_key_is_taken_as_its_line_or_its_path(fab: Fab, key: Path) -> None:
    public = key.with_suffix(".pub")
    assert fab("operators.add", "demo", "ci", str(public)).returncode == 0
    listed = fab("operators.list", "demo").stdout
    assert fab("operators.add", "demo", "ci", public.read_text().strip()).returncode == 0
    assert "ci" in listed and fab("operators.list", "demo").stdout == listed


@pytest.mark.parametrize("part", [slice(None), slice(1, -1), slice(3, 4)])
def test_a_private_key_given_by_mistake_is_refused_and_not_shown(fab: Fab, key: Path, part: slice) -> None:
    lines = key.read_text().splitlines()
    done = fab("operators.add", "demo", "ci", f"--key={' '.join(lines[part])}")
    assert done.returncode == 2
    assert lines[3] not in done.stdout + done.stderr
    assert "not a public SSH key" in done.stderr

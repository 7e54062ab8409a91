"""A browser that has a file of one release gets that of the next, also after a rollback."""

import os
from pathlib import Path
from typing import Any

import pytest

from fabfile.node.releases import sync
from fabfile.node.shared.releases import layout

OLD, NEW = 1_000_000, 2_000_000  # seconds since 1970


@pytest.fixture(autouse=True)
def staged(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Two releases of `web`, which differ in their page."""
    monkeypatch.setattr(layout, "ROOT", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path))  # a node without Pacemaker
    for release, time in {"good": OLD, "bad": NEW}.items():
        folder = Path(layout.release_folder("web", release), "static")
        folder.mkdir(parents=True)
        files = {
            folder / "page": release[0],
            folder / "logo": "same",
            Path(layout.ready_file("web", release)): "",
        }
        for path, text in files.items():
            path.write_text(text)
            os.utime(path, (time, time))


def synchronize(*ids: str, build: str = "") -> None:
    releases = [{"service": "web", "id": release, "build": build, "nodes": ["node0"]} for release in ids]
    manifest: dict[str, Any] = {"releases": releases, "secrets": {}, "sirikata": {"url": ""}}
    assert sync.synchronize(manifest, "node0", may_prune=True) == {}


def time_of(release: str, name: str) -> float:
    return os.path.getmtime(f"{layout.release_folder('web', release)}/static/{name}")


@pytest.mark.parametrize("build", ["", "make"])
def test_only_files_with_other_content_become_newer_and_only_once(build: str) -> None:
    synchronize("good", build=build)
    after_rollback = time_of("good", "page")
    assert after_rollback > NEW
    assert time_of("good", "logo") == OLD

    synchronize("good", build=build)
    assert time_of("good", "page") == after_rollback

    synchronize("bad", build=build)
    assert time_of("bad", "page") >= after_rollback


def test_a_release_that_is_about_to_be_replaced_stays_older() -> None:
    synchronize("good", "bad")
    assert (time_of("good", "page"), time_of("bad", "page")) == (OLD, NEW)

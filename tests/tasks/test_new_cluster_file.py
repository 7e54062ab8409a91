"""Every key of a cluster file can be planned for a cluster that does not exist yet."""

from pathlib import Path
from typing import Any

import pytest

from fabfile.core.files.yaml import dump
from fabfile.flows.machines import boot
from tests.core.clusterfile import test_edits as samples

from .conftest import Fab

DATABASE = {key: value for key, (value, *_) in samples.DATABASE.items() if key != "conf"}


def with_service(*left_out: str) -> dict[str, Any]:
    """Services with every key, except those that exclude others."""
    of_job = ("schedule", "timezone", "time-limit")
    left_out = (*left_out, *of_job, "extends", "with", "address")
    keys = {key: value for key, value in samples.SERVICE.items() if key not in left_out}
    job = {"extends": "web", "command": "./run", **{key: samples.SERVICE[key] for key in of_job}}
    web = keys | {"database": "db/shop", "ready": "http://localhost:8000/"}
    beside = {"command": "/bin/true", "with": "other", "address": "auto"}
    others = {"other": "/bin/true", "beside": beside, "db": {"postgresql": DATABASE}}
    services = {**others, "queue": {"redis": {}}, "web": web, "job": job}
    return {"volumes": samples.SECTIONS["volumes"], "services": services}


FILES: dict[str, dict[str, Any]] = {
    "sections": samples.SECTIONS,
    "a bound service": with_service("copies"),
    "copies": with_service("data", "failover", "apart-from", "on"),
}


@pytest.mark.parametrize("key", FILES)
def test_a_file_is_planned_from_nothing(
    fab: Fab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, key: str
) -> None:
    monkeypatch.setattr(boot, "check", lambda session, roles: None)  # this host need not be able to boot it
    monkeypatch.setenv("TOKEN", "a secret")
    monkeypatch.setenv("URL", "http://localhost:1/hook")
    (tmp_path / "make").mkdir()
    (tmp_path / "make/run").write_text("true")
    (tmp_path / "motd").write_text("hello")
    file = tmp_path / "cluster.yaml"
    file.write_text(dump({"name": "brand-new", **FILES[key]}))

    done = fab("plan", f"--file={file}", "--check")
    assert (done.returncode, "brand-new: save the specification" in done.stdout) == (4, True), done.stderr
    assert not (tmp_path / "home/clusters/brand-new").exists()


@pytest.mark.parametrize(
    ("zone", "advice"),
    [
        ("Europe/Berln", "Did you mean 'Europe/Berlin'?"),
        ("tokyo", "Did you mean 'Asia/Tokyo'?"),
        ("Mars/Olympus", "timedatectl list-timezones"),
    ],
)
def test_an_unknown_time_zone_is_refused_with_a_suggestion(
    fab: Fab, tmp_path: Path, zone: str, advice: str
) -> None:
    job = {"command": "/bin/true", "schedule": "@daily"}
    jobs = {"wrong": {**job, "timezone": zone}, "former": {**job, "timezone": "Europe/Kiev"}}
    file = tmp_path / "cluster.yaml"
    file.write_text(dump({"name": "brand-new", "services": jobs}))

    done = fab("plan", f"--file={file}")
    assert (done.returncode, advice in done.stderr, "Kiev" in done.stderr) == (2, True, False), done.stderr

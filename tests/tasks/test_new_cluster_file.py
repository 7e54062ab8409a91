"""Every key of a cluster file can be planned for a cluster that does not exist yet."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.clusterfile.edits import edits
from fabfile.core.files.yaml import dump
from fabfile.flows.clusterfile.wanted import without_contents
from fabfile.flows.machines import boot
from tests.core.clusterfile import test_edits as samples
from tests.core.clusterfile.files import parsed

from .conftest import Fab

DATABASE = {key: value for key, (value, *_) in samples.DATABASE.items() if key != "conf"}


def with_service(*left_out: str) -> dict[str, Any]:
    """Services with every key, except those that exclude others."""
    of_job = ("schedule", "timezone", "time-limit")
    of_image = ("image", "dockerfile", "registry-login", "require-current-image", "entrypoint", "links")
    of_image += ("literal", "local-volumes", "hostname", "build-target")
    of_image += ("reaches", "internal", "read-only", "cap-drop", "cap-add", "no-new-privileges")
    guards = ("password", "allow-from", "rate-limit")
    left_out = (*left_out, *of_job, *of_image, "extends", "with", "address", "run-once", "tls", "data-mount")
    keys = {key: value for key, value in samples.SERVICE.items() if key not in (*left_out, *guards)}
    job = {"extends": "web", "command": "./run", **{key: samples.SERVICE[key] for key in of_job}}
    web = keys | {"database": "db/shop", "ready": "http://localhost:8000/"}
    beside = {"command": "/bin/true", "with": "other", "address": "auto"}
    others = {"other": "/bin/true", "beside": beside, "db": {"postgresql": DATABASE}}
    services = {**others, "queue": {"redis": {}}, "web": web, "job": job}
    services["container"] = {key: samples.SERVICE[key] for key in of_image} | {"image": "./make"}
    services["setup"] = {"image": "./make", "run-once": True}
    services["front"] = {"image": "./make", "domain": "front.example.org", "port": 443, "tls": True}
    services["front"] |= {key: samples.SERVICE[key] for key in guards}
    bound = {"on": 1, "failover": False, "data": "/srv/store"}
    services["store"] = {"image": "./make", **bound, "data-mount": "/data"}
    return {"volumes": samples.SECTIONS["volumes"], "services": services}


FILES: dict[str, dict[str, Any]] = {
    "sections": samples.SECTIONS,
    "a bound service": with_service("copies", "kill-mode"),
    "copies": with_service("data", "backup-pause", "failover", "apart-from", "on", "pidfile"),
}


@pytest.mark.parametrize("key", FILES)
def test_a_file_is_planned_from_nothing(
    fab: Fab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, key: str
) -> None:
    monkeypatch.setattr(boot, "check", lambda session, roles: None)  # this host need not be able to boot it
    monkeypatch.setenv("TOKEN", "a secret")
    monkeypatch.setenv("LOGIN", "user:password")
    monkeypatch.setenv("PASSWORD", "a password")
    monkeypatch.setenv("URL", "http://localhost:1/hook")
    (tmp_path / "make").mkdir()
    (tmp_path / "make/run").write_text("true")
    (tmp_path / "make/Containerfile").write_text("FROM scratch")
    (tmp_path / "make/Dockerfile").write_text("FROM scratch")
    (tmp_path / "app.ini").write_text("a = b")
    (tmp_path / "sorry.html").write_text("<h1>Sorry</h1>")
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


@pytest.mark.parametrize(("machines", "provider"), [("size", "local"), ("ec2", "ec2"), ("hosts", "adhoc")])
def test_each_commented_line_of_the_first_file_can_be_switched_on(
    fab: Fab, tmp_path: Path, machines: str, provider: str
) -> None:
    path = tmp_path / "cluster.yaml"
    assert fab("init", f"--file={path}").returncode == 0
    text = path.read_text()
    groups = ["packages", "source", "secret", "volumes", "db", "db|database", "queue", "queue|redis"]
    every_key = "|".join(groups)
    assert set(re.findall(r"(?m)^ *# (\w+):", text)) == {"ec2", "hosts", *every_key.split("|")}

    for keys in (machines, *groups, every_key):
        file = parsed(re.sub(rf"# ({machines}|{keys}):", r"\1:", text))
        assert edits(without_contents(file), file, is_new=True).final.provider == provider


def test_the_plan_names_what_does_not_survive_a_loss_and_succeeds(
    fab: Fab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(boot, "check", lambda session, roles: None)
    web = {"command": "/bin/true", "on": 1, "failover": False}
    file = tmp_path / "cluster.yaml"
    file.write_text(dump({"name": "brand-new", "services": {"web": web}}))

    done = fab("plan", f"--file={file}")
    assert done.returncode == 0, done.stderr
    headline, exception, _summary = done.stdout.splitlines()[-3:]
    assert headline.startswith("as described, it survives the loss of any one machine: partly")
    assert exception == "  web is bound to node1. Remove 'failover: false'"

    gap = {"kind": "service", "subjects": ["web"], "text": "web is bound to node1"}
    assert json.loads(fab("plan", f"--file={file}", "--json").stdout)["survival"] == {
        "answer": "partly",
        "exceptions": [gap | {"remedy": "Remove 'failover: false'"}],
        "unchecked": [],
        "rehearsal": True,
    }


def test_the_plan_warns_of_ids_in_the_place_of_hosts(
    fab: Fab, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(boot, "check", lambda session, roles: None)
    web = {"command": "/bin/true", "environment": {"REDIS_URL": "redis://queue:6379/0", "PGHOST": "db"}}
    services = {"web": web, "queue": {"redis": {}}, "db": {"postgresql": {}}}
    file = tmp_path / "cluster.yaml"
    file.write_text(dump({"name": "brand-new", "fencing": False, "services": services}))

    done = fab("plan", f"--file={file}")
    assert done.returncode == 0, done.stderr
    assert "REDIS_URL names the host queue" in done.stderr
    assert "PGHOST names the host db" in done.stderr

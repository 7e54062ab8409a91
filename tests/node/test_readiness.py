"""The monitor operation runs the probe `ready` against a real server, and publishes its failure."""

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from fabfile.node.service import probes, readiness
from fabfile.node.service.parameters import Service
from fabfile.node.service.state import State
from fabfile.node.service.systemd import Deadline
from tests.receivers import Webhook, webhook

NAME = "--name=sirikata-unready-web"


@pytest.fixture
def server(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Webhook]:
    """The service `web`, on a node whose attrd_updater writes its arguments to the file `calls`."""
    (tmp_path / "calls").touch()
    (tmp_path / "attrd_updater").write_text(f'#!/bin/sh\necho "$*" >>{tmp_path}/calls\n')
    (tmp_path / "attrd_updater").chmod(0o755)
    monkeypatch.setenv("PATH", f"{tmp_path}:{os.environ['PATH']}")
    monkeypatch.setenv("HA_RSCTMP", str(tmp_path))
    monkeypatch.setenv("OCF_RESKEY_CRM_meta_interval", "10000")
    monkeypatch.setattr(probes, "PAUSE", 0)
    with webhook("127.0.0.1") as running:
        monkeypatch.setenv("OCF_RESKEY_ready", f"http://127.0.0.1:{running.port}/")
        yield running


def monitor() -> None:
    readiness.check(Service("web"), State({}), Deadline(20))


def calls(folder: Path) -> list[str]:
    return (folder / "calls").read_text().splitlines()


def test_a_failure_is_published_until_the_probe_succeeds(server: Webhook, tmp_path: Path) -> None:
    for status in (200, 500, 200, 200):
        server.status = status
        monitor()
    reason = f"http://127.0.0.1:{server.port}/: the response is HTTP/1.0 500 Internal Server Error"
    assert calls(tmp_path) == [f"{NAME} --update={reason}", f"{NAME} --delete"]


def test_a_reason_changes_at_most_once_a_minute(server: Webhook, tmp_path: Path) -> None:
    for status in (500, 503):
        server.status = status
        monitor()
    os.utime(Service("web").unready_file, (0, 0))
    monitor()
    assert ["500 Internal" in call for call in calls(tmp_path)] == [True, True, False]


def test_a_stop_removes_the_failure(server: Webhook, tmp_path: Path) -> None:
    server.status = 500
    monitor()
    readiness.withdraw(Service("web"))
    assert calls(tmp_path)[-1] == f"{NAME} --delete"


@pytest.mark.usefixtures("server")
def test_a_probe_that_cannot_run_does_not_fail_the_monitor(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("OCF_RESKEY_ready", "tcp:pört")
    monitor()
    [call] = calls(tmp_path)
    assert call.endswith("tcp:p?rt")

"""Debian's Alertmanager on the loopback has exactly the open incidents."""

import json
import shutil
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

import pytest

from fabfile.effects.waiting import wait_until
from fabfile.node.shared.alerts import Receiver
from tests.receivers import free_port

from .sender import Sender

HERE = "127.0.0.1"
PROGRAM = "prometheus-alertmanager"
pytestmark = pytest.mark.skipif(not shutil.which(PROGRAM), reason=f"needs the package {PROGRAM}")


def alerts(port: int) -> list[Any] | None:
    """Those that fire; None while the server does not listen."""
    connection = HTTPConnection(HERE, port, timeout=60)
    try:
        connection.request("GET", "/api/v2/alerts")
        return list(json.load(connection.getresponse()))
    except ConnectionError:
        return None
    finally:
        connection.close()


def subjects(port: int) -> list[str]:
    return sorted(alert["labels"]["subject"] for alert in alerts(port) or ())


@contextmanager
def alertmanager(folder: Path, port: int) -> Iterator[None]:
    (folder / "config.yml").write_text("{route: {receiver: nobody}, receivers: [{name: nobody}]}")
    options = ["--config.file=config.yml", "--storage.path=.", "--cluster.listen-address="]
    with subprocess.Popen([PROGRAM, *options, f"--web.listen-address={HERE}:{port}"], cwd=folder) as process:
        try:
            assert wait_until(lambda: alerts(port) is not None, timeout=60, poll=0.05)
            yield
        finally:
            process.kill()


def sender_for(port: int, clock_error: float = 0) -> Sender:
    url = f"http://{HERE}:{port}/api/v2/alerts"
    return Sender(Receiver("manager", "webhook", url, "alertmanager"), clock_error)


def test_a_resolution_counts_although_the_clock_of_the_node_is_ahead(tmp_path: Path) -> None:
    port = free_port(HERE)
    with alertmanager(tmp_path, port):
        sender = sender_for(port, clock_error=-60)  # the incidents have lasted for a minute
        sender.announce("node1")
        sender.announce("node2")
        sender.clock_error = 4
        sender.resolve("node1")
        sender.wait(60)
        assert (subjects(port), sender.state.errors) == (["node2"], {})


def test_an_alert_ends_soon_unless_it_is_repeated_so_a_restart_loses_nothing(tmp_path: Path) -> None:
    port = free_port(HERE)
    sender = sender_for(port)
    with alertmanager(tmp_path, port):
        sender.announce("node1")
        [alert] = alerts(port) or ()
        assert 120 < datetime.fromisoformat(alert["endsAt"]).timestamp() - time.time() <= 240
    with alertmanager(tmp_path, port):
        assert subjects(port) == []
        sender.wait(60)
        assert subjects(port) == ["node1"]

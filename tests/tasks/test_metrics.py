"""The tasks of metrics and the dashboard, on a cluster without machines."""

import socket
import subprocess
import sys

import pytest
import yaml

from fabfile.effects.providers.local.provider import LocalProvider
from tests.paths import ROOT

from .conftest import Fab


@pytest.fixture(autouse=True)
def demo(fab: Fab, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(LocalProvider, "nodes", lambda self: [])
    assert fab("local.create", "demo", "3").returncode == 0


def test_the_option_is_saved_for_machines_that_boot_later(fab: Fab) -> None:
    done = fab("metrics.on", "demo")
    assert done.returncode == 0
    assert "To apply it: fab up demo" in done.stderr
    assert "metrics" in fab("cluster.show", "demo").stdout
    assert fab("metrics.off", "demo").returncode == 0
    assert "metrics" not in fab("cluster.show", "demo").stdout


def test_there_is_no_scrape_configuration_without_exporters(fab: Fab) -> None:
    done = fab("metrics.config", "demo")
    assert (done.returncode, done.stdout) == (2, "")
    assert "fab metrics.on demo" in done.stderr


def test_every_rule_has_a_severity_and_names_its_cluster(fab: Fab) -> None:
    groups = yaml.safe_load(fab("metrics.rules").stdout)["groups"]
    alerts = [rule for group in groups for rule in group["rules"] if "alert" in rule]
    assert alerts
    for alert in alerts:
        assert alert["labels"]["severity"] in ("warning", "critical")
        assert "$labels.cluster" in alert["annotations"]["summary"]


@pytest.mark.parametrize(
    ("port", "words"), [("http", "must be an integer"), ("65536", "must be from 1 to 65535")]
)
def test_the_dashboard_refuses_what_is_not_a_port(fab: Fab, port: str, words: str) -> None:
    done = fab("cluster.dashboard", "demo", f"--port={port}")
    assert (done.returncode, done.stdout) == (2, "")
    assert f"--port {words}" in done.stderr


def test_the_dashboard_refuses_a_port_in_use(fab: Fab) -> None:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port = taken.getsockname()[1]
        done = fab("cluster.dashboard", "demo", f"--port={port}")
    assert done.returncode == 2
    assert f"--port {port} cannot be used (Address already in use)" in done.stderr


def test_no_other_task_loads_the_web_framework() -> None:
    program = (
        "import sys, fabfile, fabfile.library.cluster, fabfile.flows.up, fabfile.flows.status;"
        " sys.exit('werkzeug' in sys.modules)"
    )
    subprocess.run([sys.executable, "-c", program], cwd=ROOT, check=True)

"""Receivers of alerts as a user adds them, on a cluster without machines."""

import json
from pathlib import Path

import pytest

from .conftest import Fab

URL = "http://localhost:9/hook/secret-token"


@pytest.fixture
def folder(fab: Fab, tmp_path: Path) -> Path:
    assert fab("local.create", "demo", "3").returncode == 0
    return tmp_path / "home/clusters/demo"


def test_a_url_becomes_a_secret_that_goes_with_its_receiver(fab: Fab, folder: Path) -> None:
    assert "is saved" in fab("alerts.add", "demo", f"--webhook={URL}").stdout
    assert "is unchanged" in fab("alerts.add", "demo", f"--webhook={URL}").stdout
    secret = folder / "secrets/secret-ALERT_WEBHOOK_URL"
    assert (secret.read_text(), secret.stat().st_mode & 0o777) == (URL, 0o600)
    listed = fab("alerts.list", "demo", "--json").stdout
    assert json.loads(listed)[0]["target"] == "http://localhost:9 (json)"
    assert "secret-token" not in listed + (folder / "spec.json").read_text()

    assert fab("secrets.remove", "demo", "ALERT_WEBHOOK_URL").returncode == 2
    assert fab("alerts.remove", "demo", "webhook").returncode == 0
    assert not secret.exists()


def test_a_named_secret_comes_from_the_environment_and_must_stay_a_url(
    fab: Fab, folder: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("PING", URL)
    assert fab("alerts.add", "demo", "--heartbeat=PING").returncode == 0
    monkeypatch.setenv("PING", "no URL")
    assert fab("secrets.set", "demo", "PING").returncode == 2
    assert fab("alerts.remove", "demo", "heartbeat").returncode == 0
    assert (folder / "secrets/secret-PING").read_text() == URL


def test_a_receiver_is_replaced_only_by_its_id(fab: Fab, folder: Path) -> None:
    fab("alerts.add", "demo", f"--webhook={URL}")
    assert fab("alerts.add", "demo", f"--webhook={URL}2").returncode == 2
    assert fab("alerts.add", "demo", f"--webhook={URL}2", "--id=webhook").returncode == 0
    assert (folder / "secrets/secret-ALERT_WEBHOOK_URL").read_text() == f"{URL}2"


@pytest.mark.parametrize(
    ("arguments", "problems"),
    [
        ("alerts.add demo", ["--webhook or --mail, --command or --heartbeat"]),
        (
            "alerts.add demo --webhook=ftp://localhost/secret-token --format=xml --id=A",
            ["http://", "xml", "'A'"],
        ),
        ("alerts.add demo --webhook=http://localhost:99999/secret-token", ["--webhook is not valid"]),
        ("alerts.add demo --webhook=NOT_SET_ANYWHERE", ["fab secrets.set demo NOT_SET_ANYWHERE"]),
        ("alerts.add demo --webhook=https://hooks.example.org/secret-token", ["fab up demo --outbound"]),
        (f"alerts.add demo --webhook={URL} --command=true", ["cannot be combined"]),
        (
            f"alerts.add demo --webhook={URL} --sender=a@b --secret=HOME",
            ["--sender applies", "--secret applies"],
        ),
        (f"alerts.add demo --heartbeat={URL} --format=slack", ["takes no other options"]),
        ("alerts.add demo --mail=ops", ["add --smtp", "'ops'"]),
        (f"alerts.add demo --mail=a@b --smtp={URL}", ["smtp://"]),
        ("alerts.add demo --command=true --secret=KEY=secret-token", ["name of a secret"]),
        ("alerts.add demo --command=true --id=heartbeat", ["reserved"]),
        ("alerts.remove demo nobody", ["known: none"]),
        ("alerts.test demo", ["has no receivers"]),
        ("cluster.timeline demo --since=yesterday", ["such as 30m"]),
        ("cluster.status demo --check --watch", ["cannot be combined"]),
    ],
)
def test_bad_input_lists_every_problem_without_secrets_and_changes_nothing(
    fab: Fab, folder: Path, arguments: str, problems: list[str]
) -> None:
    before = (folder / "spec.json").read_text()
    done = fab(*arguments.split())
    assert done.returncode == 2
    assert [problem for problem in problems if problem not in done.stderr] == [], done.stderr
    assert "secret-token" not in done.stderr
    assert ((folder / "spec.json").read_text(), list(folder.glob("secrets/secret-*"))) == (before, [])


def test_a_cluster_without_nodes_fails_its_check(fab: Fab, folder: Path) -> None:
    assert fab("cluster.status", "demo").returncode == 0
    assert fab("cluster.status", "demo", "--check").returncode == 1

"""The example of the README as one file: on local machines, and changes of that file."""

import json
import os
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from . import test_backups
from .checkout import NAME, Checkout, checkout
from .guestbook import ask
from .lab import Home, call, eventually, machine
from .terminal import CTRL_C, CTRL_D, on_terminal

pytestmark = pytest.mark.usefixtures("real_machines")
folder = test_backups.folder

JOB = "  job: /usr/bin/sleep infinity\n"


@pytest.fixture(scope="module")
def alice(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Checkout]:
    folder = tmp_path_factory.mktemp("local")
    made = checkout(Home(folder / "home"), folder)
    try:
        made.up()
        yield made
    finally:
        if (made.home.path / "clusters" / NAME).exists():
            machine("purge", made.cluster.id)


def sign(operator: Checkout) -> str:
    """Write a new entry into the guestbook, and return it."""
    url = operator.cluster.ok("service.open", "web", "--print").out.strip()
    entry = os.urandom(4).hex()
    eventually(lambda: ask(url, entry.encode()), within=20, what="the guestbook takes an entry")
    return entry


def test_the_application_runs_and_its_plan_is_empty(alice: Checkout) -> None:
    assert sign(alice) in alice.page()["entries"]
    assert "no changes" in alice.up().err


def test_the_export_has_no_secrets_and_an_empty_plan(alice: Checkout) -> None:
    carol = alice.colleague("carol")
    carol.file.write_text(alice.cluster.ok("cluster.export").out)
    passwords = json.loads((alice.home.path / "clusters" / NAME / "secrets/postgresql-db.json").read_text())
    assert not any(password in carol.file.read_text() for password in passwords.values())
    assert carol.steps() == []
    assert not carol.home.path.exists()


def test_data_are_deleted_only_with_their_own_option(alice: Checkout) -> None:
    empty = alice.colleague("empty")
    empty.file.write_text(f"name: {NAME}\n")
    assert {"db", "web"} <= {step["subject"] for step in empty.steps() if step["effect"] == "delete"}
    refused = empty.fab("up", "--yes")
    assert (refused.exit, "--delete-data" in refused.err) == (2, True)
    assert alice.steps() == []


def test_a_terminal_watches_a_service_appear_and_only_a_yes_removes_it(alice: Checkout) -> None:
    with on_terminal(alice.home, "cluster.status", NAME, "--watch") as watch:
        assert "job" not in watch.read_until("web")
        alice.file.write_text(alice.file.read_text() + JOB)
        alice.up()
        watch.read_until("job")
        watch.type(CTRL_C)
        assert watch.exit_code() == 0

    alice.edit(JOB, "")
    for answer, code in (("\n", 2), ("no\n", 2), (CTRL_D, 2), (CTRL_C, 130), ("yes\n", 0)):
        assert alice.cluster.runs_on("job")
        with on_terminal(alice.home, "up", f"--file={alice.file}") as up:
            assert "job" in up.read_until("Type yes to go on:")
            up.type(answer)
            assert up.exit_code() == code
    assert alice.steps() == []


def test_changes_by_hand_are_in_the_plan_and_are_undone(alice: Checkout) -> None:
    alice.file.write_text(alice.file.read_text() + JOB)
    alice.up()
    node = alice.cluster.machine(0)
    node.said("crm_resource --resource job --set-parameter user --parameter-value nobody")
    node.said(
        "crm_attribute --name stonith-enabled --update false; crm_resource --resource job --ban -N node2"
    )
    actions = {(step["subject"], step["action"]) for step in alice.steps()}
    assert actions == {("job", "change and restart"), (NAME, "enable fencing")}
    assert "cli-ban-job-on-node2" in alice.fab("plan").out

    alice.edit(JOB, "")
    alice.up("--yes")
    assert alice.steps() == []


def test_options_software_and_secrets_change_in_one_command(alice: Checkout, tmp_path: Path) -> None:
    assert call(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", str(tmp_path / "id")]).exit == 0
    key = (tmp_path / "id.pub").read_text().split()[1]
    manifests = alice.folder / "puppet/modules/note/manifests"
    manifests.mkdir(parents=True)
    (manifests / "init.pp").write_text("class note { file { '/etc/note': content => 'class' } }")
    (alice.folder / "motd").write_text("file")
    before = alice.file.read_text()
    alice.edit("python3-flask,", "python3-flask, hello,")
    alice.edit(
        "services:\n",
        f"profile: cloud\nnode-types: {{1: batch}}\noperators: {{ci: {tmp_path}/id.pub}}\n"
        "puppet-code: puppet\nclasses: [note]\n"
        "files: [{path: /etc/greeting, source: motd, sudo: true}]\nservices:\n"
        "  job: {command: /usr/bin/sleep infinity, on: 'capability:batch', secret: TOKEN}\n",
    )
    alice.edit("    postgresql:\n", "    postgresql:\n      settings: {max_connections: 120}\n")
    first, second = (replace(alice, home=Home(alice.home.path, {"TOKEN": token})) for token in ("one", "two"))
    first.up()
    assert first.steps() == alice.steps() == []

    node = alice.cluster.machine(1)
    variable = "tr '\\0' '\\n' </proc/$(pgrep -xf '/usr/bin/sleep infinity')/environ | grep ^TOKEN="
    assert node.said(f"cat /etc/note /etc/greeting; hello; {variable}") == "classfileHello, world!\nTOKEN=one"
    assert node.said("corosync-cmapctl -g runtime.config.totem.token").endswith("= 3650")
    assert node.said("cd /; runuser -u postgres -- psql -Atc 'show max_connections'") == "120"
    assert key in node.said("cat /home/admin/.ssh/authorized_keys")
    assert [(step["subject"], step["effect"]) for step in second.steps()] == [
        ("TOKEN", ""),
        ("job", ""),
        ("job", "restart"),
    ]
    second.up()
    assert node.said(variable) == "TOKEN=two"

    alice.file.write_text(before)
    alice.up("--yes")
    assert alice.steps() == []
    assert node.said("corosync-cmapctl -g runtime.config.totem.token").endswith("= 1100")
    assert key not in node.said("cat /home/admin/.ssh/authorized_keys")
    assert node.sudo("test -e /usr/bin/hello").exit


def test_a_restart_of_a_database_that_was_left_out_is_planned(alice: Checkout) -> None:
    alice.cluster.ok("postgresql.add", "db", "--setting=max_connections=110")
    before = alice.file.read_text()
    alice.edit("    postgresql:\n", "    postgresql:\n      settings: {max_connections: 110}\n")
    assert [(step["subject"], step["details"]) for step in alice.steps()] == [("db", ["max_connections"])]
    alice.up()
    assert alice.steps() == []
    assert (
        alice.cluster.machine(1).said("cd /; runuser -u postgres -- psql -Atc 'show max_connections'")
        == "110"
    )

    alice.file.write_text(before)
    alice.up()
    assert alice.steps() == []


@pytest.mark.last
def test_a_link_alerts_metrics_and_backups_are_added_in_one_command(alice: Checkout, folder: Path) -> None:
    alice.edit("    postgresql:\n", f"    postgresql:\n      backup: {folder}\n")
    before = alice.file.read_text()
    alerts = "alerts: {note: {command: touch /run/alerted}}\n"
    alice.edit("services:\n", f"link: own\nmetrics: true\n{alerts}services:\n")
    alice.up()
    assert alice.steps() == []

    node = alice.cluster.machine(0)
    assert "LINK ID 1" in node.said("corosync-cfgtool -s")
    assert ":9100 " in node.said("ss -Hltn")
    assert list(folder.glob("db/backup/*/backup.info"))
    alice.cluster.ok("alerts.test")
    assert any(alice.cluster.machine(index).sudo("test -e /run/alerted").exit == 0 for index in range(3))

    alice.file.write_text(before)
    alice.up("--yes")
    assert alice.steps() == []
    assert "LINK ID 1" not in node.said("corosync-cfgtool -s")
    assert ":9100 " not in node.said("ss -Hltn")

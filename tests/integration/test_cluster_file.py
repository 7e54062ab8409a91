"""The example of the README as one file: on local machines, for several operators."""

import base64
import gzip
import json
import os
import signal
import subprocess
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.core.team import lock
from fabfile.core.team.record import FORMAT

from . import test_backups
from .checkout import NAME, Checkout, checkout, deploy_from_an_empty_home
from .guestbook import ask
from .lab import Home, call, eventually, machine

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


@pytest.fixture(scope="module")
def bob(alice: Checkout) -> Checkout:
    return deploy_from_an_empty_home(alice)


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


def test_a_second_operator_needs_only_the_repository(alice: Checkout, bob: Checkout) -> None:
    entry = sign(alice)
    page = bob.page()
    assert page["greeting"] == "Hello"
    assert entry in page["entries"]
    assert bob.cluster.id == alice.cluster.id
    assert alice.cluster.machine(1).said(f"stat -c '%a %U' {lock.FOLDER}") == "700 root"


def test_a_stale_home_neither_undoes_nor_removes_a_change_unasked(alice: Checkout, bob: Checkout) -> None:
    bob.cluster.ok("service.add", "job", "/usr/bin/sleep infinity")
    alice.cluster.ok("fencing.on")
    assert alice.service_ids() >= {"job"}

    refused = alice.fab("up")
    assert (refused.exit, "job" in refused.err, "--yes" in refused.err) == (2, True, True)
    alice.up("--yes")
    assert "job" not in bob.cluster.machine(0).said("crm_resource --list-raw")


def test_data_are_deleted_only_with_their_own_option(alice: Checkout) -> None:
    empty = alice.colleague("empty")
    empty.file.write_text(f"name: {NAME}\n")
    assert {"db", "web"} <= {step["subject"] for step in empty.steps() if step["effect"] == "delete"}
    refused = empty.fab("up", "--yes")
    assert (refused.exit, "--delete-data" in refused.err) == (2, True)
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


def holding(operator: Checkout) -> "subprocess.Popen[str]":
    """Start a deployment whose build waits for a file, and wait until it has come that far."""
    nodes = [operator.cluster.machine(index) for index in range(3)]
    for node in nodes:
        node.said("rm -f /run/building /run/go")
    build = f"touch /run/building; until [ -e /run/go ]; do sleep 0.2; done # {os.urandom(4).hex()}"
    arguments = (
        "job",
        "/usr/bin/sleep infinity",
        f"--source={operator.folder}/guestbook",
        f"--build={build}",
    )
    process = operator.home.start("service.add", NAME, *arguments)
    eventually(lambda: nodes[0].sudo("test -e /run/building").exit == 0, within=60, what="the build runs")
    return process


def let_builds_end(operator: Checkout) -> None:
    for index in range(3):
        operator.cluster.machine(index).said("touch /run/go")


def test_a_record_of_a_newer_version_stops_every_change(alice: Checkout) -> None:
    newer = base64.b64encode(gzip.compress(json.dumps({"format": FORMAT + 1}).encode())).decode()
    node = alice.cluster.machine(1)
    path = f"{lock.FOLDER}/record"
    node.said(f"cp -a {path} /root/record && printf '99999999999999\\n{newer}' >{path}")
    try:
        refusals = [alice.fab("plan"), alice.fab("up"), alice.colleague("erin").fab("up")]
    finally:
        node.said(f"mv /root/record {path}")
    for refused in refusals:
        assert (refused.exit, "a newer version" in refused.err) == (1, True), refused


def test_two_changes_at_once_follow_each_other(alice: Checkout, bob: Checkout) -> None:
    patient = Home(alice.home.path, {"SIRIKATA_CLUSTER_LOCK_WAIT": "900"})
    with holding(bob) as first:
        refused = alice.cluster.fab("service.add", "other", "/usr/bin/sleep 1d")
        assert (refused.exit, f"process {first.pid} (service.add" in refused.err) == (1, True)
        assert "web:" in alice.cluster.ok("cluster.export").out
        with patient.start("service.add", NAME, "other", "/usr/bin/sleep 1d") as second:
            assert second.stderr
            assert "waiting up to 900 s" in second.stderr.readline()
            let_builds_end(bob)
            for process in (first, second):
                _, err = process.communicate()
                assert process.returncode == 0, err
    assert "no changes" in bob.cluster.ok("up").err
    assert bob.service_ids() >= {"job", "other"}
    alice.up("--yes")


def test_of_two_commands_that_start_together_both_take_effect(alice: Checkout, bob: Checkout) -> None:
    homes = [Home(operator.home.path, {"SIRIKATA_CLUSTER_LOCK_WAIT": "900"}) for operator in (alice, bob)]
    for name in "abcdef":
        commands = [
            replace(home, environment=home.environment | {f"{name}{number}": "value"}).start(
                "secrets.set", NAME, f"{name}{number}"
            )
            for number, home in enumerate(homes)
        ]
        for process in commands:
            _, err = process.communicate()
            assert process.returncode == 0, err
    alice.cluster.ok("cluster.adopt")
    names = {secret["name"] for secret in json.loads(alice.cluster.ok("secrets.list", "--json").out)}
    assert names >= {f"{name}{number}" for name in "abcdef" for number in (0, 1)}


@pytest.mark.parametrize("fate", [signal.SIGKILL, signal.SIGSTOP], ids=["killed", "frozen"])
def test_a_dead_holder_loses_the_lock_within_a_minute(alice: Checkout, bob: Checkout, fate: int) -> None:
    with holding(bob) as process:
        process.send_signal(fate)
        let_builds_end(bob)
        try:
            replace(alice, home=Home(alice.home.path, {"SIRIKATA_CLUSTER_LOCK_WAIT": "60"})).up("--yes")
        finally:
            process.send_signal(signal.SIGCONT)
        process.communicate()
        assert process.returncode != 0
    assert alice.steps() == bob.steps() == []


def test_a_cluster_without_quorum_is_repaired_from_an_empty_home(alice: Checkout) -> None:
    entry = sign(alice)
    for index in (1, 2):
        assert machine("off", alice.cluster.id, f"node{index}").exit == 0
    dave = alice.colleague("dave")
    dave.up()
    assert entry in dave.page()["entries"]


@pytest.mark.last
def test_the_size_follows_the_file_and_a_stale_home_learns_of_it(alice: Checkout, bob: Checkout) -> None:
    bob.edit("size: 3", "size: 4\nquorum-device: own")
    assert "earlier command" not in bob.fab("plan").out
    bob.up()
    assert "Qdevice" in bob.cluster.machine(3).said("corosync-quorumtool -s")
    assert "4 of 4 nodes online" in alice.cluster.ok("up").out
    assert "node3" in alice.fab("up").err
    assert "3 of 3 nodes online" in alice.up("--yes").out
    bob.file.write_text(alice.file.read_text())


@pytest.mark.last
def test_the_file_rebuilds_a_cluster_that_has_lost_all_machines(alice: Checkout, bob: Checkout) -> None:
    sign(alice)
    alice.cluster.ok("down", "--delete-data")
    refused = alice.fab("up")
    assert (refused.exit, "db: create it again, empty" in refused.err) == (2, True), refused
    alice.up("--yes")
    assert alice.page()["entries"] == []
    assert alice.steps() == []
    # Bob knows none of these machines.
    assert "no changes" in bob.cluster.ok("up").err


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

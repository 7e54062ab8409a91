"""Several operators manage one cluster from its file."""

import base64
import gzip
import json
import os
import signal
import subprocess
from dataclasses import replace

import pytest

from fabfile.core.team import lock
from fabfile.core.team.record import FORMAT

from . import test_cluster_file
from .checkout import NAME, Checkout, deploy_from_an_empty_home
from .lab import Home, eventually, machine
from .test_cluster_file import sign

pytestmark = pytest.mark.usefixtures("real_machines")
alice = test_cluster_file.alice


@pytest.fixture(scope="module")
def bob(alice: Checkout) -> Checkout:
    return deploy_from_an_empty_home(alice)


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


def holding(operator: Checkout) -> "subprocess.Popen[str]":
    """Start a deployment whose build waits for a file, and wait until it has come that far."""
    nodes = [operator.cluster.machine(index) for index in range(3)]
    for node in nodes:
        node.said("rm -f /run/lock/building /run/go")
    build = f"touch /run/lock/building; until [ -e /run/go ]; do sleep 0.2; done # {os.urandom(4).hex()}"
    arguments = (
        "job",
        "/usr/bin/sleep infinity",
        f"--source={operator.folder}/guestbook",
        f"--build={build}",
    )
    process = operator.home.start("service.add", NAME, *arguments)
    eventually(
        lambda: nodes[0].sudo("test -e /run/lock/building").exit == 0, within=60, what="the build runs"
    )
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
    assert "db: create it, empty" in alice.up().err
    assert alice.page()["entries"] == []
    assert alice.steps() == []
    # Bob knows none of these machines.
    assert "no changes" in bob.cluster.ok("up").err

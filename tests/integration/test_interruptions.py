"""Commands that end without cleaning up, or that would stop a service in vain, and what the status says."""

import signal
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import pytest

from . import troubled
from .lab import BUSY, eventually
from .stores import Stores
from .troubled import SLEEP, kept_row, places

pytestmark = pytest.mark.usefixtures("real_machines")

site = troubled.site

SUSPENDED = "a command has stopped notes for a while"
DIE_IN_PAUSE = """
import os
from sirikata_node.service import pause
with pause.paused(["app"], 120):
    os.kill(os.getpid(), 9)
"""


def problems(site: Stores) -> str:
    return "\n".join(site.cluster.status()["problems"])


@contextmanager
def used_by_a_command(site: Stores, service: str) -> Iterator[None]:
    def run_everywhere(command: str) -> str:
        return "".join(site.machine(node).sudo(f"{command} -fx 'sleep 7777'").out for node in site.nodes)

    with ThreadPoolExecutor() as pool:
        pool.submit(site.cluster.fab, "service.run", service, "sleep 7777", timeout=900)
        try:
            eventually(lambda: run_everywhere("pgrep"), within=30, what="the command runs")
            yield
        finally:
            run_everywhere("pkill")


@contextmanager
def copying(site: Stores) -> Iterator[subprocess.Popen[str]]:
    """An `up` that has stopped `notes` to give it a disk, and waits for another user of its files."""
    site.document["volumes"]["notes"] = {"disk": "100M"}
    assert site.steps()
    site.document["volumes"]["notes"] = {}
    with used_by_a_command(site, "notes"):
        command = site.cluster.home.start("up", f"--file={site.folder}/cluster.yaml")
        try:
            eventually(lambda: not places(site, "notes"), within=60, what="the service is stopped")
            yield command
        finally:
            command.kill()
            command.communicate()


# A stopped process is what the nodes see of a computer that has lost its connection.
@pytest.mark.parametrize("ending", [signal.SIGHUP, signal.SIGTERM, signal.SIGKILL, signal.SIGSTOP])
def test_a_service_returns_by_itself_when_the_command_that_has_stopped_it_is_gone(
    site: Stores, ending: signal.Signals
) -> None:
    with copying(site) as command:
        command.send_signal(ending)
        seconds = eventually(lambda: places(site, "notes"), within=70, what="the service returns")
    print(f"{ending.name}: it has returned after {seconds:.0f} s")
    assert SUSPENDED not in problems(site)
    assert site.steps() == []


def test_without_that_return_the_status_and_an_alert_name_the_command_that_starts_it(site: Stores) -> None:
    with copying(site):
        # As if that node had restarted.
        for node in site.nodes:
            site.machine(node).said("systemctl stop 'sirikata-suspension-*'")

    remedy = f"start notes: fab up {site.cluster.name}"
    assert SUSPENDED in problems(site)
    assert remedy in problems(site)
    eventually(lambda: remedy in site.cluster.ok("cluster.timeline").out, within=100, what="an alert")
    assert "an interrupted command has left it stopped" in site.cluster.ok("up").err
    assert places(site, "notes")
    assert SUSPENDED not in problems(site)


def test_a_database_whose_restore_was_killed_is_named_and_up_starts_it(site: Stores) -> None:
    stopped = "a command has stopped db for a while"
    command = site.cluster.home.start("postgresql.restore", site.cluster.name, "db")
    is_suspended = "cibadmin --query --scope=resources | grep -q sirikata-suspended"
    eventually(lambda: site.machine("node0").sudo(is_suspended).exit == 0, within=60, what="it is stopped")
    command.kill()
    command.communicate()

    assert stopped in problems(site)
    remedy = f"start db: fab up {site.cluster.name}"
    eventually(lambda: remedy in site.cluster.ok("cluster.timeline").out, within=100, what="an alert")
    site.cluster.ok("up")
    assert stopped not in problems(site)
    assert kept_row(site) == "42"


def test_a_data_folder_has_its_first_backup_in_the_plan_and_an_interrupted_save_is_named(
    site: Stores,
) -> None:
    site.machine("node2").said("mkdir /srv/ledger; head -c 200M /dev/urandom >/srv/ledger/rows")
    site.document["services"]["ledger"] = {
        "command": SLEEP,
        "on": 2,
        "failover": False,
        "data": "/srv/ledger",
    }
    assert "ledger: make a backup of its data" in site.fab("plan").out
    assert "ledger: make a backup of its data" in site.up().err
    assert site.steps() == []

    command = site.cluster.home.start("cluster.nodes.terminate", site.cluster.name, "--index=2")
    eventually(lambda: not places(site, "ledger"), within=60, what="the service is stopped")
    command.kill()
    command.communicate()
    assert "a command has stopped ledger for a while" in problems(site)
    site.cluster.ok("up")
    assert places(site, "ledger") == ["node2"]

    del site.document["services"]["ledger"]
    site.up("--yes", "--delete-data")


@pytest.mark.parametrize("ending", ["killed", "restarted"])
def test_a_service_that_ends_during_the_pause_of_a_dead_backup_starts_again(
    site: Stores, ending: str
) -> None:
    node = site.machine(places(site, "app")[0])
    pid = node.said("systemctl show --value --property=MainPID sirikata-service-app")
    package = "$(grep -o '/usr/lib/sirikata-cluster/python/[^\"]*' /usr/lib/sirikata-cluster/launch)"
    node.sudo(f"cat | PYTHONPATH={package} python3", DIE_IN_PAUSE.encode())
    assert "frozen 1" in node.said(
        f"cat /sys/fs/cgroup$(cut -d: -f3 /proc/{pid}/cgroup | tail -n 1)/cgroup.events"
    )

    if ending == "killed":
        node.said(f"kill -KILL {pid}")
    else:
        assert site.cluster.ok("service.restart", "app").seconds < 4 * BUSY
    eventually(lambda: node.sudo(f"kill -0 {pid}").exit, within=2, what="systemd notices its end")
    node.said(f"timeout {2 * BUSY} systemctl show --property=Version")
    eventually(lambda: places(site, "app"), within=10, what="it runs again")
    node.said("systemctl stop 'sirikata-pause-*'")
    site.cluster.ok("service.cleanup", "app")


def test_a_start_claims_its_disk_once(site: Stores) -> None:
    node = site.machine(places(site, "rows")[0])
    began = node.said("date +@%s.%6N")
    site.cluster.ok("service.restart", "rows")
    assert node.said(f"journalctl -q --since={began}").count("Started sirikata-volumes-claim-") == 1


def test_a_scratch_folder_of_a_container_has_the_mode_that_it_names(site: Stores) -> None:
    assert site.run("search", "/busybox stat -c %a /conf /tmp").out.split() == ["755", "1777"]


def test_a_service_does_not_stop_for_a_move_while_a_command_uses_its_disk(site: Stores) -> None:
    [holder] = places(site, "rows")
    target = site.others(holder)[0]
    process = "systemctl show --property=MainPID sirikata-service-rows"
    before = site.machine(holder).said(process)
    with used_by_a_command(site, "rows"):
        refused = site.cluster.fab("service.move", "rows", target.removeprefix("node"))
    assert (refused.exit, "still uses the disk rows" in refused.err) == (1, True), refused
    assert site.machine(holder).said(process) == before

    site.cluster.ok("service.move", "rows", target.removeprefix("node"))
    assert places(site, "rows") == [target]


def test_a_full_disk_is_a_problem(site: Stores) -> None:
    assert "No space left" in site.run("rows", "cat /dev/zero >/srv/rows/zeros").err
    assert "the disk rows has only 0 MiB left" in problems(site)
    assert site.run("rows", "rm /srv/rows/zeros").exit == 0
    assert "the disk rows" not in problems(site)


def test_up_does_not_call_a_cluster_up_whose_service_has_failed_on_all_nodes(site: Stores) -> None:
    command = "/bin/sh -c 'test ! -e /run/broken && exec sleep infinity'"
    site.document["services"]["brittle"] = {"command": command}
    assert "is up" in site.up().err
    for node in site.nodes:
        site.machine(node).said("touch /run/broken; systemctl kill sirikata-service-brittle || :")

    def has_failed_everywhere() -> bool:
        failures = "\n".join(site.cluster.status()["failures"])
        return all(node in failures for node in site.nodes)

    eventually(has_failed_everywhere, within=60, what="it has failed on all nodes")
    done = site.fab("up")
    del site.document["services"]["brittle"]
    site.up("--yes")
    assert f"{site.cluster.name} runs without brittle: no changes" in done.err
    assert done.exit == 1


def test_up_waits_until_a_service_that_loses_its_copies_runs_once(site: Stores) -> None:
    service = {"command": "/bin/sh -c 'trap \"\" TERM; exec sleep infinity'", "stop-timeout": 12}
    site.document["services"]["stubborn"] = service | {"copies": "all"}
    site.up()

    site.document["services"]["stubborn"] = service
    done = site.fab("up")
    running = places(site, "stubborn")
    del site.document["services"]["stubborn"]
    site.up("--yes")
    assert (done.exit, len(running)) == (0, 1), done

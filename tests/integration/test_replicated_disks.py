"""A replicated disk keeps every commit of MariaDB and SQLite through faults and commands."""

import signal
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import pytest

from ..campaign.faults import black_out
from .banking import IMAGE, Bank, described
from .lab import Home, eventually
from .stores import FAULTS, LOSE_REPLICA
from .wiki import search

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(2400)]

HOME = "/var/lib/sirikata-volumes/mount/volumes"
# It stands for a busy node, on which a command takes long to start.
SLOW_SYSTEMD_RUN = b"""#!/bin/sh
case "$*" in *"Run of slow"*) sleep 7777 ;; esac
exec /usr/bin/systemd-run "$@"
"""


@pytest.fixture(scope="module")
def opened(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Bank]:
    made = described(home, tmp_path_factory.mktemp("bank"), suite)
    made.up()
    yield made
    made.cluster.ok("down", "--delete-data")


@pytest.fixture
def bank(opened: Bank) -> Iterator[Bank]:
    with opened.writing():
        opened.await_protected()
        opened.await_commit()
        yield opened


def test_commands_and_migrations_follow_the_disk_and_a_second_home_has_nothing_to_change(
    bank: Bank, tmp_path: Path
) -> None:
    bank.cluster.ok("service.move", "bank", "2")
    view = bank.view()
    assert (view["node"], view["disk"]) == ("node2", 200 << 20)
    assert 20 << 20 < view["size"] < view["disk"] - view["free"]

    before = int(bank.run("bank", "wc -l </srv/bank/migrations").out)
    bank.cluster.ok("service.migrate", "bank")
    assert int(bank.run("bank", "wc -l </srv/bank/migrations").out) == before + 1
    bank.require_all_commits()
    bank.up("--yes")
    assert "no changes" in bank.up(home=replace(bank.cluster.home, path=tmp_path)).err


def test_a_returning_replica_moves_the_service_without_a_failure(bank: Bank) -> None:
    bank.cluster.ok("service.cleanup", "bank")
    holder = bank.await_commit()
    with bank.lost(bank.others(holder)[0], "cable pulled"):
        eventually(lambda: bank.view()["state"] == "degraded", within=20, what="the status notices it")
        assert bank.await_commit() == holder

    bank.await_commit(not_on=holder)
    bank.await_protected()
    bank.require_all_commits()
    assert bank.cluster.status()["failures"] == []
    assert "sirikata.disk" not in bank.machine(holder).said("cibadmin --query --scope=constraints")


@pytest.mark.parametrize("fault", FAULTS)
def test_no_commit_is_lost_with_the_holder_or_at_its_return(bank: Bank, fault: str) -> None:
    with bank.lost(bank.await_commit(), fault):
        bank.require_all_commits()
    bank.await_protected()
    bank.require_all_commits()


def test_an_unfinished_write_is_settled_without_rewriting_the_empty_space(bank: Bank) -> None:
    holder = bank.await_commit()
    with bank.lost(holder, "power cut", amid_write=True):
        bank.require_equal_replicas(bank.others(holder))
    bank.await_protected()
    bank.require_all_commits()
    bank.require_equal_replicas(bank.nodes)
    for node in bank.nodes:
        assert "unwritten" in bank.machine(node).said(f"filefrag -v {IMAGE}")


def test_a_disk_fails_over_while_the_nodes_have_no_room_for_volumes(bank: Bank) -> None:
    holder = bank.await_commit()
    survivors = [bank.machine(node) for node in bank.others(holder)]
    filler = "/var/lib/sirikata-volumes/filler"
    try:
        for machine in survivors:
            free, total = machine.said(f"df -B1 --output=avail,size {IMAGE} | tail -n 1").split()
            machine.said(f"fallocate --length={int(free) - int(total) * 7 // 100} {filler}")
        probe = f"fallocate --keep-size --length=1 {HOME}/rows/owner"
        eventually(lambda: survivors[0].sudo(probe).exit, within=15, what="the replicas are full")
        with bank.lost(holder, "power cut", amid_write=True):
            bank.require_all_commits()
    finally:
        for machine in survivors:
            machine.said(f"rm -f {filler}")


def test_a_trimmed_disk_gets_its_space_back(bank: Bank) -> None:
    trimmed = bank.machine(bank.await_commit()).said("fstrim -v /var/lib/sirikata-volumes/disks/rows")
    assert "MiB" in trimmed
    bank.await_allocated()
    bank.require_all_commits()


def test_two_nodes_have_every_commit_after_a_blackout(bank: Bank) -> None:
    holder = bank.await_commit()
    black_out([bank.victim(node) for node in bank.nodes])
    try:
        for node in bank.others(holder):
            assert bank.victim(node).switch_on()
        bank.require_all_commits()
    finally:
        assert bank.victim(holder).switch_on()


def test_a_disk_can_be_used_again_while_it_is_being_unmounted(opened: Bank) -> None:
    opened.cluster.ok("service.stop", "bank")
    use = "/usr/lib/sirikata-cluster/launch volumes.disks.use rows echo used"
    done = opened.machine("node0").sudo(f"for _ in $(seq 8); do {use}; done")
    opened.cluster.ok("service.start", "bank")
    assert done.out.split() == ["used"] * 8, done


def test_a_client_that_hangs_is_replaced(bank: Bank) -> None:
    holder = bank.machine(bank.await_commit())
    pid = holder.said("pgrep --full '^glusterfs .*volumes-disks/rows/'")
    holder.said(f"kill -STOP {pid}")
    eventually(lambda: holder.sudo(f"kill -0 {pid}").exit, within=70, what="the client is killed")
    bank.require_all_commits()


def test_an_empty_replica_is_filled_under_writes_and_then_counts(bank: Bank) -> None:
    emptied = bank.others(bank.await_commit())[0]
    bank.machine(emptied).said(LOSE_REPLICA)
    bank.up()
    bank.await_protected()
    bank.await_allocated()
    with bank.lost(bank.others(emptied)[0], "cable pulled"):
        eventually(lambda: bank.view()["state"] == "degraded", within=20, what="the status notices it")
        bank.require_all_commits()


def test_a_roll_waits_for_each_replica(bank: Bank) -> None:
    bank.cluster.ok("cluster.roll", "--reboot", timeout=1800)
    bank.await_protected()
    bank.require_all_commits()


def test_the_disk_grows_and_stays_as_it_is_if_that_does_not_fit(bank: Bank) -> None:
    volume = bank.document["volumes"]["rows"]
    volume["disk"] = "999G"
    planned = bank.fab("plan")
    refused = bank.fab("up")
    volume["disk"] = "250M"
    assert "does not fit" in planned.err, planned
    assert (refused.exit, "does not fit" in refused.err) == (2, True), refused

    bank.up()
    assert (bank.view()["disk"], bank.steps()) == (250 << 20, [])
    bank.require_all_commits()


def test_a_backup_under_writes_restores_one_file_and_then_a_destroyed_file_system(bank: Bank) -> None:
    saved = list(bank.commits)
    bank.cluster.ok("volume.backup", "rows")
    assert 0 < bank.view()["pause"] < 20

    assert bank.run("bank", "rm /srv/bank/migrations").exit == 0
    bank.cluster.ok("volume.restore", "rows", "--path=migrations")
    assert bank.run("bank", "test -w /srv/bank/migrations").exit == 0
    bank.require_all_commits()

    bank.cluster.ok("service.stop", "bank")
    image = f"{HOME}/rows/disk"
    bank.machine("node0").said(f"flock {image} e2fsck -fn {image}")
    bank.machine("node0").said(f"dd if=/dev/zero of={image} bs=1M count=8 conv=notrunc")
    assert "e2fsck has failed" in bank.cluster.fab("volume.restore", "rows").err
    bank.cluster.ok("volume.restore", "rows", "--delete-data")
    bank.commits[:] = saved
    bank.cluster.ok("service.start", "bank")
    bank.require_all_commits()


def test_a_data_folder_moves_onto_a_disk_and_its_files_move_off_it_and_back(opened: Bank) -> None:
    opened.machine("node1").said("mkdir -p /srv/notes && echo kept >/srv/notes/first")
    services = opened.document["services"]
    notes = {"command": "/bin/sleep infinity"}
    bound = {"on": 1, "failover": False}
    services["notes"] = notes | bound | {"data": "/srv/notes"}
    opened.up()

    notes["volumes"] = ["notes:/srv/notes"]
    for keys, disk, kind in ((bound, "100M", "ext4"), ({}, "", "fuse.glusterfs"), ({}, "100M", "ext4")):
        services["notes"] = notes | keys
        opened.document["volumes"]["notes"] = {"disk": disk} if disk else {}
        opened.up()
        seen = opened.run("notes", "cat /srv/notes/first; findmnt -no FSTYPE /srv/notes")
        assert seen.out.split() == ["kept", kind], seen


def test_a_volume_gets_its_disk_only_after_the_last_write_of_a_running_command(opened: Bank) -> None:
    opened.document["volumes"]["late"] = {}
    opened.document["services"]["late"] = {"command": "/bin/sleep infinity", "volumes": ["late:/srv/late"]}
    opened.up()

    opened.document["volumes"]["late"] = {"disk": "100M"}
    node = opened.machine("node2")
    script = "sleep 7777 || echo kept >/srv/late/last"
    with ThreadPoolExecutor() as pool:
        command = pool.submit(opened.cluster.ok, "service.run", "late", script, "--on=2", timeout=900)
        eventually(lambda: node.sudo("pgrep -fx 'sleep 7777'").out, within=30, what="the command runs")
        refused = opened.fab("up")
        node.said("pkill -fx 'sleep 7777'")
        command.result()
    assert (refused.exit, "still uses the volume late" in refused.err) == (1, True), refused

    opened.up()
    assert opened.view("late")["disk"] == 100 << 20
    assert opened.run("late", "cat /srv/late/last").out == "kept\n"


@contextmanager
def paused_copy(bank: Bank, volume: str) -> Iterator[None]:
    """Hold up a copy or a restore once it has read the files.  That stands for a volume with many more."""
    node = bank.machine("node0")
    action = "--full 'launch volumes.admin (copy|commit)$'"
    worker = f"--full '^(cp|find) .*/{volume}.incoming/'"
    # One script watches all the time: the worker runs for a shorter time than eventually() pauses.
    pause = f"for _ in $(seq 3000); do pgrep {worker} && exec pkill -STOP {action}; sleep 0.1; done"
    assert node.said(pause), "the action was not seen"
    node.said(f"while pgrep {worker}; do sleep 0.2; done")
    try:
        yield
    finally:
        node.said(f"pkill -CONT {action}; while pgrep {action}; do sleep 0.2; done")


def test_a_command_that_starts_during_the_copy_onto_a_disk_keeps_its_writes(opened: Bank) -> None:
    opened.document["volumes"]["amid"] = {}
    opened.document["services"]["amid"] = {"command": "/bin/sleep infinity", "volumes": ["amid:/srv/amid"]}
    opened.up()
    assert opened.run("amid", "cd /srv/amid && touch $(seq 200)").exit == 0

    opened.document["volumes"]["amid"] = {"disk": "100M"}
    with ThreadPoolExecutor() as pool:
        command = pool.submit(opened.fab, "up")
        with paused_copy(opened, "amid"):
            opened.cluster.ok("service.run", "amid", "echo kept >/srv/amid/last", "--on=2")
    refused = command.result()

    opened.up()
    assert opened.run("amid", "cat /srv/amid/last").out == "kept\n"
    assert opened.view("amid")["disk"] == 100 << 20
    assert (refused.exit, "during the copy" in refused.err) == (1, True), refused


def test_a_copy_notices_a_command_that_has_not_mounted_its_volume_yet(opened: Bank) -> None:
    opened.document["volumes"]["slow"] = {}
    opened.document["services"]["slow"] = {"command": "/bin/sleep infinity", "volumes": ["slow:/srv/slow"]}
    opened.up()

    opened.document["volumes"]["slow"] = {"disk": "100M"}
    node = opened.machine("node2")
    assert node.sudo("install /dev/stdin /usr/local/bin/systemd-run", stdin=SLOW_SYSTEMD_RUN).exit == 0
    script = "echo kept >/srv/slow/last"
    with ThreadPoolExecutor() as pool:
        command = pool.submit(opened.cluster.ok, "service.run", "slow", script, "--on=2", timeout=900)
        try:
            eventually(lambda: node.sudo("pgrep -fx 'sleep 7777'").out, within=30, what="the command waits")
            refused = opened.fab("up")
        finally:
            node.said("rm /usr/local/bin/systemd-run; pkill -fx 'sleep 7777'")
    assert (refused.exit, "still uses the volume slow" in refused.err) == (1, True), refused
    command.result()

    opened.up()
    assert opened.view("slow")["disk"] == 100 << 20
    assert opened.run("slow", "cat /srv/slow/last").out == "kept\n"


@pytest.mark.parametrize("task", ["restore", "up"])
def test_an_interrupted_copy_or_restore_replaces_no_file_afterwards(opened: Bank, task: str) -> None:
    name = f"cut-{task}"
    opened.document["volumes"][name] = {"backup": str(opened.folder / "backups")}
    opened.document["services"][name] = {"command": "/bin/sleep infinity", "volumes": [f"{name}:/srv/cut"]}
    opened.up()
    assert opened.run(name, "cd /srv/cut && touch $(seq 200)").exit == 0
    if task == "up":
        opened.document["volumes"][name]["disk"] = "100M"
        assert opened.steps()
        command = opened.cluster.home.start("up", f"--file={opened.folder}/cluster.yaml")
    else:
        opened.cluster.ok("volume.backup", name)
        command = opened.cluster.home.start("volume.restore", opened.cluster.name, name)

    with paused_copy(opened, name):
        command.send_signal(signal.SIGINT)
        assert "Interrupted" in command.communicate(timeout=300)[1]
        assert opened.run(name, "echo kept >/srv/cut/after").exit == 0

    opened.up()
    assert opened.run(name, "cat /srv/cut/after").out == "kept\n"


def test_the_data_folder_of_a_container_moves_onto_a_disk_in_two_steps(opened: Bank) -> None:
    opened.machine("node1").said("mkdir -p /srv/box && echo kept >/srv/box/first")
    services = opened.document["services"]
    box = {"image": search(opened.folder)["image"], "scratch": ["/index"], "stop-timeout": 1}
    bound = {"on": 1, "failover": False, "data": "/srv/box", "data-mount": "/www"}
    services["box"] = box | bound
    opened.up()

    opened.document["volumes"]["box"] = {"disk": "100M"}
    box["volumes"] = ["box:/www"]
    for keys in (bound, {}):
        services["box"] = box | keys
        opened.up()
    opened.cluster.ok("service.move", "box", "2")
    assert opened.run("box", "/busybox cat /www/first").out == "kept\n"
    assert opened.view("box")["node"] == "node2"


def test_the_disk_of_a_container_is_restored_for_a_user_that_the_nodes_lack(opened: Bank) -> None:
    container = {"image": search(opened.folder)["image"], "scratch": ["/index"], "stop-timeout": 1}
    opened.document["services"]["own"] = container | {"user": "4321", "volumes": ["own:/own"]}
    opened.document["volumes"]["own"] = {"disk": "100M", "backup": str(opened.folder / "backups")}
    opened.up()
    assert opened.run("own", "/busybox touch /own/first").exit == 0
    opened.cluster.ok("volume.backup", "own")
    assert opened.run("own", "/busybox rm /own/first").exit == 0

    opened.cluster.ok("volume.restore", "own")
    assert opened.run("own", "/busybox stat -c %u /own/first").out == "4321\n"


@pytest.mark.last
def test_down_and_up_keep_a_disk_with_backups_and_a_shared_one_without(opened: Bank) -> None:
    service = {"command": "/bin/sleep infinity", "volumes": ["shared:/srv/shared"]}
    opened.document["volumes"]["shared"] = {"disk": "100M"}
    opened.document["services"] |= {
        "writer": service,
        "reader": service | {"with": "writer", "extends": "writer"},
    }
    opened.up()
    assert opened.run("writer", "echo kept >/srv/shared/note").exit == 0

    with opened.writing():
        opened.await_commit()
        opened.cluster.ok("down")
    opened.up()
    with opened.writing():
        opened.require_all_commits()
    assert opened.run("reader", "cat /srv/shared/note").out == "kept\n"
    assert opened.view("shared")["disk"] == 100 << 20

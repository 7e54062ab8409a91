"""The scripts that put a corosync.conf and a key into force, on a folder that stands for a node."""

import subprocess
from pathlib import Path

import pytest

from fabfile.core.corosync.status import parse_status
from fabfile.flows.corosync import transaction
from tests.programs import run_with


def conf(version: int) -> str:
    return f"totem {{\n    config_version: {version}\n}}\n"


def test_a_transaction_whose_name_is_hostile_stays_a_name() -> None:
    script = transaction.replace_script("commit", "x; touch /tmp/owned")
    assert "txn='x; touch /tmp/owned'" in script


class Folder:
    """A folder that stands for /etc/corosync, and the programs of a node: enough for the scripts that move
    files.

    running  the config_version that the corosync of this node runs with; None: it does not run
    """

    def __init__(self, path: Path) -> None:
        self.path = path
        self.running: int | None = None

    def run(self, script: str, stdin: bytes = b"") -> subprocess.CompletedProcess[str]:
        runs = "return 1" if self.running is None else f"echo 'totem.config_version (u64) = {self.running}'"
        tools = f"corosync() {{ grep -q '^totem {{' \"$3\"; }}\ncmapctl() {{ {runs}; }}\n"
        tools += "systemctl() { echo inactive; }\n"
        script = script.replace("/etc/corosync", str(self.path)).replace("corosync-cmapctl", "cmapctl")
        return subprocess.run(
            ["sh", "-c", tools + script], input=stdin.decode(), text=True, capture_output=True, check=False
        )

    def stage(self, txn: str, text: str, key: bytes | None = None) -> subprocess.CompletedProcess[str]:
        return self.run(transaction.stage_script(txn), transaction.stage_input(text, key))

    def commit(self, txn: str) -> subprocess.CompletedProcess[str]:
        return self.run(transaction.replace_script("commit", txn))

    def write(self, text: str) -> None:
        (self.path / "corosync.conf").write_text(text)

    def files(self) -> dict[str, str]:
        return {path.name: path.read_text() for path in self.path.iterdir()}


@pytest.fixture
def folder(tmp_path: Path) -> Folder:
    return Folder(tmp_path)


OLD, NEW = conf(1), conf(2)


def test_a_transaction_replaces_the_file_and_leaves_nothing(folder: Folder) -> None:
    folder.write(OLD)
    assert folder.stage("t1", NEW).stdout == "active=no\n"
    assert folder.files() == {"corosync.conf": OLD, "corosync.conf.new-t1": NEW}
    for _ in range(2):
        assert folder.commit("t1").returncode == 0
        assert folder.files() == {"corosync.conf": NEW, "corosync.conf.rollback-t1": OLD}
    folder.run(transaction.replace_script("finish"))
    assert folder.files() == {"corosync.conf": NEW}


@pytest.mark.parametrize("committed", [True, False])
def test_a_rollback_restores_the_old_file_wherever_the_transaction_was(
    folder: Folder, committed: bool
) -> None:
    folder.write(OLD)
    folder.stage("t1", NEW)
    if committed:
        folder.commit("t1")
    for _ in range(2):
        assert folder.run(transaction.replace_script("rollback", "t1")).returncode == 0
        assert folder.files() == {"corosync.conf": OLD}


def test_a_rollback_of_the_first_file_leaves_none(folder: Folder) -> None:
    folder.stage("t1", NEW)
    folder.commit("t1")
    folder.run(transaction.replace_script("rollback", "t1"))
    assert folder.files() == {}


def test_a_file_that_corosync_refuses_is_not_staged(folder: Folder) -> None:
    assert "corosync refuses" in folder.stage("t1", "nonsense").stderr
    assert folder.files() == {}
    assert "no corosync.conf is staged" in folder.commit("t1").stderr


@pytest.mark.parametrize(
    ("running", "kept"),
    [
        pytest.param(1, OLD, id="it never reloaded: the old file is what runs"),
        pytest.param(2, NEW, id="it had reloaded: the new file is what runs"),
        pytest.param(None, NEW, id="nothing runs: the last file stays"),
    ],
)
def test_a_transaction_that_was_cut_off_is_repaired_by_the_next(
    folder: Folder, running: int | None, kept: str
) -> None:
    folder.write(OLD)
    folder.stage("t1", NEW)
    folder.commit("t1")
    folder.running = running
    folder.stage("t2", conf(3))
    assert folder.files() == {"corosync.conf": kept, "corosync.conf.new-t2": conf(3)}


def test_a_key_changes_with_the_file_and_only_where_it_is_another(folder: Folder) -> None:
    folder.write(OLD)
    (folder.path / "authkey").write_text("first")
    folder.stage("t1", OLD, b"first")
    assert "authkey.new-t1" not in folder.files()
    folder.stage("t2", NEW, b"second")
    assert (folder.path / "authkey.new-t2").stat().st_mode & 0o777 == 0o400
    for _ in range(2):
        folder.commit("t2")
        assert (folder.files()["authkey"], folder.files()["authkey.rollback-t2"]) == ("second", "first")
    folder.run(transaction.replace_script("finish"))
    assert folder.files() == {"authkey": "second", "corosync.conf": NEW}


@pytest.mark.parametrize(
    ("running", "kept"),
    [
        pytest.param(1, "first", id="it never reloaded: the old key is what runs"),
        pytest.param(2, "second", id="it had reloaded: the new key is what runs"),
    ],
)
def test_the_key_of_a_transaction_that_was_cut_off_is_the_one_that_runs(
    folder: Folder, running: int, kept: str
) -> None:
    folder.write(OLD)
    (folder.path / "authkey").write_text("first")
    folder.stage("t1", NEW, b"second")
    folder.commit("t1")
    folder.running = running
    folder.stage("t2", conf(3))
    assert folder.files()["authkey"] == kept


def test_a_rollback_restores_the_old_key(folder: Folder) -> None:
    folder.write(OLD)
    (folder.path / "authkey").write_text("first")
    folder.stage("t1", NEW, b"second")
    folder.commit("t1")
    folder.run(transaction.replace_script("rollback", "t1"))
    assert folder.files() == {"authkey": "first", "corosync.conf": OLD}


@pytest.mark.parametrize("answers", [True, False])
def test_a_new_key_is_verified_by_pings_that_come_back(answers: bool, tmp_path: Path) -> None:
    """Node 3 has lost the others, which corosync has not noticed yet."""
    count = tmp_path / "count"
    count.write_text("7")
    programs = {
        "corosync": "",
        "systemctl": "echo active",
        "journalctl": "",
        "corosync-quorumtool": "printf 'Quorate: Yes\\n 1 1 a\\n 2 1 b\\n 3 1 c\\n'",
        "corosync-cfgtool": "",
        "corosync-cmapctl": f"""[ "$1" != -g ] || exit 1
        [ "$1" = -m ] || {{
            echo 'totem.config_version (u64) = 5'; echo 'runtime.votequorum.this_node_id (u32) = 1'; exit; }}
        now=$(($(cat {count}) + 1)); echo $now >{count}
        echo "stats.knet.node2.link0.rx_pong_packets (u64) = $now"
        echo "stats.knet.node3.link0.rx_pong_packets (u64) = {"$now" if answers else 7}\"""",
    }
    verify = transaction.verify_script(5, [1, 2, 3], rekeyed=True, seconds=60 if answers else 2)
    done = run_with(programs, verify.replace("/etc/corosync", str(tmp_path)), tmp_path)
    assert done.returncode == int(not answers)
    assert ("node id 3 does not answer with the new key\n" in done.stderr) != answers
    assert parse_status(done.stdout).members == (1, 2, 3)

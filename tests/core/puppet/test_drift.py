"""What has changed on a machine since the last run of its agent, on programs that stand for its own."""

import os
import shutil
import subprocess
import time
from pathlib import Path

import pytest

from fabfile.core.puppet import master, runs
from fabfile.core.puppet.files import File
from fabfile.core.result import Result
from tests.builders import spec
from tests.paths import ROOT
from tests.programs import run_with

FILES = ROOT / "data/puppet/modules/sirikata_cluster/files"
SYSTEMCTL = """case $* in
  *--value*) echo "$AGENT" ;;
  *) printf 'Id=redis-server.service\\nActiveState=%s\\n' "$(cat FOLDER/redis-server)" ;;
esac"""


class Machine:
    """A machine whose agent manages a file, one that is absent, and redis-server."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.file = folder, folder / "managed"
        self.file.write_text("as Puppet wants it")
        (folder / "redis-server").write_text("active")
        self.packages = folder / "status"
        self.packages.write_text("puppet")
        self.users = folder / "passwd"
        self.users.write_text("root\napp\n")
        (folder / "group").write_text("root\n")
        (folder / "state").mkdir()
        (folder / "state" / "resources.txt").write_text(
            f"file[{self.file}]\nfile[{folder}/absent]\nservice[redis-server]\nexec[x]\n"
        )

    def moved(self, script: str) -> str:
        """The script with this machine's paths."""
        for path in ("/run/sirikata-cluster", "/var/cache/puppet", "/var/lib/dpkg"):
            script = script.replace(path, str(self.folder))
        return script.replace("/etc/", f"{self.folder}/")

    def run(self, catalog: str, then: str = "drift") -> list[str]:
        script = self.moved(f"catalog={catalog}\n{(FILES / 'applied.sh').read_text()}\n{then}\n")
        done = run_with({"systemctl": SYSTEMCTL.replace("FOLDER", str(self.folder))}, script, self.folder)
        assert done.stderr == ""
        return done.stdout.splitlines()


@pytest.fixture
def machine(tmp_path: Path) -> Machine:
    found = Machine(tmp_path)
    assert found.run("v1") == ["its agent has not run since the machine has started"]
    found.run("v1", then="remember")
    assert found.run("v1") == []
    return found


def test_another_catalog_is_due(machine: Machine) -> None:
    assert machine.run("v2") == ["v2"]


def test_another_catalog_is_named_by_what_it_means() -> None:
    found = runs.drift("4f1c", {}).answer("node0", Result(exit=0, out="4f1c\n/etc/hosts\n", err=""))
    assert found == ("the master's files have changed", "/etc/hosts")


def test_what_somebody_changed_is_seen(machine: Machine) -> None:
    time.sleep(0.02)  # the file system's clock
    machine.file.write_text("as somebody else wants it")
    assert machine.run("v1") == [str(machine.file)]
    machine.file.unlink()
    assert machine.run("v1") == [f"{machine.file} is absent"]


def test_an_accepted_installation_hides_no_other_change(machine: Machine) -> None:
    time.sleep(0.02)  # the file system's clock
    machine.file.write_text("as somebody else wants it")
    machine.packages.write_text("puppet postgresql")
    assert machine.run("v1") == [str(machine.file), str(machine.packages)]

    machine.run("v1", then="accept_installations")
    assert machine.run("v1") == [str(machine.file)]

    time.sleep(0.02)
    machine.packages.write_text("postgresql")
    assert machine.run("v1", then="installations") == [str(machine.packages)]
    machine.run("v1", then="remember")
    assert machine.run("v1") == []


@pytest.mark.parametrize("by_hand", [False, True], ids=["alone", "after a manual one"])
def test_the_installation_of_a_program_is_no_drift(machine: Machine, by_hand: bool) -> None:
    """As that of rsync before the first backup of a disk."""
    program = machine.folder / "own-installation"
    shutil.copy(FILES / program.name, program)
    (machine.folder / "applied.sh").write_text(machine.moved((FILES / "applied.sh").read_text()))
    time.sleep(0.02)  # the file system's clock
    if by_hand:
        machine.packages.write_text("puppet vim")

    subprocess.run([program, "touch", machine.packages], check=True)
    assert machine.run("v1") == ([str(machine.packages)] if by_hand else [])


def test_a_missing_user_is_seen_but_not_the_new_account_of_a_service(machine: Machine) -> None:
    machine.users.write_text("root\napp\nservice-web\n")
    assert machine.run("v1") == []
    machine.users.write_text("root\nservice-web\n")
    assert machine.run("v1") == [str(machine.users)]


def test_a_service_that_was_stopped_is_seen(machine: Machine) -> None:
    (machine.folder / "redis-server").write_text("inactive")
    assert machine.run("v1") == ["Id=redis-server.service ActiveState=inactive"]


def test_a_master_says_which_of_its_files_differ(tmp_path: Path) -> None:
    module = tmp_path / "environments/demo_3f2a/modules/sirikata_cluster"
    module.mkdir(parents=True)
    (module / "stray").touch()
    files = [File(path=str(module / name), content=name.encode()) for name in ("right", "wrong", "missing")]
    (module / "right").write_text("right")
    (module / "wrong").write_text("other")
    script = master.drift(spec(), files).script.replace(
        f"module={master.module_folder(spec(), master.Layout())}", f"module={module}"
    )
    stat = 'shift 2; for path; do echo "644 root root $path"; done'
    done = run_with({"stat": stat, "bash": "exit 0"}, script, tmp_path, "")
    assert os.path.commonpath(done.stdout.split()) == str(module)
    assert {Path(path).name for path in done.stdout.split()} == {"wrong", "missing", "stray"}

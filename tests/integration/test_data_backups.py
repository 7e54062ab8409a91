"""Debian's MariaDB in a `data` folder is backed up under writes, and returns after the loss of its disk."""

import json
import time
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import pytest

from .lab import Done, Machine, eventually, machine
from .team import Team, new_team

pytestmark = pytest.mark.timeout(1500)

FOLDER = "/srv/ledger"
CLIENT = "/usr/bin/mariadb --no-defaults --socket=/tmp/ledger.sock --skip-column-names"
# Each start with an empty folder leaves a trace outside of it.
SERVER = f"""#!/bin/sh
set -e
options="--no-defaults --user=nobody --datadir={FOLDER} --innodb-log-file-size=8M"
[ -d {FOLDER}/mysql ] || {{ touch /srv/started-empty; mariadb-install-db $options; }}
exec /usr/sbin/mariadbd $options --skip-networking --socket=/tmp/ledger.sock
"""
SCHEMA = "create table debits (n serial); create table credits (n serial)"
WRITER = f"""#!/bin/sh
while echo 'begin; insert into debits values (); insert into credits values (); commit; do sleep(0.01);'
do :; done | {CLIENT} test
"""
# The backup's process dies in its pause.
DIE_IN_PAUSE = """
import os
from sirikata_node.service import pause
with pause.paused(["ledger"], 15):
    os.kill(os.getpid(), 9)
"""


@dataclass
class Ledger:
    team: Team
    document: dict[str, Any]

    @property
    def service(self) -> dict[str, Any]:
        return self.document["services"]["ledger"]

    def up(self, *flags: str, operator: str = "alice") -> Done:
        path = self.team.folder / "cluster.yaml"
        path.write_text(json.dumps(self.document))
        home = self.team.home(operator)
        home.environment["BACKUP_KEY"] = "a key of sufficient length"
        done = home.fab("up", f"--file={path}", *flags)
        assert done.exit == 0, done
        return done

    def status(self) -> dict[str, Any]:
        return json.loads(self.team.ok("alice", "cluster.status", self.team.name, "--json").out)

    @property
    def node(self) -> Machine:
        [node] = [node for node in self.team.machines() if node.name == "node1"]
        return node

    def ask(self, statement: str) -> str:
        return self.node.said(f"{CLIENT} test --execute='{statement}'")

    def rows(self) -> int:
        """The number of whole transactions in intact tables."""
        assert self.ask("check table debits, credits").count("OK") == 2
        debits, credits = self.ask("select (select count(*) from debits), count(*) from credits").split()
        assert debits == credits
        return int(debits)

    def pid(self) -> str:
        return self.node.said("pgrep -x mariadbd")

    def start_writing(self) -> None:
        before = self.rows()
        self.node.said(
            "systemctl is-active writer || systemd-run --collect --unit=writer /usr/local/bin/writer"
        )
        eventually(lambda: self.rows() > before, within=30, what="the writer commits")

    def back_up_with(self, pause: int) -> int:
        """Make a backup under writes by changing the pause.  Returns the rows that it must have."""
        self.start_writing()
        acknowledged = self.rows()
        self.service["backup-pause"] = pause
        assert "ledger: make a backup of its data" in self.up().err
        return acknowledged


@pytest.fixture(scope="module")
def ledger(real_machines: None, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Ledger]:
    """A running cluster without backups, which then gets them."""
    folder = tmp_path_factory.mktemp("ledger")
    scripts = {"ledger": SERVER, "writer": WRITER}
    for name, text in scripts.items():
        (folder / name).write_text(text)
        (folder / name).chmod(0o755)

    team = new_team(folder)
    service = {"command": "/usr/local/bin/ledger", "health": f"{CLIENT} --execute=status", "monitor": 2}
    service["user"] = "root"
    service |= {"on": 1, "failover": False, "data": FOLDER, "start-timeout": 180}
    document = {"name": team.name, "size": 2, "suite": suite, "services": {"ledger": service}}
    document["packages"] = ["mariadb-server-core", "mariadb-client-core", "mariadb-common"]
    document["files"] = [{"path": f"/usr/local/bin/{name}", "source": name, "sudo": True} for name in scripts]
    made = Ledger(team, document)
    try:
        made.up()
        made.ask(SCHEMA)
        made.start_writing()
        made.document["backup"] = {"to": str(folder / "backups"), "key": "BACKUP_KEY"}
        made.up()
        yield made
    finally:
        team.end()


def test_a_backup_pauses_the_service_unasked(ledger: Ledger) -> None:
    ledger.start_writing()
    ledger.service.pop("backup-pause", None)
    ledger.up()

    status = ledger.status()
    [data] = status["data"]
    assert data["consistent"] and 0 < data["pause"] < 20
    assert status["warnings"] == []
    assert "no changes" in ledger.up().err


def test_a_pause_makes_the_backup_consistent_without_a_restart(ledger: Ledger) -> None:
    pid = ledger.pid()
    ledger.back_up_with(pause=21)

    status = ledger.status()
    [data] = status["data"]
    print(data)
    assert data["consistent"] and 0 < data["pause"] < 21
    assert (status["warnings"], status["problems"], ledger.pid()) == ([], [], pid)


def test_a_pause_ends_although_its_backup_is_killed_and_fails_no_probe(ledger: Ledger) -> None:
    pid = ledger.pid()
    package = "$(grep -o '/usr/lib/sirikata-cluster/python/[^\"]*' /usr/lib/sirikata-cluster/launch)"
    ledger.node.sudo(f"cat | PYTHONPATH={package} python3", DIE_IN_PAUSE.encode())
    assert ledger.node.sudo(f"timeout 2 {CLIENT} --execute=status").exit == 124

    eventually(
        lambda: ledger.node.sudo(f"timeout 2 {CLIENT} --execute=status").exit == 0,
        within=30,
        what="it answers",
    )
    assert (ledger.status()["failures"], ledger.pid()) == ([], pid)


def test_the_timer_makes_the_later_backups(ledger: Ledger) -> None:
    ledger.document["backup"] |= {"every": "1h", "keep": "60d"}
    ledger.back_up_with(pause=22)
    [first] = ledger.status()["data"]

    # As if it had been made an hour earlier.
    records = "/var/lib/sirikata-cluster/backups/folders.json"
    ledger.node.said(f"""sed -Ei 's/"time": [0-9.]+/"time": {time.time() - 3600}/' {records}""")
    ledger.node.said("systemctl start sirikata-backups")
    [later] = ledger.status()["data"]
    assert later["backed_up"] > first["backed_up"] and later["consistent"]


def test_a_colleague_replaces_a_lost_machine_and_the_service_never_starts_empty(ledger: Ledger) -> None:
    team = ledger.team
    acknowledged = ledger.back_up_with(pause=23)
    team.ok("bob", "cluster.adopt", team.name)
    machine("remove", ledger.node.cluster_id, "node1")

    done = team.ok("bob", "up", team.name)
    assert "the data of ledger are from the backup of" in done.err
    assert ledger.rows() >= acknowledged
    assert ledger.node.sudo("test -e /srv/started-empty").exit == 1
    assert "no changes" in ledger.up().err


def test_a_running_service_returns_to_its_backup_only_with_consent(ledger: Ledger) -> None:
    team = ledger.team
    acknowledged = ledger.back_up_with(pause=26)
    pid = ledger.pid()
    ledger.node.said("rm /var/lib/sirikata-cluster/backups/folders.json")
    assert "has no record of these backups" in team.refused("alice", "up", team.name)
    assert ledger.pid() == pid

    assert f"which are now in {FOLDER}.replaced-" in ledger.up("--delete-data").err
    assert ledger.rows() >= acknowledged


def test_the_archive_of_a_removal_is_preferred_to_the_older_backup(ledger: Ledger) -> None:
    ledger.back_up_with(pause=24)
    ledger.ask("create table latest (n int)")
    ledger.team.ok("alice", "cluster.nodes.replace", ledger.team.name, "1")

    assert "no changes" in ledger.up().err
    assert ledger.ask("select count(*) from latest") == "0"


@pytest.mark.last
def test_a_new_cluster_gets_the_data_with_nothing_but_the_file_and_the_key(ledger: Ledger) -> None:
    acknowledged = ledger.back_up_with(pause=25)
    ledger.team.end()

    done = ledger.up("--restore", operator="heir")
    assert "the data of ledger are from the backup of" in done.err
    assert "not restored yet" not in done.err
    assert ledger.rows() >= acknowledged
    assert ledger.node.sudo("test -e /srv/started-empty").exit == 1

    ledger.ask("create table since_the_restore (n int)")
    ledger.up("--restore", operator="heir")
    assert ledger.ask("select count(*) from since_the_restore") == "0"

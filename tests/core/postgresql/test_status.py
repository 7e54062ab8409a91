"""The state of a database, from what its nodes say."""

from dataclasses import replace
from datetime import UTC, datetime, timedelta
from typing import Any

import pytest

from fabfile.core.errors import ClusterError, NodeError
from fabfile.core.postgresql.repository import Backup, Repository
from fabfile.core.postgresql.status import DatabaseView, Sight, last_error, view, with_backups
from fabfile.core.spec.database import Database
from tests.builders import spec

DB = Database(id="db", address="198.18.0.100", version=17, databases=("db",))
NODES = ["node0", "node1", "node2"]
STANDBY = Sight(copy="complete", etcd=True, server={"primary": False})
OFF = NodeError("node2", "is off")


def row(node: str, sync_state: str = "sync") -> dict[str, object]:
    return {
        "node": node,
        "state": "streaming",
        "sync_state": sync_state,
        "behind": 0,
        "replay": 0,
        "seconds": 0,
    }


def status(node2: Sight | ClusterError = STANDBY, **changes: Any) -> DatabaseView:
    """A healthy database, with those changes of the primary's answer."""
    copies = [row("node1"), row("node2")]
    server = {"primary": True, "standby_names": "2 (node1,node2)", "asynchronous": [], "copies": copies}
    primary = replace(STANDBY, server=server | changes)
    return view("demo", DB, NODES, {"node0": primary, "node1": STANDBY, "node2": node2})


@pytest.mark.parametrize(
    ("changes", "state", "risk"),
    [
        ({}, "running", "the loss of 1 machine interrupts writes for seconds; nothing acknowledged is lost"),
        ({"node2": OFF, "copies": [row("node1")], "standby_names": "node1"}, "running", "stops writes"),
        ({"node2": OFF, "copies": [row("node1")]}, "read-only", "writes wait"),
        ({"copies": [], "standby_names": "nobody"}, "read-only", "writes wait: only node0 is current"),
        ({"copies": [row("node1", "async")], "standby_names": "nobody"}, "read-only", "writes wait"),
        ({"node2": replace(STANDBY, etcd=False)}, "running", "stops writes until etcd is repaired"),
        ({"node2": replace(STANDBY, login="wrong password")}, "running", "switchover can stop writes"),
    ],
)
def test_the_risk_is_what_another_loss_costs(changes: dict[str, Any], state: str, risk: str) -> None:
    assert status(**changes).state == state
    assert risk in status(**changes).risk


@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({"standby_names": ""}, "commits wait for no standby"),
        ({"standby_names": "*"}, "any connection that streams confirms commits"),
        ({"standby_names": "ANY 1 (node0, node1, node2)"}, "Patroni does not manage it"),
        (
            {"settings": {"synchronous_commit": ["local", "a.conf"]}},
            "synchronous_commit is local on node0 (a.conf)",
        ),
        ({"node2": replace(STANDBY, server={"settings": {"fsync": ["off", ""]}})}, "fsync is off on node2"),
        ({"settings": {"synchronous_commit": ["remote_write", ""]}}, "synchronous_commit is remote_write"),
        ({"asynchronous": ["role shop"]}, "role shop commits asynchronously"),
    ],
)
def test_durability_is_claimed_only_if_the_effective_settings_give_it(
    changes: dict[str, Any], cause: str
) -> None:
    assert f"acknowledged writes can be lost: {cause}" in status(**changes).risk


@pytest.mark.parametrize(
    ("changes", "text"),
    [
        ({"node2": replace(STANDBY, free=0, capacity=100)}, "the disk of node2 is 100% full"),
        ({"node2": replace(STANDBY, login="wrong password")}, "fab postgresql.rotate-password demo db"),
        ({"invalid": ["a.conf:3: syntax error"]}, "node0 would not start again: a.conf:3"),
        ({"ascii": ["shop"]}, "shop has the encoding SQL_ASCII"),
    ],
)
def test_what_needs_attention_is_a_warning(changes: dict[str, Any], text: str) -> None:
    [warning] = status(**changes).warnings
    assert text in warning


def test_a_primary_that_hangs_has_not_stopped() -> None:
    streaming = replace(STANDBY, server={"primary": False, "streaming": True})
    sights = {"node0": Sight(copy="complete", unresponsive="primary"), "node1": streaming, "node2": STANDBY}
    hanging = view("demo", DB, NODES, sights)
    assert (hanging.state, hanging.primary) == ("not responding", "")
    assert [copy.state for copy in hanging.copies] == ["not responding", "connected", "not connected"]


def test_without_a_primary_each_copy_says_what_it_does() -> None:
    stopped = view("demo", DB, NODES, {"node0": STANDBY, "node1": Sight(copy="unfinished"), "node2": OFF})
    assert [copy.state for copy in stopped.copies] == ["not connected", "copying", "unknown"]
    assert (stopped.state, stopped.complete, stopped.copies[2].error) == ("stopped", False, "is off")


@pytest.mark.parametrize(
    ("log", "error"),
    [
        (
            ["PANIC:  no space", "FATAL:  the database system is starting up", "ERROR: not running"],
            "no space",
        ),
        (["FATAL:  no route", "LOG:  started streaming WAL from primary"], ""),
        (["[8] shop@shop FATAL:  password authentication failed", "ERROR: no start"], "no start"),
        (["[8] postgres@postgres FATAL:  too many clients"], "too many clients"),
        (["ERROR:  division by zero"], ""),
        (
            ['LOG:  syntax error in file "typo.conf" line 1', 'FATAL:  file "main.conf" contains errors'],
            'syntax error in file "typo.conf" line 1',
        ),
        (["ERROR: failed", "OSError: [Errno 28] No space left"], "[Errno 28] No space left"),
    ],
)
def test_the_last_error_is_the_cause_and_not_its_consequence(log: list[str], error: str) -> None:
    assert last_error(log) == error


@pytest.mark.parametrize(
    ("hours", "owner", "restorable", "text"),
    [
        (48, "", None, "48 hours old"),
        (1, "other-1234", None, "other-1234 writes"),
        (1, "", "", "WAL is missing"),
    ],
)
def test_old_shared_and_broken_backups_are_warnings(
    hours: int, owner: str, restorable: str | None, text: str
) -> None:
    made = datetime(2026, 1, 1, tzinfo=UTC)
    backup = Backup(label="a", time=str(made), full=True, size=1, stored=1, timeline=1, end=1)
    content = Repository(backups=(backup,), owner=owner)
    [warning] = with_backups(spec(), status(), content, restorable, made + timedelta(hours=hours)).warnings
    assert text in warning

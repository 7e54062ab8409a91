"""The alert about updates that have waited for days."""

import pytest

from fabfile.node.events.probing.updates import overdue
from fabfile.node.software.updates import parse

DAY = 24 * 3600
ROLL = ". To update all machines: fab cluster.roll demo --upgrade"


@pytest.mark.parametrize(
    ("record", "expected"),
    [
        ("", ""),
        (f"{5 * DAY + 1} package haproxy\n{9 * DAY} reboot\n", ""),
        (f"{20 * DAY} reboot\n", ""),
        ("\0\0\0\nreboot\n7\n", ""),
        (f"{5 * DAY} reboot\n{9 * DAY} package curl\n", f"node0 has waited 5 days for a reboot{ROLL}"),
        (
            f"0 package haproxy\n{DAY} package postgresql-17\n{DAY} program sirikata-etcd\n",
            "node0 has waited 10 days for security updates (haproxy, postgresql-17) and a restart of programs"
            f" with old libraries (sirikata-etcd){ROLL}",
        ),
        (
            "0 lists\n",
            "node0 cannot refresh its package lists, so it has learned of no security update for days. To see"
            " why: fab cluster.roll demo --upgrade",
        ),
    ],
)
def test_only_what_has_waited_five_days_is_named(record: str, expected: str) -> None:
    assert overdue("demo", "node0", parse(record), now=10 * DAY) == expected

"""PostgreSQL itself decides which settings it starts with."""

import pytest

from fabfile.node.postgresql import trial
from fabfile.node.postgresql.server import Server


def test_every_bad_setting_is_named_with_its_reason(server: Server) -> None:
    good = {"timezone": "UTC", "wal_level": "logical", "app.greeting": "it's \\ me", "work_mem": "64 MB"}
    bad = {
        "worker_mem": ("8MB", 'unrecognized configuration parameter "worker_mem"'),
        "shared_buffers": ("1 horse", "Valid units"),
        "block_size": ("4096", "cannot be changed"),
        "max_connections": ("20", "at least 25"),
        "wal_keep_size": ("1024kB", "at least 16MB"),
        "shared_preload_libraries": ("absent", 'could not access file "absent"'),
    }
    reasons = trial.rejected(server, good | {name: value for name, (value, _) in bad.items()})
    assert reasons.keys() == bad.keys()
    for name, (_, reason) in bad.items():
        assert reason in reasons[name]


@pytest.mark.parametrize(
    ("name", "value"), [("superuser_reserved_connections", "100"), ("session_preload_libraries", "absent")]
)
def test_a_valid_value_with_which_nobody_could_connect_is_rejected(
    server: Server, name: str, value: str
) -> None:
    assert list(trial.rejected(server, {"jit": "off", name: value})) == [name]

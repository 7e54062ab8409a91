"""The parts of the integration tests: `pytest --part=NAME` runs one.

A part takes at most 20 minutes on two idle cores.  Every module of tests/integration is in exactly one part.
"""

from functools import cache
from pathlib import Path

from .paths import ROOT

FOLDER = ROOT / "tests" / "integration"

# The modules and folders of each part.
PARTS: dict[str, tuple[str, ...]] = {
    "services": (
        "test_addresses.py",
        "test_apply.py",
        "test_daemons.py",
        "test_examples.py",
        "test_holds.py",
        "test_rolling.py",
        "test_services.py",
        "test_transfer.py",
        "test_types.py",
    ),
    "faults": (
        "test_corosync.py",
        "test_dry.py",
        "test_faults.py",
        "test_fencing.py",
        "test_lifecycle.py",
        "test_puppet.py",
        "test_random_faults.py",
    ),
    "node": (
        "test_access.py",
        "test_fail_fast.py",
        "test_local_fencing.py",
        "test_quorum_device.py",
        "test_resource_agent.py",
    ),
    "deploy": (
        "test_deploy.py",
        "test_software.py",
    ),
    "cluster-file": (
        "test_cluster_file.py",
        "test_restore_after_down.py",
    ),
    "sirikata": (
        "test_packages.py",
        "test_sirikata.py",
    ),
    "postgresql": (
        "test_postgresql.py",
        "test_postgresql_membership.py",
    ),
    "backups": (
        "test_backups.py",
        "test_conversion.py",
        "test_database_settings.py",
    ),
    "monitoring": (
        "test_alerts.py",
        "test_dashboard.py",
        "test_metrics.py",
    ),
    "debian": (
        "test_first_commands.py",
        "test_node_programs.py",
        "test_stock.py",
        "test_stuck_fencer.py",
    ),
    "own-hosts": (
        "test_adhoc.py",
        "test_shared_master.py",
        "test_ssh.py",
    ),
    "ec2": (
        "test_ec2.py",
        "test_ec2lab.py",
    ),
    # It boots no machines, so .ci/run includes it.
    "ec2-api": ("ec2",),
    "pages": ("test_pages.py",),
}


def paths(part: str) -> list[Path]:
    """The modules and folders of a part.  Raises KeyError."""
    return [FOLDER / name for name in PARTS[part]]


@cache
def part_of(module: Path) -> str:
    """The part that has a module; empty if none does."""
    for part in PARTS:
        if any(module.is_relative_to(path) for path in paths(part)):
            return part
    return ""

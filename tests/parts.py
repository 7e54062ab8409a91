"""The parts of the integration tests: `pytest --part=NAME` runs one.

Every module of tests/integration is in exactly one part.  Split a part that takes more than 15 minutes on two
idle cores.
"""

from functools import cache
from pathlib import Path

from .paths import ROOT

FOLDER = ROOT / "tests" / "integration"
# The part whose modules stay beside the fast tests of their subjects.  They need no machines, but try every
# task or every interruption, or start real servers.
SLOW = "slow"

# The modules and folders of each part, in the order in which they run.  The parts that use `trixie` come
# first, so that one hands it on to the next.
PARTS: dict[str, tuple[str, ...]] = {
    "services": (
        "test_services.py",
        "test_apply.py",
        "test_addresses.py",
        "test_daemons.py",
        "test_holds.py",
        "test_examples.py",
    ),
    "nodes": (
        "test_commands.py",
        "test_transfer.py",
        "test_ssh.py",
        "test_puppet.py",
        "test_corosync.py",
        "test_dry.py",
    ),
    "lifecycle": ("test_lifecycle.py",),
    "faults": (
        "test_faults.py",
        "test_fencing.py",
        "test_rolling.py",
        "test_random_faults.py",
    ),
    "splits": ("test_splits.py",),
    "postgresql": ("test_postgresql.py",),
    "postgresql-settings": ("test_database_settings.py",),
    "backups": ("test_backups.py",),
    "metrics": ("test_metrics.py",),
    "alerts": ("test_alerts.py",),
    # Sirikata cannot be uninstalled, so these two parts are the last on that cluster.
    "types": ("test_types.py", "test_packages.py"),
    "sirikata": ("test_sirikata.py",),
    "dashboard": ("test_dashboard.py",),
    "node-programs": (
        "test_resource_agent.py",
        "test_fail_fast.py",
        "test_quorum_device.py",
        "test_local_fencing.py",
        "test_disks.py",
        "test_access.py",
        "test_node_programs.py",
    ),
    "starts": ("test_starts.py", "test_single_node.py"),
    "neighbours": ("test_neighbours.py",),
    "power-cuts": ("test_boot.py", "test_power_cuts.py"),
    "rotation": ("test_rotation.py",),
    "deploy": ("test_deploy.py",),
    "images": ("test_images.py",),
    "images-hosts": ("test_images_hosts.py",),
    "compose": ("test_compose.py",),
    "compose-project": ("test_compose_project.py",),
    "proxy": ("test_proxy.py",),
    "handovers": ("test_handover.py",),
    "certificates": ("test_certificates.py",),
    "jobs": ("test_jobs.py",),
    "cluster-file": ("test_cluster_file.py",),
    "applications": ("test_applications.py",),
    "everyday": ("test_everyday.py",),
    "teams": ("test_teams.py",),
    "postgresql-troubles": ("test_postgresql_troubles.py",),
    "postgresql-returns": ("test_returning_primary.py",),
    "postgresql-membership": ("test_postgresql_membership.py",),
    "restore": ("test_restore_after_down.py",),
    "disaster": ("test_distant_bucket.py", "test_disaster.py"),
    "postgresql-release": ("test_postgresql_release.py",),
    "conversion": ("test_conversion.py",),
    "data": ("test_data.py",),
    "data-backups": ("test_data_backups.py",),
    "volumes": ("test_volumes.py",),
    "volume-replicas": ("test_volume_replicas.py",),
    "volume-losses": ("test_volume_losses.py",),
    "volume-direct": ("test_volume_direct.py",),
    "volume-upgrade": ("test_volume_upgrade.py",),
    "replicated-disks": ("test_replicated_disks.py",),
    "interruptions": ("test_interruptions.py", "test_failed_steps.py"),
    "disk-hosts": ("test_disk_hosts.py",),
    "redis": ("test_redis.py",),
    "storage-nodes": ("test_storage_nodes.py",),
    "storage-hosts": ("test_storage_hosts.py",),
    "incidents": ("test_incidents.py",),
    "debian-12": (
        "test_metrics_bookworm.py",
        "test_stuck_fencer.py",
        "test_software.py",
        "test_first_commands.py",
    ),
    "own-hosts": (
        "test_adhoc.py",
        "test_firewall.py",
        "test_strangers.py",
        "test_shared_master.py",
        "test_stock.py",
    ),
    "production": ("production/test_story.py",),
    "production-faults": ("production/test_faults.py",),
    "upgrade": ("production/test_upgrade.py",),
    "visitors": ("test_visitors.py",),
    "rented-hosts": ("test_rented.py",),
    "host-habits": ("test_host_habits.py",),
    "upkeep": ("test_upkeep.py",),
    "dns": ("test_dns.py",),
    "dns-ec2": ("test_dns_ec2.py",),
    "dns-families": ("test_families.py",),
    "lost-hosts": ("test_lost_hosts.py",),
    "outages": ("test_outages.py",),
    "small-hosts": ("test_small_hosts.py",),
    "ec2": ("test_ec2lab.py", "test_ec2.py"),
    "ec2-file": ("test_ec2_cluster_file.py",),
    # These two boot no machines, so .ci/run includes them.
    "ec2-api": ("ec2",),
    SLOW: (
        "core/services/test_limits.py",
        "effects/providers/local/test_archive.py",
        "effects/providers/local/test_fencing.py",
        "flows/dns",
        "flows/services/test_commands.py",
        "flows/services/test_transitions.py",
        "flows/test_applications.py",
        "flows/test_file.py",
        "library/test_package.py",
        "node/postgresql",
        "node/dns",
        "node/images",
        "node/proxy",
        "node/storage/test_redis_failovers.py",
        "proof",
        "releases",
        "sirikata",
        "tasks/test_cli.py",
        "tasks/test_door.py",
        "tasks/test_dry.py",
        "tasks/test_help.py",
        "tasks/test_inputs.py",
        "test_collection.py",
        "test_scripts.py",
    ),
    "tour": ("test_tour.py",),
    "pages-operations": ("pages/test_operations.py",),
    "pages-services": ("pages/test_services.py",),
    "pages-databases": ("pages/test_databases.py",),
    "pages-backups": ("pages/test_backups.py",),
    "pages-storage": ("pages/test_storage.py",),
    "pages-images": ("pages/test_images.py",),
    "pages-hosts": ("pages/test_hosts.py",),
    "pages-production": ("pages/test_production.py",),
    "pages-ec2": ("pages/test_ec2.py",),
}

SUITES = {"12": "bookworm", "13": "trixie"}
DEFAULT_RELEASE = "13"
# It has the cluster of a part, so `--debian` applies to it too.
DISK_CAMPAIGN = "tests/campaign/test_replicated_disks.py"
# These test promises about data.  They run once for each release of Debian, which `--debian` selects.
ON_EACH_RELEASE = (
    "postgresql",
    "postgresql-returns",
    "backups",
    "restore",
    "upgrade",
    "volumes",
    "volume-replicas",
    "volume-losses",
    "volume-direct",
    "volume-upgrade",
    "replicated-disks",
    "redis",
    "production-faults",
    "visitors",
    "upkeep",
)
# These follow `--debian` too, and run on Debian 12 only on request.
ON_ANY_RELEASE = (
    "neighbours",
    "splits",
    "outages",
    "images",
    "compose-project",
    "images-hosts",
    "proxy",
    "certificates",
    "dns",
    "dns-ec2",
    "handovers",
    "power-cuts",
    "rotation",
    "disaster",
    "production",
)
IN_CI = (SLOW, "ec2-api", "production")
WITHOUT_MACHINES = ("ec2-api", "compose", SLOW)
TYPING_PAGES = ("tour", *(part for part in PARTS if part.startswith("pages-")))
# The parts that choose other releases than the default themselves.
_OWN_RELEASES = {
    "node-programs": "12, 13",
    "postgresql-membership": "12",
    "postgresql-release": "12, 13",
    "conversion": "12",
    "storage-nodes": "12, 13",
    "debian-12": "12",
    "ec2-api": "none",
    "compose": "none",
    SLOW: "none",
}


def releases(part: str) -> list[str]:
    """For each run of a part, the releases of Debian that it boots."""
    if part in ON_EACH_RELEASE:
        return list(SUITES)
    return [_OWN_RELEASES.get(part, DEFAULT_RELEASE)]


def paths(part: str) -> list[Path]:
    """The modules and folders of a part.  Raises KeyError."""
    folder = FOLDER.parent if part == SLOW else FOLDER
    return [folder / name for name in PARTS[part]]


def modules(path: Path) -> list[Path]:
    """The modules of tests in a folder, or that module."""
    return list(path.rglob("test_*.py")) if path.is_dir() else [path]


@cache
def part_of(module: Path) -> str:
    """The part that has a module; empty if none does."""
    for part in PARTS:
        if any(module.is_relative_to(path) for path in paths(part)):
            return part
    return ""


@cache
def position(module: Path) -> int:
    """The place of a module in the order of PARTS; 0 if it is in no part."""
    declared = [path for part in PARTS for path in paths(part)]
    for number, path in enumerate(declared, start=1):
        if module.is_relative_to(path):
            return number
    return 0

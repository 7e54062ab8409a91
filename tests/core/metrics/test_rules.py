"""The alerting rules under `promtool`: each fires for its own cause, and not for planned work."""

import shutil
from collections.abc import Mapping
from pathlib import Path

import pytest
import yaml

from fabfile.library import metrics
from tests.integration.lab import call

# Series of node0, without the labels of its target, and their values at each minute: "Unit testing for rules"
# in the manual of Prometheus.
Series = Mapping[str, str]
JOBS = {"ha_": "cluster", "pg_": "postgresql", "node_": "node", "sirikata_": "node", "up": "cluster"}
QUORATE = {"up{}": "1x20", "ha_cluster_corosync_quorate{}": "1x20"}
PATRONI = 'agent="ocf:sirikata:patroni",resource="db"'
STANDBY = 'pg_stat_replication_pg_wal_lsn_diff{application_name="node1",state="streaming"}'
SERVERS = {f'up{{job="sirikata-postgresql",instance="node{index}"}}': "1x20" for index in range(2)}
FULL_REDIS = {"sirikata_redis_memory_bytes{}": "95x20", "sirikata_redis_memory_limit_bytes{}": "100x20"}


def member(status: str) -> str:
    return f'ha_cluster_pacemaker_nodes{{type="member",node="node1",status="{status}"}}'


def resource(labels: str) -> str:
    return f'ha_cluster_pacemaker_resources{{{labels},status="active"}}'


CASES: dict[str, tuple[Series, list[str]]] = {
    "nothing is wrong": ({member("online"): "1x20", **SERVERS, STANDBY: "0x20"}, []),
    "no quorum": (
        {"ha_cluster_corosync_quorate{}": "0x20", member("online"): "0x20"},
        ["ClusterWithoutQuorum"],
    ),
    "no node answers": ({"up{}": "0x20", "ha_cluster_corosync_quorate{}": "_"}, ["ClusterWithoutQuorum"]),
    "a node is offline": ({member("online"): "1x5 0x15"}, ["NodeOffline"]),
    "a roll reboots a node": ({member("online"): "1x5 0x15", member("standby"): "0x4 1 0x15"}, []),
    "fencing fails": ({member("unclean"): "1x20"}, ["NodeNotFenced"]),
    "fencing is off": ({"ha_cluster_pacemaker_stonith_enabled{}": "0x20"}, ["FencingOff"]),
    "rented hosts cannot fence": ({'ha_cluster_pacemaker_stonith_enabled{fence_devices="none"}': "0x20"}, []),
    "a fence device is stopped": (
        {resource('agent="stonith:fence_x",resource="f"'): "0x20"},
        ["FenceDeviceDown"],
    ),
    "a service is stopped": (
        {resource('agent="ocf:sirikata:service",resource="web"'): "0x20"},
        ["ServiceDown"],
    ),
    "one copy runs": (
        {
            resource('resource="web",role="stopped"'): "0x20",
            resource('resource="web",role="started"'): "1x20",
        },
        [],
    ),
    "a service keeps failing": (
        {"ha_cluster_pacemaker_fail_count{}": "3x20", "ha_cluster_pacemaker_migration_threshold{}": "3x20"},
        ["ServiceFailing"],
    ),
    "only standbys run": ({resource(f'{PATRONI},role="unpromoted"'): "1x20"}, ["DatabaseWithoutPrimary"]),
    "a primary runs": ({resource(f'{PATRONI},role="promoted"'): "1x20"}, []),
    "no standby streams": (SERVERS, ["DatabaseStandbyMissing"]),
    "a standby lags": ({**SERVERS, STANDBY: "300000000x20"}, ["DatabaseStandbyBehind"]),
    "archiving fails": (
        {"pg_stat_archiver_failed_count{}": "0+3x20", "pg_stat_archiver_archived_count{}": "7x20"},
        ["DatabaseArchivingFails"],
    ),
    "archiving has recovered": (
        {"pg_stat_archiver_failed_count{}": "0+3x20", "pg_stat_archiver_archived_count{}": "0+1x20"},
        [],
    ),
    "connections run out": (
        {"pg_stat_database_numbackends{}": "95x20", "pg_settings_max_connections{}": "100x20"},
        ["DatabaseConnectionsNearlyUsed"],
    ),
    "a disk fills": (
        {
            "node_filesystem_avail_bytes{}": "5x20",
            "node_filesystem_size_bytes{}": "100x20",
            "node_filesystem_readonly{}": "0x20",
        },
        ["DiskNearlyFull"],
    ),
    "inodes run out": (
        {
            "node_filesystem_files_free{}": "5x20",
            "node_filesystem_files{}": "100x20",
            "node_filesystem_readonly{}": "0x20",
        },
        ["InodesNearlyUsed"],
    ),
    "a file system has no inodes to count": (
        {
            "node_filesystem_files_free{}": "0x20",
            "node_filesystem_files{}": "0x20",
            "node_filesystem_readonly{}": "0x20",
        },
        [],
    ),
    "memory runs out": (
        {"node_memory_MemAvailable_bytes{}": "1x20", "node_memory_MemTotal_bytes{}": "100x20"},
        ["MemoryNearlyFull"],
    ),
    "a volume lacks a replica": (
        {"sirikata_volumes_connected_replicas{}": "2x20", "sirikata_volumes_replicas{}": "3x20"},
        ["VolumeReplicaMissing"],
    ),
    "healing stalls": ({"sirikata_volumes_healing_stalled_seconds{}": "0+60x20"}, ["VolumeHealingStalled"]),
    "replicas disagree": ({"sirikata_volumes_split_brain_files{}": "1x20"}, ["VolumeSplitBrain"]),
    "volumes fill their disk": (
        {"sirikata_volumes_free_bytes{}": "5x20", "sirikata_volumes_disk_bytes{}": "100x20"},
        ["VolumesNearlyFull"],
    ),
    "a backup is late": ({"sirikata_volume_backup_timestamp_seconds{}": "-130000x20"}, ["VolumeBackupLate"]),
    "a backup is from yesterday": ({"sirikata_volume_backup_timestamp_seconds{}": "-86400x20"}, []),
    "a Redis has no primary": ({"sirikata_redis_primary{}": "0x20"}, ["RedisWithoutPrimary"]),
    "a Redis lacks a replica": ({"sirikata_redis_missing_replicas{}": "1x20"}, ["RedisReplicaMissing"]),
    "a queue is full": (FULL_REDIS, ["RedisMemoryNearlyFull"]),
    "a cache is full": ({**FULL_REDIS, "sirikata_redis_evicts{}": "1x20"}, []),
    "a Redis cannot save": ({"sirikata_redis_persistence_failing{}": "1x20"}, ["RedisPersistenceFailing"]),
    "an exporter is down": (
        {member("online"): "1x20", 'up{job="sirikata-node",instance="node1"}': "0x20"},
        ["ExporterDown"],
    ),
}


def labelled(series: str) -> str:
    """A series with the labels of its target, unless it names another."""
    name, _, labels = series.partition("{")
    target = 'cluster="demo",'
    if "job=" not in labels:
        job = next(job for prefix, job in JOBS.items() if name.startswith(prefix))
        target += f'job="sirikata-{job}",instance="node0",'
    return f"{name}{{{target}{labels}"


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    """A folder with the rules."""
    if not shutil.which("promtool"):
        pytest.skip("promtool is not installed")
    (tmp_path / "rules.yml").write_text(metrics.rules())
    return tmp_path


def test_promtool_accepts_the_rules(folder: Path) -> None:
    done = call(["promtool", "check", "rules", "--lint-fatal", "rules.yml"], cwd=folder)
    assert done.exit == 0, done


def test_every_alert_has_a_case() -> None:
    rules = [rule for group in yaml.safe_load(metrics.rules())["groups"] for rule in group["rules"]]
    fired = {name for _, names in CASES.values() for name in names}
    assert fired == {rule["alert"] for rule in rules if "alert" in rule}


@pytest.mark.parametrize("case", CASES)
def test_exactly_the_alerts_of_a_fault_fire(folder: Path, case: str) -> None:
    series, names = CASES[case]
    inputs = [{"series": labelled(name), "values": values} for name, values in {**QUORATE, **series}.items()]
    firing = {
        "expr": 'count by (alertname) (ALERTS{alertstate="firing"})',
        "eval_time": "12m",
        "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in names],
    }
    test = {"interval": "1m", "input_series": inputs, "promql_expr_test": [firing]}
    (folder / "test.yml").write_text(yaml.safe_dump({"rule_files": ["rules.yml"], "tests": [test]}))
    done = call(["promtool", "test", "rules", "test.yml"], cwd=folder)
    assert done.exit == 0, done

"""A volume and a Redis on rented hosts, behind the firewall of docs/operations/firewall.md, and on EC2."""

import os
import time
from pathlib import Path

import pytest

from fabfile.effects.host import reaches

from . import test_ec2
from .rig import rig
from .stores import FAULTS, described
from .test_rented import HOSTS, documented_ports

pytestmark = pytest.mark.usefixtures("real_machines")

laboratory = test_ec2.laboratory


def test_rented_hosts_keep_the_data_through_a_power_cut_of_each_and_are_released_clean(
    tmp_path: Path,
) -> None:
    wanted = [{"name": host, "rented": True} for host in HOSTS]
    with rig(f"rented-{os.getpid()}", tmp_path / "person", *wanted) as hosts:
        hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
        hosts.know(*HOSTS)
        logins = [f"debian@{host}" for host in HOSTS]
        site = described(hosts.owner(tmp_path / "home"), tmp_path, volume=True, redis=True, hosts=logins)
        site.machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}
        site.document["services"]["direct"] = {
            "command": "/bin/sleep infinity",
            "copies": "all",
            "volumes": ["media:/srv/in:direct"],
        }
        site.up()
        address = hosts.hosts["one"].address
        assert not [port for port in (12450, 12460, 24007) if reaches(address, port)]
        assert site.steps() == []

        cuts = []
        for node in site.nodes:
            site.await_whole()
            cuts.append(time.time())
            assert FAULTS["power cut"].make(site.victim(node))
            site.await_writes(site.others(node))
            FAULTS["power cut"].lift(site.victim(node))
        site.require_all_files()
        site.require_no_stale_read()
        site.require_keys_outside_window(0, *cuts)

        site.cluster.ok("down")
        # A release keeps the files that services have written in their working directory.
        paths = "/var/lib/sirikata-{volumes,redis,cluster/*} /etc/systemd/system/*/sirikata-*"
        leftovers = f"bash -c 'ls -d {paths}'; pgrep -l 'gluster|redis'"
        for host in HOSTS:
            assert hosts[host].sudo(leftovers).out.split() in ([], ["/var/lib/sirikata-cluster/work"])


def test_instances_of_ec2_keep_the_data_through_a_replacement(
    laboratory: test_ec2.Cloud, tmp_path: Path
) -> None:
    region = laboratory.environment["AWS_DEFAULT_REGION"]
    site = described(laboratory.home, tmp_path, volume=True, redis=True, ec2={"region": region})
    site.up()
    assert site.steps() == []
    assert site.run("keys", 'redis-cli -u "$REDIS_URL" set kept yes').exit == 0
    assert site.run("files", "echo yes | dd of=media/kept conv=fsync").exit == 0

    site.cluster.ok("cluster.nodes.replace", "0", timeout=3000)
    status = site.cluster.status()
    assert [store["state"] for store in (*status["volumes"], *status["redis"])] == ["protected"] * 2
    read = "--command=sudo cat /var/lib/sirikata-volumes/brick/volumes/media/files/kept"
    assert site.cluster.ok("cluster.nodes.ssh", "0", read).out == "yes\n"
    assert site.run("queue", "redis-cli get kept").out == "yes\n"
    site.cluster.ok("down", "--delete-data")

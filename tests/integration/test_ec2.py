"""The tour on EC2, in the laboratory: an API that answers like EC2, and a real machine for each instance that
it launches."""

import json
import shlex
import shutil
import subprocess
import sys
import urllib.parse
import urllib.request
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import boto3
import pytest

from tests.pages import DOCS, steps

from .database import url_in
from .lab import ROOT, SUDO, Home, Machine, call, eventually, machine, next_step

NAME = "web"


@dataclass
class Cloud:
    """The laboratory, past everything that `fab` says."""

    home: Home
    environment: dict[str, str]

    def tell(self, verb: str, **parameters: str) -> Any:
        """Ask the laboratory, or order it to do something."""
        data = urllib.parse.urlencode(parameters).encode() if parameters else None
        with urllib.request.urlopen(
            f"{self.environment['AWS_ENDPOINT_URL']}/lab/{verb}", data, timeout=300
        ) as answer:
            text = answer.read().decode()
        return text if parameters else json.loads(text)

    @property
    def ec2(self) -> Any:
        return boto3.client(
            "ec2",
            endpoint_url=self.environment["AWS_ENDPOINT_URL"],
            region_name=self.environment["AWS_DEFAULT_REGION"],
            aws_access_key_id=self.environment["AWS_ACCESS_KEY_ID"],
            aws_secret_access_key=self.environment["AWS_SECRET_ACCESS_KEY"],
        )

    def nodes(self) -> dict[str, Any]:
        """The living machines by name, as `fab` lists them."""
        listed = json.loads(self.home.ok("cluster.nodes.list", NAME, "--json").out)
        return {node["name"]: node for node in listed if node["state"] not in ("terminated", "terminating")}

    def machines(self) -> dict[str, Machine]:
        """The real machines of nodes that live, by name, as the laboratory knows them."""
        found = {}
        for instance in self.tell("instances"):
            words = instance["tags"].get("sirikata-cluster:indexes", "").split()
            own = [word.partition("=")[2] for word in words if word.startswith(f"{instance['id']}=")]
            index = [*own, *words[instance["launch_index"] :], ""][0]
            if index and instance["state"] not in ("terminated", "shutting-down"):
                found["puppet" if index == "-1" else f"node{index}"] = instance["id"]
        listed = (line.split("\t")[0] for line in machine("clusters").out.splitlines())
        (network,) = {
            network
            for network in listed
            if network.startswith("ec2lab-") and found["node0"] in machine("list", network).out
        }
        return {name: Machine(network, instance_id) for name, instance_id in found.items()}

    def machine(self, name: str) -> Machine:
        """The real machine behind a node."""
        return self.machines()[name]

    def runs_on(self, service: str, *, beside: str = "") -> list[str]:
        """Where a service's unit is active, asked of the machines themselves, except one that cannot say."""
        unit = f"sirikata-service-{service}"
        machines = {name: each for name, each in self.machines().items() if name not in ("puppet", beside)}
        return sorted(name for name, each in machines.items() if each.is_active(unit))

    def freeze(self, name: str) -> None:
        """Stop every process of a machine where it is."""
        victim = self.machine(name)
        places = (
            Path("/sys/fs/cgroup/unified/sirikata-cluster", victim.cluster_id, victim.name),
            Path("/sys/fs/cgroup/sirikata-cluster", victim.cluster_id, victim.name),
            Path("/sys/fs/cgroup/system.slice", f"sirikata-{victim.cluster_id}.{victim.name}.service"),
        )
        place = next(place for place in places if place.exists())
        assert call([*SUDO, "tee", str(place / "cgroup.freeze")], stdin=b"1").exit == 0


@pytest.fixture(scope="module")
def laboratory(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Cloud]:
    """An empty account."""
    folder = tmp_path_factory.mktemp("cloud")
    process = subprocess.Popen([sys.executable, "-m", "tests.ec2lab", f"--env={folder}/lab.env"], cwd=ROOT)
    try:
        ready = lambda: (folder / "lab.env").exists() or process.poll() is not None  # noqa: E731
        eventually(ready, within=900, what="the laboratory is there")
        lines = [shlex.split(line) for line in (folder / "lab.env").read_text().splitlines()]
        environment = dict(words[1].split("=", 1) for words in lines if words[0] == "export")
        home = Home(folder / "home", {**environment, "HOME": str(folder)})
        yield Cloud(home, environment)
    finally:
        process.terminate()
        process.wait(timeout=600)


def other_home(cloud: Cloud) -> Home:
    """Another home of the same cluster, whose files lag behind those of the first."""
    return Home(
        cloud.home.path.with_name("other"), {**cloud.environment, "HOME": str(cloud.home.path.parent)}
    )


def pipeline(commands: list[str]) -> list[str]:
    """Lines of the page on EC2 as one invocation."""
    words = [shlex.split(command.replace("my_key_pair", "lab-key")) for command in commands]
    assert all(line[0] == "fab" for line in words)
    return [word for line in words for word in line[1:]]


@pytest.fixture(scope="module")
def launches(laboratory: Cloud) -> int:
    """Type the commands of the page on EC2 as one invocation; how often that has called RunInstances."""
    laboratory.home.ok(
        *pipeline(
            [command for command, _ in steps("Create a cluster with commands", DOCS / "operations/ec2.md")]
        )
    )
    return int(laboratory.tell("counts")["RunInstances"])


@pytest.fixture
def cloud(laboratory: Cloud, launches: int) -> Cloud:
    """Three nodes with the service `job`, and a Puppet master."""
    return laboratory


def test_a_cluster_needs_few_launches(launches: int) -> None:
    assert launches <= 6, "the master, a node in each zone, a trial of each role"


def test_members_talk_over_private_addresses_and_we_come_over_public_ones(cloud: Cloud) -> None:
    nodes = cloud.nodes()
    conf = cloud.machine("node2").said("cat /etc/corosync/corosync.conf")
    for name in ("node0", "node1", "node2"):
        assert nodes[name]["address"] in conf
        assert nodes[name]["ssh_host"] not in conf
        assert cloud.machine(name).said("uname -n") == name
    pem = cloud.environment["SIRIKATA_CLUSTER_PEMFILE"]
    assert (
        cloud.home.ok("cluster.nodes.ssh", NAME, "1", f"--pem={pem}", "--command=hostname").out == "node1\n"
    )


def test_the_key_that_travelled_in_the_user_data_opens_nothing_any_more(cloud: Cloud) -> None:
    cloud.home.ok("corosync.distribute", NAME)
    known = (cloud.home.path / "clusters" / NAME / "known_hosts").read_text()
    assert "ecdsa" not in known
    assert cloud.machine("node0").ask("ls /etc/ssh/ssh_host_ecdsa_key").exit != 0


def test_an_address_follows_its_service_off_a_frozen_node_and_leaves_no_route(cloud: Cloud) -> None:
    command = ("/usr/bin/python3 -m http.server 8080", "--ready=tcp:8080", "--address=auto", "--on=0")
    said = cloud.home.ok("service.add", NAME, "www", *command).out
    address = said.split()[-1]
    client, ask = cloud.machine("puppet"), f"curl --silent --fail --max-time 2 http://{address}"
    assert client.sudo(ask).exit == 0, "from another subnet"
    cloud.home.ok("service.move", NAME, "www", "1")
    assert client.sudo(ask).exit == 0
    fencing = json.loads(cloud.home.ok("fencing.status", NAME, "--json").out)
    assert [(node["power"], node["problem"]) for node in fencing["nodes"]] == [("on", "")] * 3

    before = cloud.machines()
    cloud.freeze("node1")
    eventually(lambda: cloud.runs_on("www", beside="node1"), within=90, what="the service runs elsewhere")
    eventually(lambda: client.sudo(ask).exit == 0, within=20, what="its address is there")
    cloud.home.ok("service.remove", NAME, "www")
    tables = cloud.ec2.describe_route_tables()["RouteTables"]
    routes = [route["DestinationCidrBlock"] for table in tables for route in table["Routes"]]
    assert f"{address.partition(':')[0]}/32" not in routes
    cloud.home.ok("cluster.status", NAME, "--wait=300")
    assert cloud.machines() == before, "the frozen instance was stopped and started, not replaced"


def test_a_database_survives_the_loss_of_a_zone(cloud: Cloud) -> None:
    url = url_in(cloud.home.ok("postgresql.add", NAME, "db", "--client=0.0.0.0/0").out)

    def query(sql: str) -> str:
        """The answer of the primary, which a node of another zone asks."""
        patient = f"{url}?connect_timeout=3&tcp_user_timeout=5000&keepalives_idle=5&keepalives_interval=1"
        asked = cloud.machine("node2").sudo(f"psql -XAtqc {shlex.quote(sql)} {shlex.quote(patient)}")
        return asked.out.strip() if asked.exit == 0 else ""

    query("create table kept as select 7 as n")
    cloud.home.ok("postgresql.switch", NAME, "db", "--index=1")
    assert query("select n from kept") == "7"
    cloud.freeze("node1")
    eventually(lambda: query("insert into kept values (8) returning n") == "8", within=90, what="a write")
    assert query("select count(*) from kept where n = 7") == "1"
    cloud.home.ok("cluster.status", NAME, "--wait=300")
    cloud.home.ok("postgresql.remove", NAME, "db", "--delete-data")


def test_a_service_leaves_a_terminated_instance_and_up_replaces_no_other(cloud: Cloud) -> None:
    victim = "node1"
    cloud.home.ok("service.move", NAME, "job", "1")
    assert cloud.runs_on("job") == [victim]
    cloud.home.ok("alerts.add", NAME, '--command=echo "$ALERT_TEXT" >>/run/alerts')
    survivors = [cloud.machine("node0"), cloud.machine("node2")]
    lost = [cloud.machine(victim).name]
    cloud.ec2.terminate_instances(InstanceIds=lost)
    eventually(
        lambda: len(cloud.runs_on("job", beside=victim)) == 1, within=60, what="the service runs elsewhere"
    )

    def alerts() -> str:
        return "".join(node.sudo("cat /run/alerts").out for node in survivors)

    eventually(lambda: f"{victim} was lost" in alerts(), within=30, what="the loss is reported")
    assert alerts().count(f"{victim} was lost") == 1
    patience = {"Delay": 1, "MaxAttempts": 300}
    cloud.ec2.get_waiter("instance_terminated").wait(InstanceIds=lost, WaiterConfig=patience)

    before = cloud.nodes()
    ran = cloud.home.fab("cluster.nodes.run", NAME, "hostname")
    assert (ran.exit, len(ran.out.splitlines())) == (3, 2), ran
    assert next_step(ran.err) == ["up", NAME]
    cloud.home.ok("up", NAME)
    after = cloud.nodes()
    assert {name: node["id"] for name, node in before.items()}.items() < {
        n: v["id"] for n, v in after.items()
    }.items()
    (new,) = after.keys() - before.keys()
    assert (
        cloud.machine(new).said("uname -n; systemctl is-active corosync pacemaker")
        == f"{new}\nactive\nactive"
    )
    for name in ("node0", "node1", "node2"):
        assert cloud.machine(name).said("corosync-quorumtool -l | grep -c node") == "3"
        assert after[new]["address"] in cloud.machine(name).said("cat /etc/corosync/corosync.conf")
    assert len(cloud.runs_on("job")) == 1


def test_a_node_is_found_under_whatever_address_it_has_after_a_power_cycle(cloud: Cloud) -> None:
    before = cloud.nodes()["node2"]["ssh_host"]
    cloud.home.ok("cluster.nodes.power-off", NAME, "2")
    refused = cloud.home.fab("cluster.nodes.ssh", NAME, "2", "--command=hostname")
    assert refused.exit == 1
    cloud.home.ok(*next_step(refused.err), "cluster.nodes.run", NAME, "hostname", "--on=2")
    assert cloud.nodes()["node2"]["ssh_host"] != before
    assert cloud.home.ok("cluster.nodes.ssh", NAME, "2", "--command=hostname").out == "node2\n"
    cloud.home.ok("corosync.distribute", NAME)


def test_host_keys_that_are_lost_here_are_read_from_the_consoles_again(cloud: Cloud) -> None:
    (cloud.home.path / "clusters" / NAME / "known_hosts").unlink()
    done = cloud.home.fab("cluster.nodes.run", NAME, "hostname")
    assert done.exit == 1
    cloud.home.ok(*next_step(done.err))
    assert cloud.home.ok("cluster.nodes.run", NAME, "hostname", "--on=2").out == "node2: node2\n"


def test_a_cluster_whose_files_are_lost_is_found_and_taken_back(cloud: Cloud) -> None:
    shutil.move(cloud.home.path, other_home(cloud).path)
    (listed,) = json.loads(cloud.home.ok("cluster.list", "--json").out)
    assert "cluster.adopt web --id=web-" in listed["problem"]
    cloud.home.ok("cluster.adopt", NAME)
    status = json.loads(cloud.home.ok("cluster.status", NAME, "--json").out)
    assert status["quorate"]
    assert [service["id"] for service in status["services"]] == ["job"]
    # Nothing is to be changed on the machines, and their key is still theirs.
    key = cloud.machine("node0").said("sha256sum </etc/corosync/authkey")
    cloud.home.ok("cluster.nodes.boot", NAME)
    assert cloud.machine("node0").said("sha256sum </etc/corosync/authkey") == key
    assert len(cloud.runs_on("job")) == 1


@pytest.mark.last
def test_nothing_is_left_at_the_end(cloud: Cloud) -> None:
    refused = cloud.home.fab("cluster.destroy", NAME)
    assert refused.exit == 1
    assert "node0 (running)" in refused.err
    cloud.home.ok("cluster.nodes.terminate", NAME, "cluster.destroy", NAME, "ec2.security-delete", NAME)
    assert not (cloud.home.path / "clusters" / NAME).exists()
    assert cloud.tell("leaks") == []

"""Programs that follow the manual of the last release: what they pass, and what they get."""

import copy
import pickle
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from fabfile import Cluster, Host, NotFound, Service, UsageError
from fabfile.core.errors import Problem
from fabfile.flows.session import Session
from tests.core.clusterfile.files import services_of
from tests.flows import simulated
from tests.tasks.conftest import Fab
from tests.tasks.conftest import fab as fab


@pytest.fixture
def members(monkeypatch: pytest.MonkeyPatch) -> simulated.Cluster:
    """The members of the cluster `demo`, which programs open by its name."""
    found = simulated.Cluster()

    @contextmanager
    def change(self: Cluster, deed: str) -> Iterator[Session]:
        yield found.session

    monkeypatch.setattr(Cluster, "_look", lambda self: found.session)
    monkeypatch.setattr(Cluster, "_change", change)
    return found


def test_a_service_is_added_by_keywords(members: simulated.Cluster) -> None:
    Cluster("demo").add_service(id="web", command="/bin/sleep 9", env=None)
    assert members.present["web"] == Service(id="web", command="/bin/sleep 9", user="service-web")


def test_services_are_compared_and_not_changed(members: simulated.Cluster) -> None:
    members.with_services(Service(id="web", command="/bin/sleep 9"))
    found = Cluster("demo").apply_services([Service(id="db", command="/bin/sleep 9")], dry_run=True)
    assert [[service.id for service in some] for some in (found.added, found.removed)] == [["db"], ["web"]]
    assert (list(members.present), members.ran) == (["web"], [])


def test_a_status_says_whether_a_cluster_is_healthy(members: simulated.Cluster) -> None:
    assert Cluster("demo").status().healthy
    members.quorate = False
    assert not Cluster("demo").status().healthy


def test_problems_are_texts() -> None:
    with pytest.raises(UsageError) as raised:
        Cluster("Demo").create(size=99)
    problems = raised.value.problems
    assert "\n".join(problems) == str(raised.value)
    assert problems[1] in {"size must be a number of nodes from 1 to 32, got 99"}


def test_a_problem_stays_whole_in_copies_and_other_processes() -> None:
    problem = Problem("web", "size", "must be a number")
    for same in (copy.deepcopy(problem), pickle.loads(pickle.dumps(problem))):
        assert (same, same.subject, same.field, same.text) == (problem, "web", "size", "must be a number")


# What commands exit with before any node of their cluster is booted.
EXITS = {
    0: """cluster.show demo, cluster.status demo, cluster.nodes.list demo, service.list demo, local.list,
        corosync.keygen demo, service.remove-all demo, sirikata.redis demo --dry-run, down demo""",
    1: """cluster.status demo --wait=0, cluster.nodes.run demo true, cluster.nodes.put demo /etc/hostname /x,
        cluster.nodes.get demo /etc/hostname /tmp/of-demo, corosync.status demo, corosync.render demo,
        corosync.distribute demo, cluster.members.address-list demo, puppet.update demo,
        puppet.master.config demo, puppet.agents.restart demo, service.add demo web /bin/true,
        service.export demo, sirikata.redis demo""",
    2: """cluster.show nope, local.create other 0, local.purge nope, adhoc.forget demo 0,
        adhoc.replace demo 0 x, ec2.check demo, sirikata.rollback demo, cluster.nodes.power-off demo 0,
        cluster.nodes.power-on demo 0, cluster.nodes.reboot demo 0, cluster.nodes.ssh demo 0,
        cluster.nodes.set-type demo 0 redis, service.status demo web, service.move demo web 0,
        service.restart demo web, service.cleanup demo web, service.remove demo web, service.logs demo web""",
}


@pytest.mark.parametrize("code", EXITS)
def test_commands_exit_as_they_did(fab: Fab, code: int) -> None:
    fab("local.create", "demo", "2")
    commands = [command.split() for command in EXITS[code].split(",")]
    assert {" ".join(command): fab(*command).returncode for command in commands} == {
        " ".join(command): code for command in commands
    }


def test_before_nodes_are_booted_there_is_none_to_move_a_service_to(fab: Fab) -> None:
    fab("local.create", "demo", "2")
    with pytest.raises(NotFound):
        Cluster("demo").move_service("web", to=0)
    with pytest.raises(NotFound):
        Cluster("demo").power_off(0)


def test_before_nodes_are_booted_the_list_of_members_is_empty(fab: Fab) -> None:
    fab("local.create", "demo", "2")
    done = fab("cluster.members.info", "demo", "--json")
    assert (done.returncode, done.stdout) == (0, "[]\n")


SERVICES = """
redis:
  command: /usr/bin/redis-server --bind ADDRESS --save '' --daemonize yes --pidfile PIDFILE
  user: redis
  health: tcp:ADDRESS:6379
web:
  command: /usr/bin/python3 -m http.server 8080
  cwd: /srv
  env: {PORT: 8080, LANG: C.UTF-8}
  on: 1
  failover: no
  monitor: 5
  ready: http://localhost:8080/
  log: /var/log/web
  after: [redis]
  apart-from: [redis]
  start-timeout: 30
  stop-timeout: 5
  stop-signal: INT
  memory: 256M
  cpu: 1.5
job: /usr/bin/sleep infinity
beside:
  command: /usr/bin/sleep infinity
  pidfile: /run/beside
  with: job
"""


def test_a_file_of_services_means_the_same() -> None:
    redis, web, job, beside = services_of(SERVICES)
    assert redis == Service(
        id="redis",
        command="/usr/bin/redis-server --bind ADDRESS --save '' --daemonize yes --pidfile PIDFILE",
        user="redis",
        health="tcp:ADDRESS:6379",
    )
    assert web == Service(
        id="web",
        command="/usr/bin/python3 -m http.server 8080",
        cwd="/srv",
        env={"PORT": "8080", "LANG": "C.UTF-8"},
        on=1,
        failover=False,
        monitor=5,
        ready="http://localhost:8080/",
        log="/var/log/web",
        after=["redis"],
        apart_from=["redis"],
        start_timeout=30,
        stop_timeout=5,
        stop_signal="INT",
        memory="256M",
        cpu="1.5",
    )
    assert job == Service(id="job", command="/usr/bin/sleep infinity")
    assert beside == Service(id="beside", command=job.command, pidfile="/run/beside", beside=["job"])


HOSTS = """
defaults:
  user: debian
hosts:
  - db1.example.edu
  - host: db2.example.edu
    address: 10.0.0.12
    capabilities: [ssd]
    workdir: /srv/work
  - host: carol@db3.example.edu
    port: 2222
    jump: gate.example.edu
puppet-master: db1.example.edu
"""


def test_a_file_of_hosts_means_the_same(fab: Fab, tmp_path: Path) -> None:
    (tmp_path / "hosts.yaml").write_text(HOSTS)
    done = fab("adhoc.create", "own", f"--file={tmp_path}/hosts.yaml")
    assert done.returncode == 0, done
    spec = Cluster("own").spec()
    assert spec.puppet_master == "db1.example.edu"
    assert spec.adhoc.hosts == (
        Host(host="db1.example.edu", user="debian"),
        Host(
            host="db2.example.edu",
            user="debian",
            address="10.0.0.12",
            capabilities=("ssd",),
            workdir="/srv/work",
        ),
        Host(host="db3.example.edu", user="carol", port=2222, jump="gate.example.edu"),
    )

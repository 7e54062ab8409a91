"""A world of the stand-ins on three real machines keeps its objects, while processes and nodes die."""

import hashlib
import json
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from ..measured import Row
from ..sirikata import pack
from .lab import BUSY, Cluster, eventually, machine

NODES = ("node0", "node1", "node2")
# The spaces that the stand-in's scene fills, with their objects.
HALVES = {"space1": 2, "space2": 2}
QUARTERS = {"space1": 1, "space2": 1, "space3": 1, "space4": 1}
UNORDERED_WORLD = Path(pack.__file__).with_name("unordered-world.yaml")
_LIST_OBJECTS = """for n in 1 2 3 4; do
  list=$(curl -fsm 5 localhost:$((8999 + n))/space.server.objects.list) && echo "space$n $list"
done; true"""


@dataclass
class World:
    """A world with one kind of server map, as its spaces and Redis see it."""

    cluster: Cluster
    servermap: str

    def run(self, *options: str) -> None:
        self.cluster.ok("sirikata.world", f"--servermap={self.servermap}", *options)

    def objects(self) -> dict[str, list[str]]:
        """The ids of the objects in each space that answers."""
        objects: dict[str, list[str]] = {}
        for node in NODES:
            for line in self.cluster.machine(node).sudo(_LIST_OBJECTS).out.splitlines():
                space, _, listing = line.partition(" ")
                objects.setdefault(space, []).extend(json.loads(listing)["objects"])
        return objects

    def ids(self) -> set[str]:
        return {name for names in self.objects().values() for name in names}

    def await_objects(self, expected: dict[str, int] = HALVES, *, former: set[str] | None = None) -> float:
        """Wait until the spaces have those objects, none of them with a `former` id; returns when.

        Redis must have a key for each of them.
        """
        ids: set[str] = set()

        def is_whole() -> bool:
            objects = self.objects()
            ids.clear()
            ids.update(*objects.values())
            counts = {space: len(names) for space, names in objects.items()}
            return counts == expected and ids.isdisjoint(former or ())

        eventually(is_whole, within=45, what=f"the world has its objects: {expected}")
        moment = time.monotonic()
        (node,) = self.cluster.runs_on("redis")
        keys = " ".join(f"{self.cluster.name}-{name}" for name in ids)
        assert self.cluster.machine(node).said(f"redis-cli exists {keys}") == str(len(ids))
        return moment

    def addresses(self, service: str) -> set[str]:
        """Where the nodes look for a service."""
        ask = f"getent hosts {service}.service.{self.cluster.name}"
        return {self.cluster.machine(node).sudo(ask).out.partition(" ")[0] for node in NODES}

    def kill(self, service: str) -> None:
        """All processes of a service, at once; returns when the cluster has started it again."""
        ask = f"systemctl show --value --property=InvocationID sirikata-service-{service}"

        def invocations() -> set[str]:
            return {self.cluster.machine(node).sudo(ask).out.strip() for node in NODES} - {""}

        (node,) = self.cluster.runs_on(service)
        before = invocations()
        self.cluster.machine(node).said(f"systemctl kill --signal=SIGKILL sirikata-service-{service}")
        eventually(lambda: invocations() - before, within=60, what=f"{service} is started again")

    def monitor_state(self) -> Any:
        return json.loads(self.cluster.machine(0).said("cat /var/lib/sirikata-cluster/events/state.json"))

    def await_counted(self) -> None:
        """Wait until the nodes' monitors have seen the whole world."""
        whole = {**HALVES, "oh1": pack.OBJECTS}
        eventually(lambda: self.monitor_state()["objects"] == whole, within=45, what="the monitors count")

    def alerts(self, since: float) -> list[str]:
        events = json.loads(self.cluster.ok("cluster.timeline", "--json").out)
        return [event["text"] for event in events if event["kind"] == "alert" and event["time"] >= since]


@pytest.fixture(scope="module")
def cluster(sirikata: Cluster) -> Iterator[Cluster]:
    yield sirikata
    sirikata.ok("service.remove-all")


def _whole_world(cluster: Cluster, servermap: str) -> World:
    """A world of two spaces, whatever the last test has left."""
    world = World(cluster, servermap)
    world.run("--spaces=2")
    world.await_objects()
    return world


@pytest.fixture
def world(cluster: Cluster) -> World:
    return _whole_world(cluster, "http")


@pytest.fixture(scope="module", params=["http", "tabular"])
def servermap(request: pytest.FixtureRequest) -> str:
    """The tests of one kind run after each other, so the world changes its map only once."""
    return str(request.param)


@pytest.fixture
def each_world(cluster: Cluster, servermap: str) -> World:
    return _whole_world(cluster, servermap)


def test_a_new_world_has_its_objects_and_raises_no_alert(cluster: Cluster, servermap: str) -> None:
    cluster.ok("service.remove-all")
    world = World(cluster, servermap)
    eventually(lambda: not world.monitor_state()["objects"], within=20, what="the last world is forgotten")
    began = time.time()
    world.run()
    world.await_objects()
    world.await_counted()
    status = cluster.status()
    assert (status["objects"], status["failures"], world.alerts(began)) == (HALVES, [], [])
    assert "objects: 2 in space1, 2 in space2" in cluster.ok("cluster.status").out

    ids = world.ids()
    world.run()
    assert world.ids() == ids, "the same command restarts nothing"


@pytest.mark.parametrize("service", ["space2", "redis", "pinto", "oh1"])
def test_the_objects_return_after_a_process_is_killed_which_is_no_critical_alert(
    world: World, service: str, table: list[Row]
) -> None:
    """Before pinto starts again, the host takes 5 s to stop, and then the spaces 6 s."""

    def incident() -> Any:
        return world.monitor_state()["incidents"].get(f"failure {service}")

    former = world.ids()
    began = time.monotonic()
    world.kill(service)
    seconds = world.await_objects(former=former) - began
    table.append((f"the objects are back after {service} is killed", seconds, world.servermap))

    eventually(incident, within=45, what="an alert")
    assert incident()["severity"] == "warning", incident()


@pytest.mark.parametrize("victim", NODES)
def test_the_objects_return_after_a_power_cut(each_world: World, victim: str, table: list[Row]) -> None:
    cluster = each_world.cluster
    services = [service for service in cluster.status()["services"] if service["node"] == victim]
    restarts = any(service["id"] != "servermap" for service in services)
    former = each_world.ids() if restarts else None

    began = time.monotonic()
    assert machine("off", cluster.id, victim).exit == 0
    try:
        if all(service["failover"] for service in services):
            seconds = each_world.await_objects(former=former) - began
            table.append((f"the objects are back while {victim} has no power", seconds, each_world.servermap))
        cluster.await_online(*(other for other in NODES if other != victim))
    finally:
        assert machine("on", cluster.id, victim).exit == 0
    cluster.await_online()
    each_world.await_objects(former=former)


def test_the_objects_return_after_a_new_version_and_a_rollback(each_world: World, tmp_path: Path) -> None:
    cluster = each_world.cluster
    build = pack.lay_out(tmp_path / "build", f"a {each_world.servermap} version")
    cluster.home.ok("sirikata.package", str(build), f"--output={tmp_path}/new.tar.bz2")
    for command in (["sirikata.sync", f"{tmp_path}/new.tar.bz2"], ["sirikata.rollback"]):
        former = each_world.ids()
        cluster.ok(*command)
        each_world.await_objects(former=former)


def test_a_version_that_ignores_the_signal_to_stop_is_replaced(world: World, tmp_path: Path) -> None:
    cluster = world.cluster
    build = pack.lay_out(tmp_path / "build", "a deaf version", cppoh="ignores TERM")
    cluster.home.ok("sirikata.package", str(build), f"--output={tmp_path}/deaf.tar.bz2")
    cluster.ok("sirikata.sync", f"{tmp_path}/deaf.tar.bz2")
    world.await_objects()
    former = world.ids()
    cluster.ok("sirikata.rollback")
    world.await_objects(former=former)


@pytest.mark.parametrize(("program", "fault"), [("space", "aborts"), ("cppoh", "aborts once ready")])
def test_a_version_that_aborts_is_explained_and_the_former_one_runs_again(
    world: World, tmp_path: Path, program: str, fault: str
) -> None:
    cluster = world.cluster
    build = pack.lay_out(tmp_path / "build", "a broken version", **{program: fault})
    cluster.home.ok("sirikata.package", str(build), f"--output={tmp_path}/broken.tar.bz2")
    before = cluster.spec()

    done = cluster.fab("sirikata.sync", f"{tmp_path}/broken.tar.bz2")
    assert (done.exit, f"{program}: Assertion `px != 0' failed." in done.err) == (1, True), done
    assert cluster.spec() == before
    world.await_objects()
    assert done.seconds < 90 * BUSY

    # A script that answers the failure with a rollback must not get a still older version.
    ids = world.ids()
    cluster.ok("sirikata.rollback")
    assert (cluster.spec(), world.ids()) == (before, ids)


def test_a_world_that_starts_incomplete_is_reported_until_it_is_whole(world: World) -> None:
    world.run("--region=<<-500,-500,-500>,<500,500,500>>")
    try:
        world.await_objects({"space1": 1, "space2": 1})
        eventually(lambda: "objects world" in world.monitor_state()["incidents"], within=150, what="an alert")
        check = world.cluster.fab("cluster.status", "--check")
        assert (check.exit, "has started with 2 of its 4 objects" in check.out + check.err) == (1, True), (
            check
        )
    finally:
        world.run("--region=<<-1000,-500,-500>,<1000,500,500>>")
    eventually(lambda: "objects world" not in world.monitor_state()["incidents"], within=60, what="resolved")


def test_the_objects_return_after_the_world_has_grown_and_shrunk(each_world: World) -> None:
    each_world.run("--spaces=4")
    each_world.await_objects(QUARTERS)
    refused = each_world.cluster.fab("sirikata.world", f"--servermap={each_world.servermap}")
    assert (refused.exit, "To keep or remove it, state --spaces" in refused.err) == (2, True), refused

    each_world.run("--spaces=2")
    each_world.await_objects()
    assert each_world.cluster.status()["objects"] == HALVES


def test_an_unordered_world_loses_objects_which_is_reported_until_it_is_corrected(world: World) -> None:
    cluster = world.cluster
    cluster.ok("service.apply", str(UNORDERED_WORLD))
    cluster.ok("service.restart", "oh1")
    world.await_objects()
    world.await_counted()

    began = time.time()
    world.kill("space2")
    text = "the world has 2 of its 4 objects, and none in space2; a restart of oh1 loads them again"
    eventually(lambda: "objects world" in world.monitor_state()["incidents"], within=100, what="an alert")
    assert any(text in alert for alert in world.alerts(began))
    status = cluster.status()
    assert {service["state"] for service in status["services"]} == {"running"}
    assert status["objects"] == {"space1": 2, "space2": 0}
    check = cluster.fab("cluster.status", "--check")
    assert (check.exit, text in check.out + check.err) == (1, True), check

    world.run()
    world.await_objects()
    eventually(lambda: "objects world" not in world.monitor_state()["incidents"], within=45, what="resolved")


def test_a_killed_server_map_costs_no_object(world: World) -> None:
    ids = world.ids()
    world.kill("servermap")
    world.cluster.ok("cluster.status", "--wait=300")
    assert world.ids() == ids


def test_servers_use_the_clusters_cdn_which_answers_their_lookups(world: World, tmp_path: Path) -> None:
    cluster = world.cluster
    (tmp_path / "box.dae").write_text("a mesh")
    cluster.ok("cluster.nodes.set-type", "1", "cdn")
    try:
        cluster.ok("cluster.nodes.put", str(tmp_path / "box.dae"), "/var/lib/sirikata/cdn/", "--sudo")
        world.run()
        host = cluster.machine(2)
        options = json.loads(host.said("curl -fs localhost:9200/stand-in.options"))
        assert (options["cdn.host"], options["crashreport"]) == (f"cdn.service.{cluster.name}", "")

        url = f"http://{options['cdn.host']}:{options['cdn.service']}"
        checksum = hashlib.sha256(b"a mesh").hexdigest()
        headers = host.said(f"curl -fsI {url}/dns/box.dae").splitlines()
        assert {f"Hash: {checksum}", "File-Size: 6"} <= set(headers)
        assert not [header for header in headers if header.startswith(("Content-Length", "Transfer-"))]
        assert host.said(f"curl -fs {url}/download/{checksum}") == "a mesh"
    finally:
        cluster.ok("cluster.nodes.set-type", "1", "default")
        cluster.ok("cluster.nodes.run", "sudo rm -f /var/lib/sirikata/cdn/box.dae")


def test_programs_run_as_a_user_without_rights_and_every_node_knows_where(world: World) -> None:
    for service, user in {"pinto": "sirikata", "redis": "sirikata", "servermap": "hacluster"}.items():
        (node,) = world.cluster.runs_on(service)
        there = world.cluster.machine(node)
        pids = there.said(
            f"systemd-cgls --unit sirikata-service-{service}.service | grep -o '[0-9]* /usr/bin/.*' | cut -d'"
            " ' -f1"
        )
        assert {there.said(f"stat -c %U /proc/{pid}") for pid in pids.split()} == {user}
        address = there.said("getent hosts $(uname -n) | head -n 1 | cut -d' ' -f1")
        eventually(
            lambda one=service, address=address: world.addresses(one) == {address},
            within=30,
            what=f"every node knows where {service} is",
        )


def test_a_program_cannot_put_a_link_where_root_writes(world: World) -> None:
    (node,) = world.cluster.runs_on("redis")
    there = world.cluster.machine(node)
    program = "setpriv --reuid=sirikata --regid=sirikata --init-groups --"
    for path in ("/var/lib/sirikata/cdn", "/var/log/sirikata/redis.log", "/run/sirikata/redis"):
        assert there.ask(f"{program} mv {path} {path}.away").exit != 0
        there.said(f"test -e {path}")
    there.said(f"{program} touch /var/lib/sirikata/redis/new && rm /var/lib/sirikata/redis/new")


def test_a_member_may_post_to_the_server_map_and_nobody_else(world: World) -> None:
    name = f"servermap.service.{world.cluster.name}"
    ask = "curl -s -o /dev/null -w '%{http_code} %{content_type}' " + f"http://{name}:6700"
    node = world.cluster.machine(0)
    assert node.said(f"{ask}/internal?server=1") == "200 application/json"
    entry = """'{"server": 9, "internal": "10.0.0.9:1", "external": "10.0.0.9:2"}'"""
    post = f"{ask}/ --local-port 512-1023 -d {entry}"
    assert node.said(post) == "200 application/json"
    assert node.said(post.replace("--local-port 512-1023", "")) == "403 application/json"
    assert "sirikata-map-servermap-9" in node.said("cibadmin --query --scope crm_config")
    (where,) = world.cluster.runs_on("servermap")
    address = world.cluster.machine(where).said(f"getent hosts {name} | cut -d' ' -f1")
    outside = world.cluster.machine("puppet").said(post.replace(name, address))
    assert outside == "403 application/json"
    node.said(
        "crm_attribute --type crm_config --set-name sirikata.places --name sirikata-map-servermap-9 --delete"
    )


def test_one_more_space_is_one_short_command_when_it_has_a_region(world: World) -> None:
    done = world.cluster.fab("sirikata.space")
    assert done.exit == 2
    assert "space3 has no region in the layout <2,1,1>" in done.err
    assert "--spaces=3" in done.err


def test_a_program_that_aborts_is_explained_by_its_last_words(world: World) -> None:
    """The options of its map replace ours, and are read when a daemon would have no standard error."""
    began = time.time()
    done = world.cluster.fab("sirikata.oh", "--extra=--servermap-options=--colour=red")
    try:
        eventually(lambda: "unknown option --colour" in str(world.alerts(began)), within=45, what="an alert")
        assert (done.exit, "unknown option --colour" in done.err) == (1, True), done
        assert "unknown option --colour" in world.cluster.ok("service.logs", "oh2").out
    finally:
        world.cluster.ok("service.remove", "oh2")


def test_what_nodes_do_not_have_is_said_before_anything_is_changed(world: World, tmp_path: Path) -> None:
    trixie = world.cluster
    trixie.machine(1).said("mv /opt/sirikata/current/bin/cppoh /opt/sirikata/current/bin/away")
    try:
        done = trixie.fab("sirikata.oh", "--storage=cassandra")
        assert done.exit == 2
        assert "node1: no /opt/sirikata/current/bin/cppoh" in done.err
        assert "oh2" not in trixie.machine(0).said("cibadmin --query")
    finally:
        trixie.machine(1).said("mv /opt/sirikata/current/bin/away /opt/sirikata/current/bin/cppoh")

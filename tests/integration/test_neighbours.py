"""No service waits for the slow start or stop of another one, and the order of services still holds.

A start or a stop lasts for as long as a file exists, so no test depends on times.
"""

import json
import shlex
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from ..campaign.faults import Victim
from .database import added
from .lab import Cluster, Done, eventually
from .registry import busybox, layer, save
from .web import Site, node_addresses, own_authority

NODES = ("node0", "node1", "node2")
SLEEP = "/usr/bin/sleep 100000"
# It ends only when /run/hold-stop does not exist.
LINGERER = """/bin/sh -c 'trap "while [ -e /run/hold-stop ]; do sleep 0.1; done; exit" TERM
  while :; do sleep 0.1; done'"""
SLOW_TO_STOP = (LINGERER, "--stop-timeout=900", "--kill-mode=mixed")
SLOW_TO_START = (SLEEP, "--ready=/usr/bin/test ! -e /run/hold-start", "--start-timeout=900")
SLOW_PAGE = """import http.server, time
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        time.sleep(6 if self.path == "/" else 0)
        self.send_response(200)
        self.end_headers()
http.server.ThreadingHTTPServer(("127.0.0.1", 8611), Handler).serve_forever()
"""

Adder = Callable[..., Done]


@pytest.fixture
def add(debian: Cluster) -> Iterator[Adder]:
    """Runs `service.add`, and removes all services after the test."""
    yield lambda *arguments: debian.ok("service.add", *arguments)
    for node in NODES:
        debian.machine(node).said("rm -f /run/hold-start /run/hold-stop")
    debian.ok("service.remove-all")


@contextmanager
def held(cluster: Cluster, operation: str) -> Iterator[None]:
    """No start, or no stop, of a slow service ends in this block."""
    for node in NODES:
        cluster.machine(node).said(f"touch /run/hold-{operation}")
    try:
        yield
    finally:
        for node in NODES:
            cluster.machine(node).sudo(f"rm -f /run/hold-{operation}")


def processes(cluster: Cluster, service_id: str) -> dict[str, str]:
    """The id of its main process, by node."""
    question = f"systemctl show -P MainPID sirikata-service-{service_id}"
    answers = {node: cluster.machine(node).sudo(question).out.strip() for node in NODES}
    return {node: pid for node, pid in answers.items() if pid not in ("", "0")}


def kill(cluster: Cluster, service_id: str) -> dict[str, str]:
    """Returns its processes before."""
    before = processes(cluster, service_id)
    [(node, pid)] = before.items()
    cluster.machine(node).said(f"kill -9 {pid}")
    return before


def require_return(cluster: Cluster, service_id: str, before: dict[str, str], within: float = 5) -> None:
    def has_returned() -> bool:
        return processes(cluster, service_id) not in ({}, before)

    eventually(has_returned, within=within, what=f"{service_id} runs again")


def view(cluster: Cluster, service_id: str) -> Any:
    services = json.loads(cluster.ok("service.list", "--json").out)
    return next(service for service in services if service["id"] == service_id)


def await_state(cluster: Cluster, service_id: str, state: str) -> None:
    eventually(
        lambda: view(cluster, service_id)["state"] == state, within=20, what=f"{service_id} is {state}"
    )


def await_idle_pacemaker(cluster: Cluster, node: str = "node0") -> None:
    cluster.machine(node).said("crm_resource --wait --timeout=100s")


def test_a_service_is_restarted_added_moved_and_removed_while_another_one_starts(
    debian: Cluster, add: Adder
) -> None:
    add("slow", *SLOW_TO_START)
    add("victim", SLEEP, "--on=0")
    with held(debian, "start"):
        kill(debian, "slow")
        await_state(debian, "slow", "starting")
        require_return(debian, "victim", kill(debian, "victim"))
        assert debian.ok("service.move", "victim", "1").seconds < 60
        assert add("new", SLEEP, "--copies=all").seconds < 60
        assert debian.ok("service.remove", "new").seconds < 60
        assert view(debian, "slow")["state"] == "starting"
    await_state(debian, "slow", "running")


def test_a_service_is_restarted_while_another_one_stops_which_never_runs_twice(
    debian: Cluster, add: Adder
) -> None:
    add("slow", *SLOW_TO_STOP, "--on=0")
    add("victim", SLEEP)
    before = processes(debian, "slow")
    with held(debian, "stop"):
        move = debian.home.start("service.move", debian.name, "slow", "2")
        await_state(debian, "slow", "stopping")
        require_return(debian, "victim", kill(debian, "victim"))
        await_idle_pacemaker(debian)
        assert processes(debian, "slow") == before
        assert move.poll() is None
    assert "slow is running on node2" in move.communicate(timeout=120)[0]
    assert list(processes(debian, "slow")) == ["node2"]


def test_a_service_is_restarted_while_another_one_migrates(
    debian: Cluster, add: Adder, tmp_path: Path
) -> None:
    add("victim", SLEEP, "--on=0")
    (tmp_path / "version").write_text("1")
    migrate = "--migrate=while [ -e /run/hold-start ]; do sleep 0.1; done"
    with held(debian, "start"):
        command = debian.home.start(
            "service.add", debian.name, "slow", SLEEP, f"--source={tmp_path}", migrate
        )
        is_migrating = "systemctl is-active sirikata-migrate-slow"
        eventually(lambda: debian.machine(0).sudo(is_migrating).exit == 0, within=30, what="it migrates")
        require_return(debian, "victim", kill(debian, "victim"))
    command.communicate(timeout=120)
    assert command.returncode == 0


def test_a_slow_restart_stays_on_its_node(debian: Cluster, add: Adder, tmp_path: Path) -> None:
    (tmp_path / "version").write_text("1")
    add("slow", *SLOW_TO_STOP, f"--source={tmp_path}", "--on=0")
    debian.ok("service.move", "slow", "2")
    # As an earlier version has left it.
    debian.machine(0).said("""cibadmin --delete --xml-text '<rsc_location id="slow.stays"/>'""")
    assert "slow: keep it on its node when it restarts" in debian.ok("up").err

    (tmp_path / "version").write_text("2")
    with held(debian, "stop"):
        deployment = debian.home.start("service.deploy", debian.name, "slow", str(tmp_path))
        await_state(debian, "slow", "stopping")
        await_idle_pacemaker(debian)
    deployment.communicate(timeout=120)
    assert (deployment.returncode, list(processes(debian, "slow"))) == (0, ["node2"])

    debian.ok("service.remove", "slow")
    assert "sirikata-stopped-slow" not in debian.machine(0).said("crm_mon -A1")


def test_a_removal_waits_for_the_end_of_the_process(debian: Cluster, add: Adder) -> None:
    add("slow", *SLOW_TO_STOP)
    with held(debian, "stop"):
        removal = debian.home.start("service.remove", debian.name, "slow")
        await_state(debian, "slow", "stopping")
        await_idle_pacemaker(debian)
        assert view(debian, "slow")["state"] == "stopping"
        assert removal.poll() is None
    removal.communicate(timeout=120)
    assert (removal.returncode, processes(debian, "slow")) == (0, {})


def test_a_node_does_not_leave_before_its_stops_have_ended(debian: Cluster, add: Adder) -> None:
    add("slow", *SLOW_TO_STOP, "--on=2")
    before = processes(debian, "slow")
    node = debian.machine(2)
    try:
        with held(debian, "stop"):
            node.said("crm_resource --resource slow --ban --node node2")
            await_state(debian, "slow", "stopping")
            await_idle_pacemaker(debian)
            node.said("systemctl stop --no-block pacemaker")
            eventually(lambda: node.sudo("pgrep -x flock").exit == 0, within=10, what="Pacemaker waits")
            await_idle_pacemaker(debian)
            assert processes(debian, "slow") == before
        require_return(debian, "slow", before, within=20)
        eventually(lambda: debian.online() == {"node0", "node1"}, within=30, what="node2 has left")
    finally:
        node.said("systemctl start pacemaker")
        debian.await_online()


def test_a_stop_goes_on_when_its_worker_is_killed(debian: Cluster, add: Adder) -> None:
    add("slow", *SLOW_TO_STOP, "--on=2")
    before = processes(debian, "slow")
    node = debian.machine(2)
    with held(debian, "stop"):
        node.said("crm_resource --resource slow --ban --node node2")
        await_state(debian, "slow", "stopping")
        await_idle_pacemaker(debian)
        node.said("kill -9 $(cat /run/resource-agents/sirikata-service-slow.service.stopping-worker)")
    require_return(debian, "slow", before, within=40)
    assert debian.online() == set(NODES)


def test_a_service_starts_after_a_slow_one_and_stops_before_it(debian: Cluster, add: Adder) -> None:
    add("first", *SLOW_TO_START, "--on=0")
    add("then", *SLOW_TO_STOP, "--on=1", "--after=first")
    before = processes(debian, "first")
    with held(debian, "start"):
        with held(debian, "stop"):
            restart = debian.home.start("service.restart", debian.name, "first")
            await_state(debian, "first", "stopping")
            await_idle_pacemaker(debian)
            assert processes(debian, "first") == before
        require_return(debian, "first", before, within=20)
        await_state(debian, "then", "starting")
        await_idle_pacemaker(debian)
        assert processes(debian, "then") == {}
        assert "it runs after first, which does not run" in view(debian, "then")["reasons"]
    restart.communicate(timeout=120)
    assert (restart.returncode, list(processes(debian, "then"))) == (0, ["node1"])


def test_another_agent_starts_only_when_a_slow_service_is_ready(debian: Cluster, add: Adder) -> None:
    add("first", *SLOW_TO_START)
    add("then", "ocf:pacemaker:Dummy", "--after=first")
    with held(debian, "start"):
        require_return(debian, "first", kill(debian, "first"))
        await_state(debian, "first", "starting")
        status = debian.status()
        assert "then does not run: it runs after first, which does not run" in status["problems"]
    await_state(debian, "then", "running")


def test_a_dependency_holds_back_only_the_first_start(debian: Cluster, add: Adder, tmp_path: Path) -> None:
    file = tmp_path / "services.yaml"
    back = {"command": SLEEP, "ready": "/usr/bin/test ! -e /run/hold-start", "start-timeout": 900}
    file.write_text(json.dumps({"back": back, "front": {"command": SLEEP, "depends_on": ["back"]}}))
    with held(debian, "start"):
        apply = debian.home.start("service.apply", debian.name, str(file))
        eventually(lambda: processes(debian, "back"), within=20, what="back is launched")
        await_idle_pacemaker(debian)
        assert processes(debian, "front") == {}
    apply.communicate(timeout=120)
    assert apply.returncode == 0

    front = processes(debian, "front")
    with held(debian, "start"):
        require_return(debian, "back", kill(debian, "back"))
        await_idle_pacemaker(debian)
        assert processes(debian, "front") == front
        require_return(debian, "front", kill(debian, "front"))
    assert debian.status()["foreign"] == []


def test_a_failure_that_pacemaker_forgets_is_shown_and_repaired(debian: Cluster, add: Adder) -> None:
    add("victim", SLEEP, "--monitor=5")
    node = debian.machine(0)
    node.said("crm_resource --resource victim --meta --set-parameter failure-timeout --parameter-value 2s")

    def is_shown() -> bool:
        return any("victim has failed: it has no process" in line for line in debian.status()["problems"])

    # Pacemaker does wait for other agents.
    agent = ("ocf:pacemaker:Dummy op_sleep=3", "--on=0", "--start-timeout=900")
    blocker = debian.home.start("service.add", debian.name, "blocker", *agent)
    node.said("until pkill -STOP --full 'Dummy [s]tart'; do sleep 0.1; done")
    try:
        before = kill(debian, "victim")
        # Each monitor reminds Pacemaker for two seconds, so it may take several looks.
        eventually(is_shown, within=20, what="the status knows better than Pacemaker")
    finally:
        node.said("pkill -CONT --full 'Dummy [s]tart'")
    blocker.communicate(timeout=300)
    require_return(debian, "victim", before, within=20)


@pytest.mark.parametrize(("ready", "pages"), [(["--ready=http://localhost:8611/health"], 0), ([], 1)])
def test_a_service_with_a_slow_page_starts_without_being_loaded(
    debian: Cluster, add: Adder, ready: list[str], pages: int
) -> None:
    service_id = f"page{pages}"
    command = f"/usr/bin/python3 -c {shlex.quote(SLOW_PAGE)}"
    add(service_id, command, "--domain=page.example.org", "--port=8611", "--start-timeout=25", *ready)
    assert debian.ok("service.logs", service_id).out.count('"GET / ') == pages
    site = Site("page.example.org", node_addresses(debian)[0], own_authority(debian))
    eventually(lambda: site.request("/health")[0] == 200, within=5, what="the proxy knows it")


@pytest.mark.parametrize(
    ("command", "is_working"), [(SLEEP, False), ("/bin/sh -c 'while cp /bin/sh /tmp/copy; do :; done'", True)]
)
def test_a_start_that_times_out_says_whether_it_was_still_working(
    debian: Cluster, add: Adder, command: str, is_working: bool
) -> None:
    done = debian.fab("service.add", "late", command, "--ready=tcp:8612", "--start-timeout=3")
    assert done.exit == 1 and "did not become ready in 3 s" in done.err, done
    assert ("was still working (raise start-timeout)" in " ".join(done.err.split())) == is_working


def test_copies_without_a_probe_restart_unnoticed_by_their_caller(
    debian: Cluster, add: Adder, tmp_path: Path
) -> None:
    image = save(tmp_path / "box.tar", [layer({"busybox": busybox(), "www/index.html": b"hi\n"})])
    box = (f"--image={image}", "--stop-signal=KILL")
    server = "/busybox sleep 5; exec /busybox httpd -f -p 80 -h /www"
    add("rolling", f"/busybox sh -c '{server}'", *box, "--copies=all")
    calls = "while /busybox sleep 0.2; do /busybox wget -qO- http://rolling/ || echo failed; done"
    add("caller", f"/busybox sh -c '{calls}'", *box, "--after=rolling")

    def log() -> list[str]:
        lines = debian.ok("service.logs", "caller", "--lines=100000").out.splitlines()
        return [line.split()[-1] for line in lines]

    eventually(lambda: log()[-10:] == ["hi"] * 10, within=30, what="all copies answer")
    failed_at_first = log().count("failed")
    caller = processes(debian, "caller")
    debian.ok("service.restart", "rolling")
    assert (log().count("failed"), processes(debian, "caller")) == (failed_at_first, caller)

    shy = "/busybox httpd -f -p 127.0.0.1:80"
    for command, is_advised in ((shy, True), ("/busybox sleep 1000", False)):
        done = debian.fab("service.add", "shy", command, *box, "--ready=tcp:80", "--start-timeout=10")
        assert done.exit == 1 and ("listen on 0.0.0.0" in " ".join(done.err.split())) == is_advised, done
        debian.ok("service.remove", "shy")


def test_a_lost_node_is_replaced_while_a_service_starts(debian: Cluster, add: Adder) -> None:
    with added(debian, "--address=auto") as database:
        lost = database.primary
        first, second = (debian.machine(node) for node in NODES if node != lost)
        add("slow", *SLOW_TO_START, f"--on={first.name[-1]}")
        add(
            "web",
            "/usr/bin/python3 -m http.server 8613",
            "--ready=tcp:8613",
            "--address=auto",
            f"--on={lost[-1]}",
        )
        debian.ok("service.move", "web", lost[-1])
        add("bound", SLEEP, f"--on={lost[-1]}", "--no-failover")
        page = f"curl -fsm2 {view(debian, 'web')['own_address']}"
        write = f"PGCONNECT_TIMEOUT=2 psql {shlex.quote(database.url)} -c 'create table if not exists t ()'"
        victim = Victim(debian.id, lost, ())

        with held(debian, "start"):
            kill(debian, "slow")
            await_state(debian, "slow", "starting")
            assert victim.cut_power()
            debian.ok("cluster.nodes.power-off", lost[-1])
            eventually(lambda: second.sudo(page).exit == 0, within=10, what="web answers at its address")
            eventually(lambda: second.sudo(write).exit == 0, within=20, what="the database takes writes")
            assert view(debian, "slow")["state"] == "starting"
            reason = f"bound does not run: it is bound to {lost}, which is not online"
            assert reason in json.loads(debian.fab("cluster.status", "--json").out)["problems"]

        debian.ok("cluster.nodes.power-on", lost[-1])
        debian.await_online()
        database.await_whole()

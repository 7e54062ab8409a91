"""Real daemons as services, what they are to each other, and operating them, on three real machines."""

import json
import re
import signal
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from .lab import Cluster, Machine, eventually
from .overlap import assert_never_twice, forget, runs, witness

SLEEP = "/usr/bin/sleep 100000"

Adder = Callable[..., None]


@pytest.fixture
def add(trixie: Cluster) -> Iterator[Adder]:
    """Adds services, which must run; they are gone after the test."""

    def add_one(*arguments: str) -> None:
        trixie.ok("service.add", *arguments)

    yield add_one
    trixie.ok("service.remove-all")
    assert trixie.traces() == []


def where(cluster: Cluster, service: str) -> int:
    (node,) = cluster.runs_on(service)
    return int(node.removeprefix("node"))


def home(cluster: Cluster, service: str) -> Machine:
    return cluster.machine(where(cluster, service))


def said_by(cluster: Cluster, service: str, script: str) -> str:
    """What a script says on the node that runs the service; nothing while none does."""
    nodes = cluster.runs_on(service)
    return cluster.machine(nodes[0]).sudo(script).out.strip() if len(nodes) == 1 else ""


def killed_after(machine: Machine, service: str) -> float:
    """Seconds from the stop of a service until systemd killed what ignored it, by the journal."""
    said = machine.said(f"journalctl --sync; journalctl -o short-unix -u sirikata-service-{service}")
    lines = said.splitlines()
    stopping, killing = (
        next(float(line.split()[0]) for line in lines if words in line)
        for words in (": Stopping ", " timed out. Killing")
    )
    return killing - stopping


def constraints(cluster: Cluster) -> set[str]:
    return set(
        re.findall(r'<rsc_\w+ id="([^"]*)"', cluster.machine(0).said("cibadmin --query --scope constraints"))
    )


def started(machine: Machine, service: str) -> int:
    """When the unit of a service became active, in microseconds since boot."""
    return int(machine.said(f"systemctl show -P ActiveEnterTimestampMonotonic sirikata-service-{service}"))


# --- daemons from Debian ---


def test_redis_in_the_background_and_in_the_foreground(trixie: Cluster, add: Adder) -> None:
    redis = "/usr/bin/redis-server --bind ADDRESS --protected-mode no --save '' --dir /tmp --port"
    forks = [
        "forks",
        f"{redis} 6401 --daemonize yes --pidfile PIDFILE",
        # Its own limit, shorter than that of a monitor operation.
        "--health=/usr/bin/timeout 2 /usr/bin/redis-cli -h NODE -p 6401 ping",
    ]
    stays = ["stays", f"{redis} 6402", "--health=tcp:ADDRESS:6402", "--apart-from=forks"]
    for arguments in (forks, stays):
        add(*arguments, "--user=redis", "--monitor=1")
    for service, port in (("forks", 6401), ("stays", 6402)):
        index = where(trixie, service)
        ping = f"redis-cli -h node{index} -p {port} ping"
        elsewhere = trixie.machine((index + 1) % 3)
        # Without a probe it counts as running before it listens.
        eventually(lambda node=elsewhere, ping=ping: node.sudo(ping).out == "PONG\n", within=10, what=ping)
    assert where(trixie, "forks") != where(trixie, "stays")
    # One that lives and does not answer, which only the probe can see; and one whose end everybody can see.
    asked = {
        "forks": "timeout 1 redis-cli -h $(uname -n) -p 6401 ping",
        "stays": "timeout 1 redis-cli -h $(uname -n) -p 6402 ping",
    }
    home(trixie, "forks").said("kill -STOP $(cat /run/sirikata/forks/pid)")
    home(trixie, "stays").said("kill -9 $(systemctl show -P MainPID sirikata-service-stays)")
    for service in ("stays", "forks"):
        eventually(
            lambda one=service: said_by(trixie, one, asked[one]) == "PONG", within=60, what="it answers again"
        )


def test_nginx_forks_with_a_pid_file_and_answers(trixie: Cluster, add: Adder) -> None:
    for index in range(3):
        conf = f"events {{}} http {{ access_log off; server {{ listen 8480; return 200 node{index}; }} }}"
        trixie.machine(index).sudo("cat >/etc/nginx-sirikata.conf", stdin=conf.encode())
    command = "/usr/sbin/nginx -g 'pid PIDFILE; error_log /dev/null;' -c /etc/nginx-sirikata.conf"
    add("nginx", command, "--health=http://ADDRESS:8480/", "--monitor=1", "--stop-signal=QUIT", "--user=root")
    node = home(trixie, "nginx")
    assert node.said("curl -sS localhost:8480") == node.name
    master = node.said("cat /run/sirikata/nginx/pid")
    node.said(f"kill -9 {master}")  # its workers stay, and hold the port
    eventually(
        lambda: said_by(trixie, "nginx", "cat /run/sirikata/nginx/pid") not in ("", master),
        within=30,
        what="nginx has a new master",
    )
    eventually(
        lambda: said_by(trixie, "nginx", "curl -sS localhost:8480").startswith("node"),
        within=10,
        what="it answers",
    )


def test_a_daemon_that_ignores_its_signal_is_killed_when_its_time_is_over(
    trixie: Cluster, add: Adder
) -> None:
    add(
        "deaf",
        "/bin/sh -c 'trap : TERM INT; while :; do sleep 1; done'",
        "--stop-timeout=2",
        "--stop-signal=INT",
    )
    node = home(trixie, "deaf")
    trixie.ok("service.remove", "deaf")
    assert 1.5 < killed_after(node, "deaf") < 15, "not after the 20 s that others have"
    assert trixie.runs_on("deaf") == []


def test_a_daemon_that_never_becomes_ready_fails_with_the_reason(trixie: Cluster, add: Adder) -> None:
    command = "/bin/sh -c 'echo I wait for the moon; exec sleep 100'"
    done = trixie.fab(
        "service.add",
        "never",
        command,
        "--ready=http://NODE:8499/",
        "--start-timeout=2",
        "--on=1",
        "--no-failover",
    )
    assert done.exit == 1
    assert "did not become ready in 2 s: http://node1:8499/: Connection refused" in done.err
    shown = trixie.fab("service.status", "never")
    assert shown.exit == 1
    assert "I wait for the moon" in shown.out
    eventually(
        lambda: "it failed 3 times there" in trixie.fab("service.status", "never").out,
        within=30,
        what="Pacemaker gives up",
    )


HANGS = ["/usr/bin/false", "/bin/sh -c 'test -e /run/may-be-ready || exec sleep 100001'"]


def hang(cluster: Cluster, probe: str) -> None:
    """Add a service whose start hangs, so that waiting for it times out."""
    options = (f"--ready={probe}", "--start-timeout=300", "--on=1")
    process = cluster.home.start("service.add", cluster.name, "stuck", SLEEP, *options)
    try:
        eventually(lambda: cluster.runs_on("stuck") == ["node1"], within=40, what="it is starting")
    finally:
        process.terminate()
        process.communicate(timeout=300)


@pytest.mark.parametrize("probe", HANGS)
def test_a_service_whose_start_hangs_is_removed_at_once(trixie: Cluster, add: Adder, probe: str) -> None:
    hang(trixie, probe)
    assert trixie.ok("service.remove", "stuck").seconds < 150, "a start may take 300 s"
    assert trixie.runs_on("stuck") == []
    eventually(
        lambda: trixie.machine(1).sudo("pgrep -f '[s]leep 10000'").exit == 1,
        within=10,
        what="neither it nor its probe is left",
    )


@pytest.mark.parametrize("task", ["service.restart", "service.cleanup"])
def test_a_service_whose_start_hangs_is_tried_again_at_once(trixie: Cluster, add: Adder, task: str) -> None:
    hang(trixie, HANGS[1])
    trixie.machine(1).said(": >/run/may-be-ready")
    try:
        done = trixie.ok(task, "stuck")
    finally:
        trixie.machine(1).said("rm /run/may-be-ready")
    assert "stuck is running on node" in done.out
    assert done.seconds < 150, "a start may take 300 s"


def test_a_service_beyond_its_memory_is_started_again(trixie: Cluster, add: Adder) -> None:
    # It grows once, and not before it has been looked at.
    wait = "until rm /run/grow 2>/dev/null; do sleep 0.2; done"
    grow = '/usr/bin/python3 -c "import time; x = chr(120) * (200 << 20); time.sleep(1000)"'
    add("hog", f"/bin/sh -c '{wait}; exec {grow}'", "--memory=100M", "--monitor=1", "--on=1", "--user=root")
    before = started(home(trixie, "hog"), "hog")
    trixie.machine(1).said(": >/run/grow")

    def again() -> bool:
        return trixie.runs_on("hog") == ["node1"] and started(trixie.machine(1), "hog") > before

    eventually(again, within=40, what="it was killed and started again")


# --- services among each other ---


def test_services_keep_their_order_their_node_and_their_distance(trixie: Cluster, add: Adder) -> None:
    add("db", SLEEP, "--on=1")
    add("web", SLEEP, "--after=db", "--with=db")
    add("far", SLEEP, "--apart-from=db", "--on=1")
    assert constraints(trixie) == {
        "db.stays",
        "web.stays",
        "far.stays",
        "db.prefers",
        "web.after.db",
        "web.with.db",
        "far.apart.db",
        "far.prefers",
    }
    assert trixie.runs_on("db") == trixie.runs_on("web") == ["node1"]
    assert trixie.runs_on("far") != ["node1"]
    # What runs after it is stopped before and started behind it.
    trixie.ok("service.restart", "db")
    assert started(trixie.machine(1), "web") > started(trixie.machine(1), "db")
    # Moved, both go, and nothing is left of the move.
    there = ({0, 2} - {where(trixie, "far")}).pop()
    before = constraints(trixie)
    trixie.ok("service.move", "web", str(there))
    assert trixie.runs_on("db") == trixie.runs_on("web") == [f"node{there}"]
    assert constraints(trixie) == before
    # The node goes: the order and the distance stay.
    trixie.ok("cluster.nodes.power-off", "1")
    try:
        trixie.await_online("node0", "node2")
        eventually(
            lambda: len({*trixie.runs_on("db"), *trixie.runs_on("far")}) == 2, within=40, what="both run"
        )
        eventually(
            lambda: len(trixie.runs_on("db")) == 1 and trixie.runs_on("db") == trixie.runs_on("web"),
            within=40,
            what="web follows db",
        )
        eventually(
            lambda: "not ready: node1 is offline. " in trixie.fab("cluster.status", "--wait=1").err,
            within=30,
            what="only its node is missing",
        )
    finally:
        trixie.ok("cluster.nodes.power-on", "1")
        trixie.ok("cluster.status", "--wait=300")
        trixie.await_online()
    refused = trixie.fab("service.remove", "db")
    assert refused.exit == 2
    assert "web (--after, --with), far (--apart-from)" in refused.err


# --- operating ---


def test_a_log_is_followed_over_a_move(trixie: Cluster, add: Adder) -> None:
    talk = "n=0; while :; do n=$((n+1)); echo NODE says $n; sleep 1; done"
    add("talker", f"/bin/sh -c '{talk}'", "--on=1")
    process = trixie.home.start("service.logs", trixie.name, "talker", "--follow", "--lines=3")
    assert process.stdout
    shown: list[str] = []
    with ThreadPoolExecutor() as pool:
        reading = pool.submit(lambda: shown.extend(process.stdout or ()))
        try:
            eventually(lambda: any("node1 says" in line for line in shown), within=40, what="it is followed")
            trixie.ok("service.move", "talker", "2")
            eventually(
                lambda: any("node2 says 4" in line for line in shown), within=40, what="it talks there"
            )
        finally:
            process.send_signal(signal.SIGINT)
            reading.result(timeout=300)
            _, err = process.communicate(timeout=300)
    assert process.returncode in (0, 130)
    assert "Traceback" not in err
    said = [line.rstrip() for line in shown if " says " in line]
    assert said[0].startswith("node1: ")
    assert any(re.match(r"node2: [-0-9]+ [:0-9]+ node2 says 3$", line) for line in said)
    assert len(said) == len(set(said)), "no line twice"
    past = trixie.ok("service.logs", "talker", "--lines=500").out
    for index in (1, 2):
        assert f"node{index} says 2" in past


def test_the_log_file_of_a_service_is_shown(trixie: Cluster, add: Adder) -> None:
    add(
        "writer",
        "/bin/sh -c 'echo a word for the file; exec sleep 1000'",
        "--log=/var/log/NODE-writer.log",
        "--on=2",
    )
    # It counts as running before it has written anything.
    eventually(
        lambda: "node2: a word for the file\n" in trixie.ok("service.logs", "writer").out,
        within=10,
        what="it is shown",
    )
    assert trixie.fab("service.logs", "nobody").exit == 2


def test_a_log_that_was_rotated_is_shown_with_what_the_service_writes_since(
    trixie: Cluster, add: Adder
) -> None:
    count = "n=0; while :; do n=$((n+1)); echo number $n; sleep 0.2; done"
    add("counter", f"/bin/sh -c '{count}'", "--log=/var/log/counter.log", "--on=0")
    last = trixie.machine(0).said(
        "cd /var/log; mv counter.log counter.log.1; : >counter.log; tail -n 1 counter.log.1"
    )
    later = f"node0: number {int(last.split()[1]) + 1}\n"
    eventually(
        lambda: later in trixie.ok("service.logs", "counter", "--lines=500").out,
        within=10,
        what="what it wrote after the rotation is shown",
    )


def test_a_line_of_any_length_is_shown_whole(trixie: Cluster, add: Adder) -> None:
    add("long", "/bin/sh -c 'printf %09000d 1; echo; exec sleep 1000'", "--on=0")
    eventually(lambda: f"{1:09000}\n" in trixie.ok("service.logs", "long").out, within=10, what="it is shown")


def test_a_service_that_failed_for_good_is_cleaned_up(trixie: Cluster, add: Adder) -> None:
    command = "/bin/sh -c 'test -e /run/may-start && exec sleep 1000'"
    assert trixie.fab("service.add", "late", command, "--on=1", "--no-failover").exit == 1
    trixie.machine(1).said(": >/run/may-start")
    assert "late is running" in trixie.ok("service.cleanup", "late").out
    assert trixie.runs_on("late") == ["node1"]


def test_a_restart_starts_anew_in_place_also_what_was_told_to_stop(trixie: Cluster, add: Adder) -> None:
    add("again", SLEEP, "--on=2")
    before = started(trixie.machine(2), "again")
    trixie.ok("service.restart", "again")
    assert trixie.runs_on("again") == ["node2"]
    assert started(trixie.machine(2), "again") > before
    node = trixie.machine(0)
    node.said("crm_resource --resource again --meta --set-parameter target-role --parameter-value Stopped")
    eventually(lambda: not trixie.runs_on("again"), within=20, what="it is stopped")
    eventually(
        lambda: "fab service.start" in trixie.fab("service.status", "again").out,
        within=10,
        what="the next step is named",
    )
    trixie.ok("service.restart", "again")
    assert len(trixie.runs_on("again")) == 1
    assert constraints(trixie) == {"again.prefers", "again.stays"}


def test_whatever_happens_a_service_never_runs_twice_at_once(trixie: Cluster, add: Adder) -> None:
    add("witness", witness("witness"), "--monitor=1", "--on=1")
    try:

        def leaves(count: int) -> None:
            """A run counts from its first line on, which it may not have written when it is ended."""
            eventually(lambda: len(runs(trixie, "witness")) >= count, within=20, what=f"{count} runs")

        leaves(1)
        trixie.ok("service.move", "witness", "2")
        leaves(2)
        trixie.machine(2).said("pkill -9 -f [w]itness-witness")
        leaves(3)
        trixie.ok("service.restart", "witness")
        leaves(4)
        # A restart in the middle of the recovery may have brought it to the node that it prefers.
        (place,) = trixie.runs_on("witness")
        lost = place.removeprefix("node")
        trixie.ok("cluster.nodes.power-off", lost)
        eventually(
            lambda: trixie.runs_on("witness") not in ([], [place]), within=40, what="it runs elsewhere"
        )
        trixie.ok("cluster.nodes.power-on", lost)
        trixie.await_online()
        trixie.ok("cluster.status", "--wait=300")
        leaves(5)
        trixie.ok("service.move", "witness", lost)
        assert json.loads(trixie.ok("service.status", "witness", "--json").out)["node"] == place
        leaves(6)
        assert_never_twice(trixie, "witness", at_least=6)
    finally:
        forget(trixie, "witness")

"""Services on three real machines: added, kept alive, moved, removed.

What is asserted is asked of the machines.
"""

import json
import re
from collections.abc import Iterator

import pytest

from .lab import Cluster, eventually

SLEEP = "/usr/bin/sleep 100000"


@pytest.fixture(scope="module")
def web(trixie: Cluster) -> Iterator[str]:
    """A service that runs; each test leaves it running somewhere."""
    trixie.ok("service.add", "web", SLEEP, "--monitor=1")
    yield "web"
    trixie.fab("service.remove", "web")


def home_of(cluster: Cluster, service: str) -> int:
    """The index of the one node that runs it."""
    (node,) = cluster.runs_on(service)
    return int(node.removeprefix("node"))


def test_a_service_runs_on_exactly_one_node(trixie: Cluster, web: str) -> None:
    assert len(trixie.runs_on(web)) == 1
    status = json.loads(trixie.ok("service.status", web, "--json").out)
    assert [status["node"]] == trixie.runs_on(web)
    assert status["state"] == "running"


def test_a_service_that_ends_by_itself_is_back_whenever_it_is_monitored(trixie: Cluster) -> None:
    trixie.ok("service.add", "seldom", "/usr/bin/sleep 100000", "--monitor=3600", "--env=A=b")
    try:
        index = home_of(trixie, "seldom")
        machine, unit = trixie.machine(index), "sirikata-service-seldom"
        before = machine.said(f"systemctl show -P InvocationID {unit}")
        machine.said(f"kill -9 $(systemctl show -P MainPID {unit})")
        again = f"systemctl is-active -q {unit} && systemctl show -P InvocationID {unit}"
        eventually(
            lambda: machine.sudo(again).out.strip() not in ("", before.strip()), within=20, what="it is back"
        )
        failures = json.loads(trixie.ok("cluster.status", "--json").out)["failures"]
        ended = f"seldom: it exited on node{index}; see its log"
        assert any(failure.startswith(ended) for failure in failures), failures
        # What ends each time is not started for ever.
        command = "/bin/sh -c 'sleep 1; exit 3'"
        trixie.fab("service.add", "storm", command, "--monitor=3600", "--no-failover", "--on=1")
        given_up = lambda: "it failed 3 times there" in trixie.fab("service.status", "storm").out  # noqa: E731
        eventually(given_up, within=60, what="its migration threshold is reached")
    finally:
        for service in ("seldom", "storm"):
            trixie.fab("service.remove", service)


def test_a_service_moves_and_leaves_no_constraint(trixie: Cluster, web: str) -> None:
    there = (home_of(trixie, web) + 1) % 3
    trixie.ok("service.move", web, str(there))
    assert trixie.runs_on(web) == [f"node{there}"]
    constraints = trixie.machine(0).said("cibadmin --query --scope constraints")
    assert re.findall(r'<rsc_location id="([^"]*)"', constraints) == [f"{web}.stays"]


def test_a_failed_move_starts_with_its_whole_cause(trixie: Cluster) -> None:
    program = "/run/a-program-that-only-one-of-the-nodes-has.py"
    trixie.machine(1).said(f"echo 'import http.server as h; h.test(port=8099)' >{program}")
    try:
        trixie.ok("service.add", "app", f"/usr/bin/python3 {program}", "--on=1", "--ready=tcp:8099")
        done = trixie.fab("service.move", "app", "0")
        assert done.exit == 1
        assert "error: app failed on node0: " in done.err
        assert "No such file or directory" in done.err
    finally:
        trixie.fab("service.remove", "app")
        trixie.machine(1).said(f"rm {program}")


def test_a_change_that_fails_leaves_the_configuration_as_it_was(trixie: Cluster, web: str) -> None:
    machine, query = trixie.machine(0), "cibadmin --query --scope configuration"
    there = (home_of(trixie, web) + 1) % 3
    # Nothing stops, and nothing moves.
    machine.said("crm_attribute --type crm_config --name maintenance-mode --update true")
    try:
        before = machine.said(query)
        for task in (["service.remove", web], ["service.move", web, str(there)], ["service.restart", web]):
            assert trixie.fab(task[0], *task[1:]).exit == 1
            assert machine.said(query) == before, task
    finally:
        machine.said("crm_attribute --type crm_config --name maintenance-mode --delete")
    assert len(trixie.runs_on(web)) == 1


def test_a_removed_service_leaves_nothing_behind(trixie: Cluster) -> None:
    trixie.ok(
        "service.add", "gone", "/bin/sh -c '/usr/bin/sleep 100001 & exec /usr/bin/sleep 100002'", "--on=1"
    )
    machine = trixie.machine(1)
    eventually(
        lambda: machine.sudo("pgrep -fc '^/usr/bin/sleep 10000[12]'").out == "2\n",
        within=10,
        what="the shell started both",
    )
    trixie.ok("service.remove", "gone")
    assert machine.ask("pgrep -f '^/usr/bin/sleep 10000[12]'").out == ""
    configuration = trixie.machine(0).said("cibadmin --query --scope configuration")
    assert "gone" not in configuration
    assert trixie.fab("service.status", "gone").exit == 2


def test_the_status_of_a_service_exits_with_1_while_it_does_not_run(trixie: Cluster, web: str) -> None:
    assert trixie.fab("service.status", web).exit == 0
    node = trixie.machine(0)
    node.said(f"crm_resource --resource {web} --meta --set-parameter target-role --parameter-value Stopped")
    eventually(lambda: not trixie.runs_on(web), within=15, what="it is stopped")

    def status() -> tuple[int, str]:
        done = trixie.fab("service.status", web)
        return done.exit, done.out.partition("\n")[0]

    eventually(lambda: status() == (1, f"{web} is stopped"), within=10, what="the status says so")
    node.said(f"crm_resource --resource {web} --meta --delete-parameter target-role")
    eventually(lambda: trixie.fab("service.status", web).exit == 0, within=20, what="it runs again")


@pytest.mark.parametrize(
    ("task", "arguments", "said"),
    [
        ("service.add", ["web", "/usr/bin/sleep 1"], "already has a service 'web' with other options"),
        ("service.add", ["new", "/no/such/program"], "no program /no/such/program"),
        ("service.add", ["new", "/usr/bin/sleep 1", "--on=7"], "no node 7"),
        ("service.add", ["new", "/usr/bin/sleep 1", "--user=nobody2"], "no user nobody2"),
    ],
)
def test_wrong_use_is_refused_and_changes_nothing(
    trixie: Cluster, web: str, task: str, arguments: list[str], said: str
) -> None:
    before = trixie.machine(0).said("cibadmin --query --scope resources")
    done = trixie.fab(task, *arguments)
    assert done.exit == 2, done
    assert said in done.err
    assert "Traceback" not in done.err
    assert trixie.machine(0).said("cibadmin --query --scope resources") == before


def test_a_service_that_cannot_start_shows_its_last_words(trixie: Cluster) -> None:
    done = trixie.fab("service.add", "broken", "/bin/sh -c 'echo the disk is missing >&2; exit 3'")
    try:
        assert done.exit == 1, done
        assert "the disk is missing" in done.err
    finally:
        trixie.ok("service.remove", "broken")


def test_options_reach_the_process(trixie: Cluster) -> None:
    trixie.ok(
        "service.add",
        "full",
        "/usr/bin/sleep 100003",
        "--on=2",
        "--user=nobody",
        "--cwd=/tmp",
        "--no-failover",
        "--env=GREETING=it's $HOME; %h",
        "--env=B=",
        "--ready=/bin/true",
        "--log=/var/log/full.log",
    )
    try:
        machine = trixie.machine(2)
        pid = machine.said("systemctl show -P MainPID sirikata-service-full")
        environment = machine.said(f"tr '\\0' '\\n' </proc/{pid}/environ").splitlines()
        assert "GREETING=it's $HOME; %h" in environment
        assert "B=" in environment
        assert machine.said(f"readlink /proc/{pid}/cwd; stat -c %U /proc/{pid}") == "/tmp\nnobody"
    finally:
        trixie.ok("service.remove", "full")

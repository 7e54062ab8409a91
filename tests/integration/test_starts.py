"""What commands say of services that start badly, and what the cluster does about them, on real machines."""

import json
import signal
import time
from codecs import BOM_UTF8
from collections.abc import Callable, Iterator
from email.utils import parsedate_to_datetime
from pathlib import Path
from urllib.request import ProxyHandler, build_opener

import pytest

from .lab import Cluster, Done, eventually

SLEEP = "/usr/bin/sleep 100000"
SERVER = "/usr/bin/python3 -m http.server"
# Like Django with ALLOWED_HOSTS.
PICKY = """import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.headers["Host"] == "www.example.edu" else 400)
        self.end_headers()
http.server.HTTPServer(("", 8601), Handler).serve_forever()
"""

Adder = Callable[..., Done]


@pytest.fixture
def add(trixie: Cluster) -> Iterator[Adder]:
    """Runs `service.add`, whatever its exit code, and removes the services after the test."""
    ids = []

    def run(service_id: str, *arguments: str) -> Done:
        ids.append(service_id)
        return trixie.fab("service.add", service_id, *arguments)

    yield run
    for service_id in reversed(ids):
        trixie.fab("service.remove", service_id)


def test_a_first_release_that_is_never_ready_fails_after_one_timeout_with_the_whole_cause(
    trixie: Cluster, add: Adder, tmp_path: Path
) -> None:
    (tmp_path / "app.py").write_text(PICKY)
    ready = f"--ready=http://localhost:8601/{'long/' * 10}"
    done = add(
        "picky",
        "/usr/bin/python3 app.py",
        f"--source={tmp_path}",
        ready,
        "--copies=all",
        "--start-timeout=15",
    )
    cause = "400 Bad Request (for Host: localhost:8601; the option probe-host sets another)"
    assert done.exit == 1 and cause in " ".join(done.err.split()), done
    starts = trixie.machine(0).said("journalctl -q -t systemd -u sirikata-service-picky | grep -c Started")
    assert int(starts) <= 2
    assert cause in " ".join(json.loads(trixie.fab("cluster.status", "--json").out)["failures"])

    trixie.ok("service.deploy", "picky", str(tmp_path), "--probe-host=www.example.edu")
    assert len(trixie.runs_on("picky")) == 3


def test_a_service_that_its_address_does_not_reach_starts_with_a_warning(add: Adder) -> None:
    done = add("shy", f"{SERVER} 8602 --bind 127.0.0.1", "--ready=tcp:8602", "--address=auto")
    assert done.exit == 0 and "it listens only on localhost:8602" in " ".join(done.err.split()), done


def test_an_address_is_tried_from_another_node(add: Adder) -> None:
    both = f"/bin/sh -c '{SERVER} 8603 --bind 127.0.0.1 & exec {SERVER} 8604'"
    done = add("split", both, "--ready=tcp:8603", "--address=auto")
    assert done.exit == 0 and "cannot connect to split at" in done.err, done


def test_a_probe_for_the_port_of_a_neighbour_gets_a_warning(trixie: Cluster, add: Adder) -> None:
    bound = ("--on=1", "--no-failover", "--ready=tcp:8605")
    assert add("first", f"{SERVER} 8605", *bound).exit == 0
    done = add("second", SLEEP, *bound)
    warning = "second counts as ready on node1, but port 8605 belongs to the service first"
    assert done.exit == 0 and warning in " ".join(done.err.split()), done
    trixie.ok("service.restart", "second")
    assert warning in " ".join(trixie.status()["warnings"])

    done = add("third", f"{SERVER} 8605", *bound)
    assert done.exit == 1 and "Address already in use" in " ".join(done.err.split()), done


def test_a_failed_deployment_shows_its_own_cause_and_a_rollback_reaches_browsers(
    trixie: Cluster, add: Adder, tmp_path: Path
) -> None:
    serve = tmp_path / "serve"
    serve.write_text(f"#!/bin/sh\necho an error of the first release\nexec {SERVER} 8606\n")
    serve.chmod(0o755)
    (tmp_path / "page").write_text("good")
    done = add(
        "site", "./serve", f"--source={tmp_path}", "--ready=tcp:8606", "--address=auto", "--min-uptime=1"
    )
    assert done.exit == 0 and "cannot connect" not in done.err, done
    url = trixie.ok("service.open", "site", "--print").out.strip()

    def modified() -> float:
        with build_opener(ProxyHandler({})).open(f"{url}/page", timeout=30) as response:
            return parsedate_to_datetime(response.headers["Last-Modified"]).timestamp()

    (tmp_path / "page").write_text("bad")
    trixie.ok("service.deploy", "site", str(tmp_path))
    cached = modified()
    trixie.ok("service.rollback", "site")
    assert modified() > cached

    script = serve.read_bytes()
    damaged = {"Windows line ends": script.replace(b"\n", b"\r\n"), "byte-order mark": BOM_UTF8 + script}
    for cause, content in damaged.items():
        serve.write_bytes(content)
        done = trixie.fab("service.deploy", "site", str(tmp_path), "--migrate=true")
        assert done.exit == 2 and cause in done.err and "migrate site" not in done.err, done

    serve.write_text("#!/bin/sh\necho an error of the last release\nexit 1\n")
    done = trixie.fab("service.deploy", "site", str(tmp_path))
    assert done.err.partition("ends with:")[2].count("an error of") == 1, done
    assert "an error of the last release" in done.err

    serve.write_bytes(b"#!/bin/sh\r\n")
    done = trixie.fab("service.deploy", "site", str(tmp_path), "--build=./serve")
    assert "the build of site exited with 127" in done.err and "Windows line ends" in done.err, done


def test_ctrl_c_ends_a_migration_and_the_repeated_command_runs_it_again(
    trixie: Cluster, add: Adder, tmp_path: Path
) -> None:
    (tmp_path / "version").write_text("1")
    script = f"test -e /run/lock/began || {{ touch /run/lock/began; exec {SLEEP}; }}; echo second attempt"
    arguments = ("slow", SLEEP, f"--source={tmp_path}", f"--migrate={script}")
    node = trixie.machine(0)
    with trixie.home.start("service.add", trixie.name, *arguments) as command:
        eventually(
            lambda: node.sudo("test -e /run/lock/began").exit == 0, within=60, what="the migration runs"
        )
        command.send_signal(signal.SIGINT)
        assert "the migration of slow was stopped" in command.communicate()[1]
    assert node.ask("systemctl is-active sirikata-migrate-slow").exit != 0

    done = add(*arguments)
    node.said("rm /run/lock/began")
    assert done.exit == 0 and "second attempt" in done.err, done


def test_a_user_who_locks_the_folders_of_releases_blocks_no_migration_and_no_command(
    trixie: Cluster, add: Adder, tmp_path: Path
) -> None:
    (tmp_path / "version").write_text("1")
    options = (f"--source={tmp_path}", "--migrate=/bin/true", "--on=1", "--no-failover", "--min-uptime=1")
    assert add("locked", SLEEP, *options).exit == 0
    folder = "/opt/sirikata-cluster/releases/locked"
    node = trixie.machine(1)
    node.said(f"systemd-run --unit=holder --uid=nobody flock {folder} flock $(ls -d {folder}/*/) {SLEEP}")
    try:
        eventually(
            lambda: node.said(f"flock -n {folder}/*/ echo free || true") == "", within=5, what="the locks"
        )
        trixie.ok("service.run", "locked", "/bin/true", timeout=60)
        (tmp_path / "version").write_text("2")
        trixie.ok("service.deploy", "locked", str(tmp_path), timeout=180)
    finally:
        node.said("systemctl stop holder")


def test_the_journal_keeps_every_line_of_a_busy_service(trixie: Cluster, add: Adder) -> None:
    first = int(time.time())
    # With much free space, the journal admits 60,000 lines.
    assert add("busy", f"/bin/sh -c 'seq {first} {first + 61000}; exec {SLEEP}'", "--on=1").exit == 0
    last_line = "journalctl -q -o cat -n 1 _SYSTEMD_UNIT=sirikata-service-busy.service"
    eventually(
        lambda: trixie.machine(1).said(last_line) == str(first + 61000), within=30, what="it is logged"
    )


def test_settings_of_other_tools_in_a_service_are_listed(trixie: Cluster, add: Adder) -> None:
    assert add("tuned", SLEEP, "--address=auto").exit == 0
    assert trixie.status()["foreign"] == []
    trixie.machine(0).said(
        "crm_resource --resource tuned --meta --set-parameter migration-threshold --parameter-value 1 &&"
        """ cibadmin --modify --xml-text '<op id="tuned.monitor" enabled="false"/>'"""
    )
    assert trixie.status()["foreign"] == [
        "the settings migration-threshold=1, monitor enabled=false of tuned"
    ]


def test_a_restart_waits_for_every_copy_and_names_one_that_does_not_return(
    trixie: Cluster, add: Adder
) -> None:
    ready = "--ready=/bin/sh -c 'test ! -e /run/held && { test NODE != node2 || sleep 4; }'"
    assert add("each", SLEEP, "--copies=all", ready, "--start-timeout=15").exit == 0
    started = "test -e /run/resource-agents/sirikata-service-each.service.runs"
    trixie.machine(2).said(started)
    trixie.ok("service.restart", "each")
    trixie.machine(2).said(started)

    trixie.machine(1).said("touch /run/held")
    try:
        done = trixie.fab("service.restart", "each")
    finally:
        trixie.machine(1).said("rm /run/held")
    assert done.exit == 1 and "each has not started again on node1" in done.err, done


def test_a_failing_service_leaves_the_one_that_it_shares_a_node_with_alone(
    trixie: Cluster, add: Adder
) -> None:
    assert add("main", SLEEP, "--on=1").exit == 0
    command = f"/bin/sh -c 'test ! -e /run/broken && exec {SLEEP}'"
    assert add("side", command, "--with=main", "--address=auto").exit == 0
    trixie.ok("service.move", "side", "2")
    assert trixie.runs_on("main") == trixie.runs_on("side") == ["node2"]

    node = trixie.machine(2)
    invocations = "systemctl show -P InvocationID sirikata-service-main sirikata-service-side"
    before = node.said(invocations)
    # As an earlier version has left it.
    node.said(
        "cibadmin --query --scope constraints | sed '/side.bound.main/d; s/ influence=.false.//'"
        " | cibadmin --replace --scope constraints --xml-pipe"
    )
    assert "side: keep its failures from moving other services" in trixie.ok("up").err
    assert node.said(invocations) == before

    node.said("touch /run/broken; systemctl kill --kill-whom=main sirikata-service-side")
    try:
        eventually(
            lambda: "it failed 3 times there" in trixie.fab("service.status", "side").out,
            within=30,
            what="it is given up",
        )
        node.said("crm_resource --wait --timeout=60s")
        assert node.said(invocations).split()[0] == before.split()[0]
    finally:
        node.said("rm /run/broken")
    trixie.ok("service.cleanup", "side")
    assert trixie.runs_on("side") == ["node2"]


def test_a_start_that_outlasts_the_failure_timeout_is_no_success(trixie: Cluster, add: Adder) -> None:
    ready = "--ready=/bin/sh -c 'test ! -e /run/held || { echo held back >&2; false; }'"
    assert add("held", SLEEP, ready, "--start-timeout=15", "--on=1", "--no-failover").exit == 0
    node = trixie.machine(1)
    # By default, it equals the start's timeout.
    node.said("crm_resource --resource held --meta --set-parameter failure-timeout --parameter-value 5s")
    node.said("touch /run/held")
    try:
        done = trixie.fab("service.restart", "held")
    finally:
        node.said("rm /run/held")
    assert done.exit == 1 and "held back" in " ".join(done.err.split()), done


def test_a_move_does_not_wait_for_a_service_that_keeps_failing(trixie: Cluster, add: Adder) -> None:
    assert add("mover", SLEEP, "--on=0").exit == 0
    assert add("stuck", SLEEP, "--ready=/bin/false", "--start-timeout=5", "--on=2").exit == 1
    # So that Pacemaker never gives it up.
    trixie.machine(0).said("crm_resource --resource stuck --meta -p migration-threshold -v 1000")
    trixie.machine(0).said("crm_resource --resource stuck --cleanup")
    done = trixie.ok("service.move", "mover", "1")
    assert trixie.runs_on("mover") == ["node1"]
    assert done.seconds < 60


def test_what_python_prints_reaches_the_log_unless_the_user_buffers_it(trixie: Cluster, add: Adder) -> None:
    command = """/usr/bin/python3 -c 'import time; print("a first line"); time.sleep(1000)'"""
    assert add("plain", command).exit == 0
    assert add("buffered", command, "--env=PYTHONUNBUFFERED=").exit == 0
    eventually(
        lambda: "a first line\n" in trixie.ok("service.logs", "plain").out, within=10, what="it is logged"
    )
    assert "a first line\n" not in trixie.ok("service.logs", "buffered").out


def test_a_command_runs_on_the_chosen_node_if_its_service_may(trixie: Cluster, add: Adder) -> None:
    assert add("free", SLEEP, "--on=0").exit == 0
    assert trixie.ok("service.run", "free", "uname -n", "--on=2").out.strip() == "node2"

    assert add("bound", SLEEP, "--on=0", "--no-failover").exit == 0
    done = trixie.fab("service.run", "bound", "true", "--on=2")
    assert done.exit == 2 and "it may not run on node2" in done.err, done

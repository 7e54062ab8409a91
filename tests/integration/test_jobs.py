"""An application's commands, its worker and its scheduled jobs, from one file."""

import json
import os
import signal
import subprocess
from collections.abc import Iterator
from typing import Any

import pytest

from .checkout import NAME, Checkout
from .lab import FAB, Cluster, Home, eventually, machine
from .terminal import CTRL_C, on_terminal

FILE = f"""\
name: {NAME}
packages: [tzdata]
services:
  cache:
    command: /usr/bin/python3 -m http.server 81
    user: nobody
    low-ports: true
    ready: tcp:81
    address: auto
    migrate: echo once >>/tmp/migrated
  web:
    source: ./app
    command: ./serve web
    user: nobody
    min-uptime: 1
    open-files: 4096
    secret: [KEY]
    env-file: web.env
    env: {{MODE: web}}
    env-from: {{CACHE_URL: "http://{{cache.address}}:81"}}
    build: |
      echo "building $$FLAVOUR $${{KEY:-without secrets}}"
      echo x >>$$XDG_CACHE_HOME/builds
      wc -l <$$XDG_CACHE_HOME/builds >builds
    build-env: {{FLAVOUR: plain}}
  worker: {{extends: web, command: ./serve worker, env: {{MODE: worker}}, min-uptime: 1}}
  nightly:
    extends: web
    command: ./job
    schedule: 0 3 29 2 *
    timezone: Asia/Tokyo
    time-limit: 1m
    min-uptime: 1
"""
SERVE = '#!/bin/sh\n[ ! -e "broken-$1" ] || exit 1\nexec sleep 100000\n'
JOB = """#!/bin/sh
echo "began with $(cat version)"
while [ -e /tmp/hold ]; do sleep 0.2; done
echo "ended with $(cat version)"
[ ! -e /tmp/fail ]
"""


@pytest.fixture(scope="module")
def shop(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Checkout]:
    folder = tmp_path_factory.mktemp("jobs")
    operator = Checkout(Home(folder / "home", {"KEY": "a secret"}), folder / "alice")
    (operator.folder / "app").mkdir(parents=True)
    for name, text in {"serve": SERVE, "job": JOB, "version": "1"}.items():
        (operator.folder / "app" / name).write_text(text)
        (operator.folder / "app" / name).chmod(0o755)
    (operator.folder / "web.env").write_text('# comment\nexport GREETING="good day"\nMODE=file\n')
    operator.file.write_text(FILE)
    try:
        assert "building plain without secrets" in operator.up().err
        yield operator
    finally:
        if (operator.home.path / "clusters" / NAME / "spec.json").exists():
            machine("purge", operator.cluster.id)


def view(cluster: Cluster, service_id: str) -> Any:
    return json.loads(cluster.fab("service.status", service_id, "--json").out)


def everywhere(cluster: Cluster, command: str) -> list[str]:
    return [cluster.machine(index).sudo(command).out.strip() for index in range(3)]


def running_versions(cluster: Cluster) -> list[str]:
    """The version in the folder of each process of web and worker."""
    versions = everywhere(
        cluster, "for pid in $(pgrep -u nobody -fx 'sleep 100000'); do cat /proc/$pid/cwd/version; echo; done"
    )
    return " ".join(versions).split()


def next_version(shop: Checkout) -> str:
    file = shop.folder / "app/version"
    file.write_text(str(int(file.read_text()) + 1))
    return file.read_text()


def test_the_file_is_its_own_export(shop: Checkout) -> None:
    assert shop.steps() == []
    bob = shop.colleague("bob")
    assert bob.steps() == []
    bob.file.write_text(shop.cluster.ok("cluster.export").out)
    assert bob.file.read_text().count("source:") == 1
    bob.file.write_text(bob.file.read_text().replace("source: ", "source: ./app  # "))
    assert bob.steps() == []
    assert "".join(everywhere(shop.cluster, "cat /tmp/migrated")) == "once"


def test_a_command_has_the_release_user_variables_and_limits_of_its_service(shop: Checkout) -> None:
    cluster = shop.cluster
    command = (
        'echo "$(id -un) $(ls serve) $MODE, $GREETING, $KEY, $CACHE_URL $(ulimit -n)"; echo oops >&2; exit 7'
    )
    done = cluster.fab("service.run", "web", command)
    cache = view(cluster, "cache")["address"]
    assert (done.exit, done.out, done.err) == (
        7,
        f"nobody serve web, good day, a secret, http://{cache} 4096\n",
        "oops\n",
    )
    assert cluster.ok("service.run", "worker", 'echo "$MODE $KEY"').out == "worker a secret\n"

    piped = [str(FAB), "service.run", NAME, "web", "tr a-z A-Z"]
    assert (
        subprocess.check_output(piped, input=b"in\0put", env=shop.home.env, cwd=shop.home.folder)
        == b"IN\0PUT"
    )
    timeline = cluster.ok("cluster.timeline").out
    assert "ran service.run" in timeline
    assert "oops" not in timeline


def test_a_shell_has_a_terminal_and_takes_ctrl_c(shop: Checkout) -> None:
    with on_terminal(shop.home, "service.run", NAME, "web") as shell:
        shell.read_until("nobody@")
        shell.type("sh -c 'echo $((6 * 7)) on $(tty); exec sleep 600'\n")
        shell.read_until("42 on /dev/pts/")
        shell.type(CTRL_C)
        shell.read_until("nobody@")
        shell.type("exit 3\n")
        assert shell.exit_code() == 3


@pytest.mark.parametrize(("ending", "code"), [(signal.SIGINT, 130), (signal.SIGKILL, -9)])
def test_a_command_ends_with_its_caller(shop: Checkout, ending: int, code: int) -> None:
    words = ["env", "--default-signal=INT", str(FAB), "service.run", NAME, "web", "echo up; sleep 600"]
    options: dict[str, Any] = {"env": shop.home.env, "cwd": shop.home.folder, "start_new_session": True}
    with subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, **options) as caller:
        assert caller.stdout is not None
        assert caller.stdout.readline() == b"up\n"
        os.killpg(caller.pid, ending)
        assert caller.wait(60) == code
    eventually(lambda: not any(everywhere(shop.cluster, "pgrep -fx 'sleep 600'")), within=5, what="it ends")


def test_a_deployment_and_a_rollback_move_all_and_a_failure_of_one_returns_all(shop: Checkout) -> None:
    cluster = shop.cluster
    [first, _] = running_versions(cluster)
    second = next_version(shop)
    cluster.ok("service.deploy", "web", f"{shop.folder}/app")
    assert running_versions(cluster) == [second] * 2
    assert int(cluster.ok("service.run", "nightly", "cat builds").out) > 1

    next_version(shop)
    (shop.folder / "app/broken-worker").touch()
    try:
        assert shop.fab("up", "--yes").exit == 1
    finally:
        (shop.folder / "app/broken-worker").unlink()
    assert running_versions(cluster) == [second] * 2

    assert cluster.fab("service.rollback", "worker").exit == 2
    cluster.ok("service.rollback", "web")
    assert running_versions(cluster) == [first] * 2
    assert cluster.ok("service.run", "nightly", "cat version").out == first
    shop.up("--yes")


def test_a_command_works_while_its_service_is_down_and_keeps_a_release_that_is_pruned(shop: Checkout) -> None:
    cluster = shop.cluster
    (shop.folder / "own").mkdir()
    (shop.folder / "own/file").write_text("kept")
    assert cluster.fab("service.add", "down", "/bin/false", f"--source={shop.folder}/own").exit == 1
    everywhere(cluster, "touch /tmp/wait")
    command = "echo up; while [ -e /tmp/wait ]; do sleep 0.2; done; cat $PWD/file"
    with shop.home.start("service.run", NAME, "down", command) as running:
        assert running.stdout is not None
        assert running.stdout.readline() == "up\n"
        cluster.ok("service.remove", "down")
        everywhere(cluster, "rm /tmp/wait")
        assert (running.communicate()[0], running.returncode) == ("kept", 0)


def test_a_job_runs_on_request_never_twice_at_once_and_a_failure_is_an_alert(shop: Checkout) -> None:
    cluster = shop.cluster
    assert view(cluster, "nightly")["runs"].endswith("-02-28 18:00 UTC")
    everywhere(cluster, "touch /tmp/hold /tmp/fail")
    with shop.home.start("service.run", NAME, "nightly") as first:
        assert first.stdout is not None
        assert first.stdout.readline().startswith("began")
        second = cluster.fab("service.run", "nightly")
        assert (second.exit, "never overlaps" in second.err) == (1, True)
        everywhere(cluster, "rm /tmp/hold")
        assert first.wait(60) == 1
    assert "failed (it exited with status 1)" in " ".join(cluster.status()["problems"])
    eventually(
        lambda: "the run of nightly at" in cluster.ok("cluster.timeline").out, within=30, what="an alert"
    )

    everywhere(cluster, "rm /tmp/fail")
    cluster.ok("service.run", "nightly")
    assert cluster.status()["problems"] == []


def test_a_run_outlasts_a_deployment_and_a_move_and_a_time_limit_ends_one(shop: Checkout) -> None:
    cluster = shop.cluster

    def log() -> list[str]:
        lines = cluster.ok("service.logs", "minutely").out.splitlines()
        return [" ".join(line.split()[3:]) for line in lines if " with " in line and "systemd" not in line]

    before = (shop.folder / "app/version").read_text()
    everywhere(cluster, "touch /tmp/hold")
    cluster.ok("service.add", "minutely", "./job", "--extends=web", "--schedule=* * * * *", "--on=0")
    try:
        eventually(log, within=70, what="a run begins")
        after = next_version(shop)
        cluster.ok("service.deploy", "web", f"{shop.folder}/app")
        cluster.ok("service.move", "minutely", "1")
        assert "never overlaps" in cluster.fab("service.run", "minutely").err
        cluster.machine(0).said("rm /tmp/hold")
        eventually(lambda: len(log()) == 3, within=70, what="the next run begins")
        assert log() == [f"began with {before}", f"ended with {before}", f"began with {after}"]
    finally:
        cluster.ok("service.remove", "minutely")
    assert not any(everywhere(cluster, "pgrep -x job"))

    cluster.ok(
        "service.add", "slow", "./job", "--extends=web", "--schedule=@yearly", "--time-limit=1", "--on=1"
    )
    assert cluster.fab("service.run", "slow").exit != 0
    assert "exceeded its time limit of 1 s" in view(cluster, "slow")["runs"]
    cluster.ok("service.remove", "slow")
    everywhere(cluster, "rm -f /tmp/hold")
    assert "sirikata-job-slow" not in cluster.machine(0).said("cibadmin --query")

"""An application on one node: its Redis servers and folders, its failed starts, and the loss of that node."""

import json
import re
from collections.abc import Iterator

import pytest

from .checkout import NAME, Checkout
from .lab import Home, eventually, machine

FILE = f"""\
name: {NAME}
size: 1
services:
  job_queue: {{redis: {{}}}}
  page-cache: {{redis: {{}}}}
  web:
    command: /usr/bin/python3 -m http.server 8000
    user: nobody
    depends_on: [job_queue]
    redis: [job_queue, page-cache]
    env-from: {{SESSIONS: "{{page-cache.url}}/1"}}
    scratch: [/srv/tmp]
    scratch-size: 8M
    domain: shop.example.org
    port: 8000
    address: auto
"""
LOGGER = """#!/bin/sh
trap 'trap "" TERM; sleep 0.5; echo goodbye >/dev/stdout; exit' TERM
echo hello >/dev/stderr || exit
while :; do sleep 1; done
"""


@pytest.fixture(scope="module")
def shop(real_machines: None, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Checkout]:
    folder = tmp_path_factory.mktemp("single")
    operator = Checkout(Home(folder / "home"), folder)
    operator.file.write_text(FILE)
    try:
        operator.up()
        yield operator
    finally:
        if (operator.home.path / "clusters" / NAME / "spec.json").exists():
            machine("purge", operator.cluster.id)


def test_a_service_reaches_its_queue_and_its_cache(shop: Checkout) -> None:
    names = ("REDIS_URL", "PAGE_CACHE_URL", "SESSIONS")
    shop.cluster.ok("service.run", "web", "; ".join(f"redis-cli -u ${name} set by {name}" for name in names))
    assert shop.cluster.ok("service.run", "job_queue", "redis-cli get by").out.split() == ["REDIS_URL"]
    cached = shop.cluster.ok("service.run", "page-cache", "redis-cli get by; redis-cli -n 1 get by")
    assert cached.out.split() == ["PAGE_CACHE_URL", "SESSIONS"]
    assert shop.steps() == []


def test_a_scratch_folder_has_its_size(shop: Checkout) -> None:
    assert shop.cluster.ok("service.run", "web", "df -m --output=size /srv/tmp").out.split()[-1] == "8"


def test_the_status_shows_the_domain_and_the_address(shop: Checkout) -> None:
    [web] = json.loads(shop.cluster.ok("service.list", "--json").out)
    assert web["address"] == "https://shop.example.org"
    shop.cluster.machine(0).said(f"curl -fs {web['own_address']}")
    for command in (["cluster.status"], ["service.status", "web"]):
        assert f"{web['address']}, {web['own_address']}" in shop.cluster.ok(*command).out


def test_a_service_that_cannot_open_its_output_is_told_a_command_that_works(shop: Checkout) -> None:
    cluster = shop.cluster
    cluster.machine(0).sudo("cat >/srv/logger && chmod 755 /srv/logger", stdin=LOGGER.encode())
    try:
        done = cluster.fab("service.add", "logger", "/srv/logger", "--user=nobody", "--ready=tcp:8700")
        advice = re.search("Write its command as: (.*)", done.err)
        assert done.exit == 1 and advice, done
        cluster.ok("service.remove", "logger")

        cluster.ok("service.add", "logger", advice[1].replace("COMMAND", "/srv/logger"), "--user=nobody")
        cluster.ok("service.restart", "logger")
        assert {"hello", "goodbye"} <= set(cluster.ok("service.logs", "logger").out.split())
    finally:
        cluster.fab("service.remove", "logger")


@pytest.mark.parametrize(
    ("command", "cause"),
    [("/bin/false", "did not stay up"), ("/usr/bin/sleep 100000", "did not become ready in 10 s")],
)
def test_up_fails_at_the_first_service_while_another_one_still_starts(
    shop: Checkout, command: str, cause: str
) -> None:
    broken = f"  broken: {{command: {command}, ready: 'tcp:8701', start-timeout: 10}}\n"
    slow = "  slow: {command: /usr/bin/sleep 100000, ready: 'tcp:8702', start-timeout: 300}\n"
    shop.file.write_text(FILE + broken + slow)
    try:
        done = shop.fab("up")
        assert done.exit == 1 and cause in done.err, done
        assert "slow: start on node0 failed" not in done.err
    finally:
        shop.file.write_text(FILE)
        shop.up("--yes")


@pytest.mark.last
def test_commands_outlast_their_own_silence_and_end_with_that_of_their_node(shop: Checkout) -> None:
    node = shop.cluster.machine(0)
    script = "sleep 80; mktemp /tmp/outlasted.XXX; sleep 100000"
    with (
        shop.home.start("service.run", NAME, "web", script) as by_openssh,
        shop.home.start("cluster.nodes.run", NAME, script) as by_paramiko,
    ):
        eventually(lambda: node.said("ls /tmp").count("outlasted") == 2, within=180, what="both commands run")
        assert (by_openssh.poll(), by_paramiko.poll()) == (None, None)

        assert machine("link", shop.cluster.id, node.name, "down").exit == 0
        assert "the connection to node0 is lost" in by_openssh.communicate(timeout=120)[1]
        assert "the connection broke" in by_paramiko.communicate(timeout=60)[1]
    assert (by_openssh.returncode, by_paramiko.returncode) == (255, 1)

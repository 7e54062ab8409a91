"""Services from images: of a registry, of an archive, and of a Dockerfile."""

import gzip
import json
import os
import shlex
import signal
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial
from http.client import HTTPException
from typing import Any

import pytest

from fabfile.effects.host import reaches

from .lab import Home, call, eventually, type_in
from .prometheus import fetch
from .registry import layer
from .stores import FAULTS
from .web import Site, load, node_addresses
from .wiki import TOKEN, Wiki, wiki
from .workers import processes, shares

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(2400)]  # with a new cluster

GET = "busybox wget -qO-"
UNIT = "sirikata-service-web.service"
LAYERS = "/var/lib/containers/sirikata-cluster/layers"


@pytest.fixture(scope="module")
def site(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Wiki]:
    home.ok("local.prepare", "--outbound")
    with wiki(home, tmp_path_factory.mktemp("images"), suite=suite, outbound=True) as made:
        made.up()
        yield made
        made.cluster.ok("down", "--delete-data")


def answer(entrance: Site, path: str = "/", body: bytes | None = None) -> Any:
    """None if the request fails."""
    with suppress(OSError, HTTPException, AssertionError):
        return entrance.json(path, body)
    return None


def seen(site: Wiki, key: str) -> set[Any]:
    return {(answer(entrance) or {}).get(key) for entrance in site.sites() * 3}


def releases(site: Wiki) -> list[Any]:
    return json.loads(site.cluster.ok("service.releases", "web", "--json").out)


def test_an_image_runs_as_it_says_and_the_plan_is_empty(site: Wiki) -> None:
    process = site.sites()[0].json()
    assert (process["pid"], process["uid"], process["cwd"]) == (1, 33, "/app")
    assert seen(site, "host") == {"web-node0", "web-node1", "web-node2"}
    pages = site.sites()[1].json("/pages", b"first")
    assert {"initial", "first"} <= set(pages["rows"])
    assert {"welcome", "first"} <= set(pages["files"])
    assert "starting " in site.cluster.ok("service.logs", "web").out

    plan = site.fab("plan", "--json")
    assert json.loads(plan.out)["steps"] == []


def test_a_container_reaches_the_others_by_their_ids_from_every_node(site: Wiki) -> None:
    script = f"{GET} search:7700 finder:7700; (echo PING; sleep 1) | busybox nc queue 6379"
    script += "; echo $DATABASE_URL $REDIS_URL"
    for index in range(3):
        out = site.said("web", script, f"--on={index}")
        assert out.startswith("found\nfound\n+PONG")
        assert "@db:5432/" in out and out.endswith("@queue:6379")
    ping = "/busybox sh -c '(echo PING; /busybox sleep 1) | /busybox nc queue 6379'"
    assert site.said("search", ping).startswith("-NOAUTH")
    assert site.said("queue", "redis-cli ping") == "PONG"
    assert json.loads(site.said("search", f"/{GET} web"))["pid"] == 1


def test_only_the_proxy_leads_into_a_container_and_nothing_to_the_loopback_of_its_node(site: Wiki) -> None:
    for address in node_addresses(site.cluster):
        assert fetch(f"http://{address}:2222/") == "found\n"
        assert not reaches(address, 7700)
    slot = site.machine("node0").said(f"cat /run/sirikata-units/{UNIT}/slot")
    targets = ["10.253.0.1/22", "10.253.1.2/22", "127.0.0.1/22", f"10.253.0.{slot}/80"]
    targets.append(site.registry.host.replace(":", "/"))
    script = "; ".join(f"timeout 3 bash -c '</dev/tcp/{target}' && echo {target}" for target in targets)
    assert site.said("web", script, "--on=0").split() == targets[-1:]


def test_secrets_and_configs_arrive_whole_and_in_no_command_line(site: Wiki) -> None:
    out = site.said("web", 'printf "%s|" "$TOKEN"; cat /etc/wiki.ini')
    assert out == f"{TOKEN}|host = db\ntoken = {TOKEN}\ntitle = {{page.title}}"
    assert "Read-only" in site.run("web", "echo >>/etc/wiki.ini").err
    public = site.machine("node0").said(f"ps -eww -o args; cibadmin -Q; systemctl show {UNIT}; journalctl -q")
    assert "first line" not in public
    assert site.registry.login.partition(":")[2] not in public


def test_commands_and_jobs_run_in_containers_of_their_own(site: Wiki) -> None:
    assert site.run("web", "touch /run/wiki/mine /mine && exit 7").exit == 7
    site.cluster.ok("service.run", "job")
    assert site.said("web", 'ls -A /run/wiki; test ! -e /mine && test "$(cat /data/job)" = $VERSION') == ""
    assert site.said("search", "/busybox id -u") == "1000"
    assert "the image has no /bin/sh" in site.run("search", "/busybox id | /busybox wc").err

    command = site.cluster.home.start("service.run", site.cluster.name, "web", "sleep 4711; true", "--on=0")
    node = site.machine("node0")
    eventually(lambda: node.sudo("pgrep -xf 'sleep 4711'").exit == 0, within=30, what="the command runs")
    command.send_signal(signal.SIGINT)
    assert command.wait(30) == 130
    assert node.sudo("pgrep -xf 'sleep 4711'").exit == 1


def test_the_word_direct_gives_a_container_the_same_mount(site: Wiki) -> None:
    assert site.said("web", "echo both >/direct/note; cat /data/note") == "both"
    plain, direct = site.said("web", "stat --format=%d /data /direct").split()
    assert plain == direct


def test_a_copy_that_fails_the_health_check_of_its_image_gets_no_requests(site: Wiki) -> None:
    site.said("web", "touch /data/ill-web-node1")
    eventually(lambda: seen(site, "host") == {"web-node0", "web-node2"}, within=30, what="node1 gets none")
    site.said("web", "rm /data/ill-web-node1")
    eventually(lambda: "web-node1" in seen(site, "host"), within=30, what="node1 gets requests again")


def test_a_container_returns_and_leaves_nothing_when_a_program_around_it_is_killed(site: Wiki) -> None:
    def runner(node: str) -> str:
        return site.machine(node).sudo(f"cat /run/sirikata-units/{UNIT}/runner").out

    before = {node: runner(node) for node in site.nodes}
    for node, program in zip(site.nodes, ("launch", "podman", "slirp4netns"), strict=True):
        site.machine(node).said(f"pkill -KILL --cgroup /sirikata_services.slice/{UNIT} {program}")
    for node in site.nodes:
        eventually(
            lambda node=node: runner(node) not in ("", before[node]), within=30, what=f"{node} restarts"
        )
    eventually(lambda: len(seen(site, "host") - {None}) == 3, within=30, what="all copies serve")

    counts = f"ls -d /run/sirikata-units/*/ | wc -l; ls {LAYERS} | wc -l; ip -o link | grep -c container"
    for node in site.nodes:
        assert len(set(site.machine(node).said(counts).split())) == 1
    site.cluster.ok("service.cleanup", "web")


def test_a_moved_tag_is_deployed_without_a_failed_request_and_rolled_back_without_the_registry(
    site: Wiki,
) -> None:
    [before] = seen(site, "version")
    digest = site.push("moved")
    assert "whose tag has moved" in site.fab("plan").out
    served = site.registry.bytes_served()
    with load(site.sites(), slow=False) as requests:
        site.up()
        assert seen(site, "version") == {"moved"}
        assert digest.startswith(f"sha256:{releases(site)[-1]['id']}")
        with site.registry.stopped():
            site.cluster.ok("service.rollback", "web")
            assert "web keeps its image" in site.fab("plan").err
    assert requests.failures == []
    assert seen(site, "version") == {before}
    assert 0 < site.registry.bytes_served() - served < 100_000
    assert "stopped by SIGQUIT" in site.cluster.ok("service.logs", "web").out
    site.push(before)


def test_a_service_that_requires_the_current_image_fails_without_its_registry(site: Wiki) -> None:
    started = f"systemctl show -P MainPID {UNIT}"
    before = [site.machine(node).said(started) for node in site.nodes]
    site.services["web"]["require-current-image"] = True
    site.up()
    with site.registry.stopped():
        for task in ("plan", "up"):
            done = site.fab(task)
            assert (done.exit, "cannot reach the registry" in " ".join(done.err.split())) == (2, True), done
        site.cluster.ok("up")

        del site.services["web"]["require-current-image"]
        done = site.fab("up")
        assert (done.exit, "web keeps its image" in done.err) == (1, True), done
        assert site.fab("plan", "--check").exit == 1
    assert [site.machine(node).said(started) for node in site.nodes] == before


def test_a_broken_image_is_undone_and_deleted(site: Wiki) -> None:
    stored = f"cd /opt/sirikata-cluster; ls images/blobs releases/web {LAYERS}/../images"
    before = site.machine("node1").said(stored)
    site.push("broken", "wiki:3")
    done = site.cluster.fab("service.deploy", "web", f"{site.registry.host}/wiki:3")
    assert done.exit == 1
    assert "this version is broken" in done.err and "web has returned" in done.err
    assert site.machine("node1").said(stored) == before


def test_an_image_that_cannot_be_used_is_named_before_the_service_is_touched(site: Wiki) -> None:
    def refusal(name: str, **variables: str) -> str:
        home = replace(site.cluster.home, environment=site.cluster.home.environment | variables)
        with site.changed("web", image=f"{site.registry.host}/{name}"):
            done = site.fab("up", home=home)
        assert done.exit == 2, done
        return " ".join(done.err.split())

    started = f"systemctl show -P MainPID {UNIT}"
    before = [site.machine(node).said(started) for node in site.nodes]
    assert "has no such image" in refusal("wiki:nowhere")
    assert "refuses the login" in refusal("wiki:2", REGISTRY_LOGIN="shipper:wrong")
    site.registry.push("wiki:foreign", [layer({"start": b""})], architecture="s390x")
    assert "the image is for s390x" in refusal("wiki:foreign")
    site.registry.push("wiki:stateful", [layer({"start": b""})], Volumes={"/data": {}, "/index": {}})
    assert "its image keeps data in /index, which" in refusal("wiki:stateful")

    site.push("large", "wiki:large", layer({"zeros": bytes(200 << 20)}))
    node = site.machine("node2")
    node.said("fallocate -l $(($(df --output=avail -m /opt | tail -1) - 850))M /opt/ballast")
    try:
        assert "node2: the image needs" in refusal("wiki:large")
    finally:
        node.said("rm /opt/ballast")
    assert [site.machine(node).said(started) for node in site.nodes] == before


def test_a_program_of_the_nodes_gets_configs_and_ports_and_a_bad_config_is_undone(site: Wiki) -> None:
    script = "cd /srv/plain; ! grep -q bad index.html && exec python3 -m http.server -b 127.0.0.1 8100"
    site.services["plain"] = {
        "command": f"/bin/sh -c {shlex.quote(script)}",
        "user": "nobody",
        "ready": "tcp:8100",
        "configs": {"/srv/plain/index.html": "./page.html"},
        "publish": ["8101:8100"],
    }
    address = node_addresses(site.cluster)[2]
    for text, code, served in (
        ("{secret.X}\r\n", 0, "{secret.X}\r\n"),
        ("next", 0, "next"),
        ("bad", 1, "next"),
    ):
        (site.folder / "page.html").write_bytes(text.encode())
        done = site.fab("up")
        assert done.exit == code, done
        assert fetch(f"http://{address}:8101/") == served
    # Not by any other port of its node.
    assert site.said("web", f"{GET} plain:8100; sleep 1 | busybox nc plain 22; true") == "next"
    assert " plain" in site.machine("node0").said(
        f"cat /proc/$(cat /run/sirikata-units/{UNIT}/pid)/root/etc/hosts"
    )

    del site.services["plain"]
    site.up("--yes")
    assert not reaches(address, 8101)


def test_the_options_of_a_service_replace_the_settings_of_its_image(site: Wiki) -> None:
    (site.folder / "search.tgz").write_bytes(gzip.compress((site.folder / "search.tar").read_bytes()))
    conversion = [
        "skopeo",
        "copy",
        "--dest-compress-format=zstd",
        "docker-archive:search.tar",
        "oci-archive:oci.tar",
    ]
    assert call(conversion, cwd=site.folder).exit == 0
    script = (
        "trap 'echo bye; exit' USR1; id; pwd; ulimit -n; echo kept >/srv/own/file; while sleep 1; do :; done"
    )
    site.services["own"] = {
        "image": "./search.tgz",
        "entrypoint": "/busybox sh -c",
        "command": [script],
        "health": "/busybox test -e /srv/own/file",
        "user": "7:8",
        "cwd": "/www",
        "stop-signal": "USR1",
        "open-files": 500,
        "memory": "200M",
        "scratch": ["/dev/shm", "/run", "/index"],
        "log": "/var/log/own.log",
        "data": "/srv/own",
        "on": 1,
        "failover": False,
    }
    job = {"command": "echo a minute", "schedule": "* * * * *"}
    site.services["tick"] = {"image": "./oci.tar", "scratch": ["/index"], **job}
    site.up()
    site.cluster.ok("service.restart", "own")
    lines = site.machine("node1").said("cat /srv/own/file /var/log/own.log").splitlines()
    assert lines[:5] == ["kept", "uid=7 gid=8 groups=8", "/www", "500", "bye"]
    site.cluster.ok("service.add", "stranger", "/usr/bin/sleep infinity", "--on=1", "--no-failover")
    assert "Permission denied" in site.cluster.fab("service.run", "stranger", "cat /srv/own/file").err
    site.cluster.ok("service.remove", "stranger")
    eventually(
        lambda: "a minute" in site.cluster.ok("service.logs", "tick").out, within=90, what="the job runs"
    )
    typed = f"fab service.run {site.cluster.name} own '/busybox tty'"
    assert (
        "/dev/pts/0"
        in type_in(site.cluster.home, f"sleep 20 | script -qec {shlex.quote(typed)} /dev/null").out
    )

    del site.services["own"], site.services["tick"]
    site.up("--yes", "--delete-data")


def add_notes(site: Wiki, step: str) -> None:
    """A service that a node builds, with that step after one which is different in each build."""
    folder = site.folder / "notes"
    folder.mkdir(exist_ok=True)
    (folder / "lock").write_text("as for the dependencies of an application")
    stamp = "RUN --mount=type=bind,source=lock,target=/lock date +%N >/built"
    lines = [f"FROM {site.registry.host}/wiki:2", stamp, "ARG WORD", "COPY . /notes", step]
    lines += ["USER nobody", "STOPSIGNAL KILL", 'ENTRYPOINT ["sleep", "infinity"]']
    (folder / "Dockerfile").write_text("\n".join(lines))
    (folder / ".dockerignore").write_text("*.log\n")
    site.services["notes"] = {
        "image": {"build": "./notes"},
        "build-env": {"WORD": "hello"},
        "scratch": ["/data"],
        "registry-login": site.services["web"]["registry-login"],
    }


def test_a_folder_is_built_again_only_from_its_first_changed_step(site: Wiki) -> None:
    add_notes(site, "RUN echo $WORD >/word")
    site.up()
    built, *rest = site.said("notes", "cat /built /word; whoami").split()
    assert rest == ["hello", "nobody"]
    (site.folder / "notes/debug.log").touch()
    assert site.steps() == []

    add_notes(site, "RUN echo no compiler && false")
    done = site.fab("up")
    assert done.exit == 1 and "no compiler" in done.err, done
    add_notes(site, "RUN echo $WORD again >/word")
    site.up()
    assert site.said("notes", "cat /built /word").split() == [built, "hello", "again"]

    del site.services["notes"]
    site.up("--yes")
    assert site.machine("node0").said(f"ls {LAYERS}/../builds") == ""


def test_several_containers_share_a_node_and_one_of_them_answers_while_another_goes(site: Wiki) -> None:
    cluster = site.cluster
    crowd = {"extends": "search", "command": "httpd -f -p 7700 -h /www", "stop-timeout": 1}
    try:
        site.services["crowd"] = crowd | {"copies": 5}
        site.up()
        five = processes(cluster, "crowd")
        assert shares(five) == [2, 2, 1]

        site.services["crowd"] = crowd | {"copies": 2}
        site.up()
        two = processes(cluster, "crowd")
        assert (two < five, len(two)) == (True, 2)
        for index in range(3):
            assert site.said("web", f"{GET} crowd:7700", f"--on={index}") == "found"
        assert cluster.fab("service.run", "crowd", "/busybox true", "--exec").exit == 0
    finally:
        del site.services["crowd"]
        site.up("--yes")


def test_a_second_home_finds_nothing_to_change(site: Wiki) -> None:
    colleague = Home(site.folder / "colleague")
    done = site.fab("plan", "--json", home=colleague)
    assert done.exit == 0 and json.loads(done.out)["steps"] == [], done


def test_a_power_cut_during_a_build_or_a_pull_loses_nothing(site: Wiki) -> None:
    entrance = site.sites()[1]
    add_notes(site, "RUN sleep 7.11")
    for moment, running in (("build", "sleep 7.1[1]"), ("pull", "skopeo.* cop[y] ")):
        if moment == "pull":
            site.push("after the cut", "wiki:2", layer({"noise": os.urandom(50 << 20)}))
        entrance.json("/pages", moment.encode())
        site.fab("plan")
        command = site.cluster.home.start("up", f"--file={site.folder}/cluster.yaml")
        site.machine("node0").said(f"timeout 300 sh -c 'until pgrep -f \"{running}\"; do sleep 0.05; done'")
        assert FAULTS["power cut"].make(site.victim("node0"))

        eventually(partial(answer, entrance, "/pages", b"later"), within=60, what="the others take pages")
        FAULTS["power cut"].lift(site.victim("node0"))
        command.communicate(timeout=900)
        eventually(lambda: "web-node0" in seen(site, "host"), within=120, what="node0 serves by itself")
        site.up()
        pages = entrance.json("/pages")
        assert moment in pages["rows"] and moment in pages["files"]

    assert seen(site, "version") == {"after the cut"}
    add_notes(site, "RUN true")
    assert "build the image of notes on node0" in site.up().err
    del site.services["notes"]
    site.up("--yes")
    site.await_well()


def test_a_new_node_needs_no_registry(site: Wiki) -> None:
    with site.registry.stopped():
        site.cluster.ok("cluster.nodes.replace", "2", timeout=1200)
        eventually(lambda: "web-node2" in seen(site, "host"), within=60, what="the new node serves")
        assert site.said("web", f"{GET} search:7700", "--on=2") == "found"

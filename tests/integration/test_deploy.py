"""The example application with its database on three real machines: releases, secrets, and lost machines."""

import hashlib
import io
import json
import re
import tarfile
import threading
from collections.abc import Iterator
from functools import partial
from http.server import HTTPServer, SimpleHTTPRequestHandler
from pathlib import Path

import pytest

from .guestbook import Guestbook, ask, install, traffic
from .lab import Cluster, Done, Home, eventually, machine

SECRET = "a 'quoted' $value of NODE"


@pytest.fixture(scope="module")
def web(home: Home, tmp_path_factory: pytest.TempPathFactory) -> Guestbook:
    """Each test leaves it serving on three nodes."""
    home.ok("up", "shop", timeout=1800)
    cluster = Cluster(home, "shop")
    cluster.ok("postgresql.add", "db")
    return install(cluster, tmp_path_factory.mktemp("guestbook") / "app")


def succeeded(done: Done) -> Done:
    assert done.exit == 0, done
    return done


def test_it_serves_from_its_database_on_every_node(web: Guestbook) -> None:
    assert ask(web.url, b"first")["id"]
    assert "first" in ask(web.url)["entries"]
    web.await_current_everywhere()
    assert "no changes" in web.cluster.ok("up").err


def test_a_deployment_switches_one_copy_at_a_time_only_once_and_can_be_rolled_back(web: Guestbook) -> None:
    former = web.current()
    web.edit()
    (web.folder / ".env").write_text("KEY=1")
    with traffic(web.url) as clients:
        done = succeeded(web.deploy())
    assert len(re.findall(r"migrate web on node\d: done", done.err)) == 1
    assert clients.releases == {former, web.current()}
    assert len(clients.failed) < len(clients.answered) / 10
    web.await_current_everywhere()
    listed = web.cluster.machine(1).said(f"ls -A /opt/sirikata-cluster/releases/web/{web.current()}")
    assert listed.split() == [".deployignore", "app.py", "migrate.py"]

    processes = web.processes()
    assert "is unchanged" in succeeded(web.deploy()).out
    assert web.processes() == processes

    assert "migrate" not in web.cluster.ok("service.rollback", "web").err
    assert web.current() == former
    web.await_current_everywhere()


@pytest.mark.parametrize(
    ("code", "reason"),
    [
        ("raise RuntimeError('no ' + os.environ['DATABASE_URL'])", "RuntimeError: no …"),
        ("app.before_request(lambda: ('broken', 503))", "HTTP/1.0 503"),
    ],
    ids=["exits", "is never ready"],
)
def test_a_broken_release_reaches_no_client_and_is_undone_with_its_settings(
    web: Guestbook, code: str, reason: str
) -> None:
    good = web.current()
    exported = web.cluster.ok("service.export").out
    web.edit(code)
    with traffic(web.url) as clients:
        done = web.deploy("--env=MODE=new", "--start-timeout=20")
    assert (done.exit, reason in done.err, "postgresql://" in done.err) == (1, True, False), done
    assert (clients.failed, clients.releases) == ([], {good})
    assert web.releases()[-1]["status"] == "failed"
    assert web.cluster.ok("service.export").out == exported
    web.await_current_everywhere()
    assert web.current() == good
    assert web.releases()[-1]["id"] not in web.cluster.machine(2).said(
        "ls /opt/sirikata-cluster/releases/web"
    )


@pytest.mark.parametrize(
    ("option", "code", "reason"),
    [
        ("--migrate=echo no such column; exit 3", 1, "no such column"),
        ("--build=echo no compiler >&2; false", 1, "no compiler"),
        ("--command=./serve", 2, "its release has no program serve"),
    ],
    ids=["migration", "build", "program"],
)
def test_nothing_switches_after_a_failed_step(web: Guestbook, option: str, code: int, reason: str) -> None:
    processes = web.processes()
    web.edit()
    done = web.deploy(option)
    assert (done.exit, reason in done.err) == (code, True), done
    assert web.processes() == processes


def test_nothing_switches_if_a_disk_is_too_full(web: Guestbook) -> None:
    processes = web.processes()
    node = web.cluster.machine(1)
    web.edit()
    node.said("mount -t tmpfs -o size=20M full /opt/sirikata-cluster")
    try:
        done = web.deploy()
    finally:
        node.said("umount /opt/sirikata-cluster")
    assert (done.exit, "node1: the release needs 100 MiB" in done.err) == (2, True), done
    assert web.processes() == processes


def test_a_switchover_of_the_database_restarts_no_copy(web: Guestbook) -> None:
    processes = web.processes()
    web.cluster.ok("postgresql.switch", "db")
    url = web.url
    eventually(lambda: ask(url, b"second"), within=20, what="it writes again")
    assert web.processes() == processes
    assert "needed by web" in web.cluster.fab("postgresql.remove", "db", "--delete-data").err


def test_the_address_leaves_a_copy_that_has_died(web: Guestbook) -> None:
    ip = web.url.removeprefix("http://").partition(":")[0]

    def holders() -> list[int]:
        return [index for index in range(3) if f" {ip}/" in web.cluster.machine(index).said("ip address")]

    [holder] = holders()
    web.cluster.machine(holder).said("systemctl kill --kill-whom=main --signal=KILL sirikata-service-web")
    eventually(lambda: holders() not in ([], [holder]), within=10, what="the address moves")
    web.await_current_everywhere()
    web.cluster.ok("service.cleanup", "web")


@pytest.fixture
def archive_url(tmp_path: Path) -> Iterator[str]:
    """The URL of a program in one folder of an archive, with its checksum."""
    script = b'#!/bin/sh\necho "$(cat built) $KEY" >/tmp/worker\ntouch probe || exec sleep infinity\n'
    with tarfile.open(tmp_path / "worker.tar.gz", "w:gz") as tar:
        member = tarfile.TarInfo("worker-1.0/bin/work")
        member.size = len(script)
        member.mode = 0o755
        tar.addfile(member, io.BytesIO(script))
    sha256 = hashlib.sha256((tmp_path / "worker.tar.gz").read_bytes()).hexdigest()

    with HTTPServer(("127.0.0.1", 0), partial(SimpleHTTPRequestHandler, directory=tmp_path)) as server:
        threading.Thread(target=server.serve_forever).start()
        yield f"http://127.0.0.1:{server.server_port}/worker.tar.gz#sha256={sha256}"
        server.shutdown()


def test_a_built_program_from_a_url_gets_a_secret_that_is_nowhere_else(
    web: Guestbook, archive_url: str, tmp_path: Path
) -> None:
    cluster = Cluster(Home(web.cluster.home.path, {"KEY": SECRET}), web.cluster.name)
    options = (
        f"--source={archive_url}",
        "--build=echo yes >built",
        "--secret=KEY",
        "--on=1",
        "--min-uptime=1",
    )
    shown = str(cluster.ok("service.add", "worker", "bin/work", *options))
    assert cluster.machine(1).said("cat /tmp/worker && rm /tmp/worker") == f"yes {SECRET}"

    (tmp_path / "services.yaml").write_text(cluster.ok("service.export").out)
    shown += (tmp_path / "services.yaml").read_text() + cluster.ok("secrets.list").out
    shown += (cluster.home.path / "clusters/shop/spec.json").read_text()
    assert SECRET not in shown
    search = (
        "cat >/run/needle; { grep -rlFf /run/needle /var/log /var/lib/pacemaker /var/cache/puppet"
        " /etc/puppet/code /run/systemd; journalctl | grep -Ff /run/needle; } 2>/dev/null; rm /run/needle"
    )
    for name in ("node1", "puppet"):
        assert cluster.machine(name).ask(search, stdin=b"$value of\n").out == ""

    (tmp_path / "key").write_text("another\nvalue\n")
    (tmp_path / "key").chmod(0o600)
    processes = web.processes()
    assert "restarted worker" in web.cluster.ok("secrets.set", "KEY", f"--file={tmp_path}/key").out
    assert cluster.machine(1).said("cat /tmp/worker") == "yes another\nvalue"
    assert web.processes() == processes

    assert web.cluster.fab("secrets.remove", "KEY").exit == 2
    web.cluster.ok("service.remove", "worker")
    assert cluster.machine(1).said("ls /opt/sirikata-cluster/releases") == "web"
    assert "worker" not in cluster.machine(1).said("ls /etc/sirikata-cluster/secrets")


@pytest.mark.parametrize("task", ["service.deploy", "service.rollback"])
def test_a_broken_release_does_not_survive_an_interruption(web: Guestbook, tmp_path: Path, task: str) -> None:
    cluster = web.cluster
    (tmp_path / "run").write_text("exec sleep infinity")
    cluster.ok("service.add", "single", "/bin/sh run", f"--source={tmp_path}", "--min-uptime=5")
    assert "has no earlier release" in cluster.fab("service.rollback", "single").err
    (tmp_path / "run").write_text("sleep 2")
    with cluster.home.start("service.deploy", cluster.name, "single", str(tmp_path)) as process:
        assert any(line.startswith("restart single") for line in process.stderr)
        process.kill()

    done = cluster.fab(task, "single", *([str(tmp_path)] if task == "service.deploy" else []))
    assert done.exit == (1 if task == "service.deploy" else 0), done
    assert json.loads(cluster.ok("service.releases", "single", "--json").out)[0]["status"] == "current"
    [node] = cluster.runs_on("single")
    cluster.machine(node).said("pgrep -f '^sleep infinity'")
    cluster.ok("service.remove", "single")


def test_a_services_file_deploys_the_source_beside_it(web: Guestbook) -> None:
    web.edit()
    file = web.folder.parent / "services.yaml"
    file.write_text(web.cluster.ok("service.export").out.replace(str(web.folder), "./app"))
    former = web.current()
    web.cluster.ok("service.apply", str(file))
    assert web.current() != former
    web.await_current_everywhere()
    assert "no changes" in web.cluster.ok("service.apply", str(file)).out


def test_a_node_that_was_off_catches_up_by_itself(web: Guestbook) -> None:
    cluster = web.cluster
    cluster.ok("cluster.nodes.power-off", "2")
    cluster.await_online("node0", "node1")
    cluster.ok("service.status", "db", "--wait=120")
    cluster.ok("packages.add", "python3-markdown")
    web.edit("import markdown")
    succeeded(web.deploy())

    assert machine("on", cluster.id, "node2").exit == 0
    seen = set()

    def serves() -> bool:
        seen.add(web.served(2))
        return seen != {""}

    eventually(serves, within=120, what="node2 serves")
    assert seen - {""} == {web.current()}
    cluster.await_online()
    assert cluster.status()["problems"] == []


def test_status_warns_of_a_node_without_the_release_and_up_repairs_it(web: Guestbook) -> None:
    web.cluster.machine(1).said(f"rm /opt/sirikata-cluster/releases/web/{web.current()}.ready")
    [problem] = web.cluster.status()["problems"]
    assert problem.startswith("web cannot run on node1, which has not staged the release")
    web.cluster.ok("up")
    assert web.cluster.status()["problems"] == []
    web.cluster.ok("service.restart", "web")
    web.await_current_everywhere()


def test_a_new_node_of_a_new_master_runs_the_service_and_the_extension(web: Guestbook) -> None:
    cluster = web.cluster
    cluster.ok("packages.add", "postgresql-17-pgvector")
    primary = json.loads(cluster.ok("postgresql.status", "db", "--json").out)["primary"]
    psql = "cd / && runuser -u postgres -- psql -At db -c"
    cluster.machine(primary).said(f"{psql} 'create extension vector'")
    postgres = cluster.machine(0).said("id -u postgres")

    assert machine("remove", cluster.id, "puppet").exit == 0
    cluster.ok("cluster.nodes.replace", "1", timeout=1800)
    web.await_current_everywhere()
    node = cluster.machine(1)
    eventually(
        lambda: node.sudo(f"{psql} \"select '[1]'::vector\"").out == "[1]\n", within=30, what="pgvector"
    )
    assert node.said("id -u postgres") == postgres
    assert node.said("ls /etc/postgresql/17") == "db"


def test_down_and_up_bring_back_the_application_with_its_data(web: Guestbook, tmp_path: Path) -> None:
    cluster = web.cluster
    cluster.ok("postgresql.backup", "db", f"--to={tmp_path}/backups")
    url = web.url
    eventually(lambda: ask(url, b"kept"), within=20, what="it writes")
    cluster.ok("down")
    cluster.ok("up", timeout=1800)
    web.await_current_everywhere()
    assert "kept" in ask(web.url)["entries"]

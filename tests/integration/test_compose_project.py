"""A Compose project runs unchanged, and its containers find what they find under Docker."""

import json
import os
import re
import shutil
import signal
import urllib.request
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path
from typing import Any

import pytest
import yaml

from ..campaign.faults import Victim
from .checkout import NAME, Checkout
from .lab import Done, Home, eventually
from .registry import base_layer, busybox, layer
from .web import Site, node_addresses, own_authority

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(2400)]

APPLETS = ("sh", "sleep", "httpd", "cat", "hostname", "ls", "touch")
# It waits for the answer to a request that it never completes.
READER = """until busybox wget -qO- later:3306/seed >/dev/null; do sleep 0.2; done; python3 -uc '
import socket
connection = socket.create_connection(("later", 3306))
connection.sendall(b"GET /seed")
print("connected")
connection.recv(1)'"""


@dataclass
class Ledger(Checkout):
    def site(self, index: int = 0) -> Site:
        return Site("ledger.example.org", node_addresses(self.cluster)[index], own_authority(self.cluster))

    def inside(self, service: str, command: str) -> Done:
        return self.cluster.fab("service.run", service, "--exec", command)

    def said(self, service: str, command: str) -> str:
        done = self.inside(service, command)
        assert done.exit == 0, done
        return done.out.strip()

    def set_version(self, version: str) -> None:
        app = self.folder / "app/app.py"
        app.write_text(re.sub("(?m)^VERSION = .*", f'VERSION = "{version}"', app.read_text()))


@pytest.fixture(scope="module")
def ledger(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Ledger]:
    folder = tmp_path_factory.mktemp("compose") / "ledger"
    shutil.copytree(Path(__file__).with_name("ledger_project"), folder)
    (folder / ".env").write_text(f"COMPOSE_PROJECT_NAME={NAME}\nSTAMP=a-stamp\n")
    (folder / "app/base.tar").write_bytes(base_layer())
    applets = {f"bin/{name}": f'#!/busybox sh\nexec /busybox {name} "$@"'.encode() for name in APPLETS}
    (folder / "box/busybox.tar").write_bytes(layer({"busybox": busybox(), "state/seed": b"seed", **applets}))

    made = Ledger(home, folder)
    home.ok("local.prepare", "--outbound")
    home.ok("init", f"--file={made.file}")
    made.edit("outbound: true", f"outbound: true\nsuite: {suite}")
    refused = made.fab("up")
    assert (refused.exit, refused.err.count("its image keeps data in /state")) == (2, 2), refused
    for name in ("fixed", "other"):
        made.edit(f"hostname: {name}", f"hostname: {name}\n    local-volumes: true")
    made.up()
    yield made
    made.cluster.ok("down", "--delete-data")


def page(site: Site, path: str) -> Any:
    with suppress(OSError, HTTPException, AssertionError):
        return site.json(path)
    return {}


def test_the_logins_in_the_source_work_after_the_preparation(ledger: Ledger) -> None:
    entries = ledger.site().json("/entries", b"first")
    assert "first" in entries["entries"]
    assert entries["prepared"][0].endswith(" of-the-preparation")
    assert ledger.site(1).json("/visits")["redis"][0] == "+OK"
    assert "prepare is completed" in ledger.cluster.ok("service.status", "prepare").out
    ledger.cluster.ok("cluster.status", "--check")


def test_the_published_password_is_nowhere_else_and_opens_nothing_from_a_node(ledger: Ledger) -> None:
    assert "quince77" not in ledger.file.read_text()
    node = ledger.cluster.machine(0)
    assert "quince77" not in node.said("cibadmin --query; ps -ef; journalctl")
    address = json.loads(ledger.cluster.ok("postgresql.status", "store", "--json").out)["address"]
    for host in ("127.0.0.1", address.partition(":")[0]):
        for user in ("postgres", "postgres_app"):
            done = node.sudo(f"PGPASSWORD=quince77 psql -h {host} -U {user} -c 'select 1' ledger")
            assert "password authentication failed" in done.err, done


def test_a_container_gets_its_settings_unchanged(ledger: Ledger) -> None:
    variables = ledger.said("app", r"tr '\0' '\n' </proc/1/environ").splitlines()
    assert {"discovery.type=NODE", "SECRET_KEY=of-the-app"} <= set(variables)
    assert not [line for line in variables if line.startswith("DATABASE_URL")]
    found = ledger.said("app", "readlink /proc/1/cwd; cat /proc/sys/kernel/hostname /run/secrets/stamp")
    assert found.split() == ["/not/in/the/image", "app", "a-stamp"]
    assert ledger.said("app", "ls -A /etc/skel; cat /etc/skel/*").split() == ["app.ini", "[ledger]"]


def test_a_name_server_knows_the_services(ledger: Ledger) -> None:
    address = ledger.said("app", "grep -w fixed /etc/hosts").split()[0]
    assert address in ledger.said("app", "busybox nslookup -type=a fixed 127.0.0.11")
    assert address in ledger.said("app", "busybox nslookup late")
    assert "Error" not in ledger.said("app", "busybox nslookup -type=aaaa late 2>&1")


def test_a_short_name_is_completed_by_the_search_domains_of_the_node(ledger: Ledger) -> None:
    nodes = [ledger.cluster.machine(index) for index in range(3)]
    for node in nodes:
        node.said("echo 192.0.2.9 vault.corp.test late.corp.test >>/etc/hosts")
        node.said("echo search my_office corp.test >>/etc/resolv.conf")
    try:
        program = "import socket, sys; print(*map(socket.gethostbyname, sys.argv[1:]))"
        done = ledger.cluster.ok("service.run", "app", f'python3 -c "{program}" vault late')
    finally:
        for node in nodes:
            node.said("sed -i /corp.test/d /etc/hosts /etc/resolv.conf")

    vault, late = done.out.split()
    assert vault == "192.0.2.9"
    assert late != vault, "the name of a service comes first"


def test_a_container_can_have_thousands_of_outbound_connections(ledger: Ledger) -> None:
    target = (node_addresses(ledger.cluster)[0], 80)
    program = f"import socket; print(len([socket.create_connection({target}, 9) for _ in range(1500)]))"
    assert ledger.said("app", f'python3 -c "{program}"') == "1500"


def test_a_closed_port_refuses_until_its_service_listens(ledger: Ledger) -> None:
    knock = "busybox nc later 3306 -e true"
    assert "Connection refused" in ledger.inside("app", knock).err
    ledger.said("later", "touch /go")
    eventually(lambda: ledger.inside("app", knock).exit == 0, within=10, what="the port is open")
    assert ledger.said("app", "busybox wget -qO- later:3306/seed") == "seed"


def test_a_stopped_service_stays_stopped_without_an_alert_and_keeps_its_files(ledger: Ledger) -> None:
    cluster = ledger.cluster
    ledger.said("late", "touch /state/kept /var/lib/mysql/rows /lost")
    assert "late is stopped" in cluster.ok("service.stop", "late").out
    cluster.ok("up")
    assert cluster.fab("service.status", "late").exit == 1
    assert cluster.status()["problems"] == []

    assert "late is running" in cluster.ok("service.start", "late").out
    assert ledger.said("late", "hostname; ls /state; ls /var/lib/mysql").split() == [
        "fixed",
        "kept",
        "seed",
        "rows",
    ]
    assert ledger.inside("late", "ls /lost").exit == 1
    assert ledger.said("later", "ls /var/lib/mysql") == ""
    events = json.loads(cluster.ok("cluster.timeline", "--json").out)
    assert [event for event in events if event["subject"] == "late" and event["severity"] != "info"] == []


def test_files_that_one_node_has_count_as_data_until_they_move_to_a_volume(ledger: Ledger) -> None:
    ledger.said("late", "touch /state/local")
    assert "the files of late in /state are on one node" in ledger.fab("plan").out
    refused = ledger.cluster.fab("down")
    assert (refused.exit, "its files in /state would be deleted" in refused.err) == (2, True), refused

    content = yaml.safe_load(ledger.file.read_text())
    content["volumes"]["late-data"] = {}
    content["services"]["late"]["volumes"].append("late-data:/state")
    del content["services"]["late"]["local-volumes"]
    ledger.file.write_text(yaml.safe_dump(content))
    ledger.up()
    assert {"local", "seed"} <= set(ledger.said("late", "ls /state").split())
    assert "the files of late in" not in ledger.fab("plan").out


def test_a_preparation_runs_again_only_on_request(ledger: Ledger) -> None:
    runs = len(ledger.site().json("/entries")["prepared"])
    ledger.cluster.ok("service.stop", "prepare")
    ledger.cluster.ok("service.start", "prepare")
    assert len(ledger.site().json("/entries")["prepared"]) == runs
    ledger.cluster.ok("service.restart", "prepare")
    assert len(ledger.site().json("/entries")["prepared"]) == runs + 1


def test_a_tunnel_reaches_a_private_port_and_the_logs_of_all_services_show_that(ledger: Ledger) -> None:
    with ledger.home.start("service.open", NAME, "app", "--port=8000") as tunnel:
        address = tunnel.stdout.readline().strip()
        with urllib.request.urlopen(f"http://{address}/through-the-tunnel", timeout=30) as response:
            assert "version" in json.load(response)
        tunnel.send_signal(signal.SIGINT)
    assert "no connections on port 81" in ledger.cluster.fab("service.open", "app", "--port=81").err

    lines = ledger.cluster.ok("service.logs", "--all", "--since=1h").out.splitlines()
    assert {"app", "prepare", "store", "memo"} <= {line.split()[0] for line in lines}
    assert [line for line in lines if line.startswith("app on node") and "/through-the-tunnel" in line]
    assert ledger.cluster.ok("service.logs", "prepare", "--since=1s").out == ""


def test_a_colleague_needs_no_secret_and_a_new_password_takes_effect(ledger: Ledger) -> None:
    bob = ledger.colleague(f"bob-{os.getpid()}")
    (bob.folder / f".cluster-secrets/{NAME}.env").write_text("")
    assert bob.steps() == []
    bob.up()

    bob.home.environment["POSTGRES_PASSWORD"] = "another"
    bob.cluster.ok("secrets.set", "POSTGRES_PASSWORD")
    assert page(ledger.site(), "/entries") == {}
    ledger.up("--yes")
    assert "entries" in ledger.site().json("/entries")


def test_a_release_starts_only_after_its_preparation_has_succeeded(ledger: Ledger) -> None:
    ledger.set_version("broken")
    failed = ledger.fab("up")
    assert (failed.exit, "the migration is broken" in failed.err) == (1, True), failed
    assert "restart app" not in failed.err
    assert ledger.site().json()["version"] != "broken"

    ledger.set_version("2")
    ledger.up()
    assert ledger.site().json("/entries")["prepared"] == ["2 of-the-preparation"]


@pytest.mark.last
def test_the_rows_outlive_the_node_of_the_primary_and_no_preparation_is_repeated(ledger: Ledger) -> None:
    prepared = ledger.site().json("/entries", b"last")["prepared"]
    [primary] = ledger.cluster.runs_on("later")
    ledger.cluster.ok("postgresql.switch", "store", f"--index={primary.removeprefix('node')}")
    ledger.cluster.ok("service.move", "prepare", primary.removeprefix("node"))
    survivor = 0 if primary != "node0" else 1
    site = ledger.site(survivor)
    ledger.said("later", "touch /go")
    reader = ledger.cluster.home.start("service.run", NAME, "app", READER, f"--on={survivor}")
    assert reader.stdout.readline() == "connected\n"

    assert Victim(ledger.cluster.id, primary, ()).cut_power()
    assert "ConnectionResetError" in reader.communicate(timeout=60)[1]
    eventually(lambda: "last" in page(site, "/entries").get("entries", ()), within=60, what="it is read")
    assert "after" in site.json("/entries", b"after")["entries"]

    def has_moved() -> bool:
        view = json.loads(ledger.cluster.fab("service.status", "prepare", "--json").out)
        return view["node"] not in ("", primary) and view["state"] == "running"

    eventually(has_moved, within=60, what="the preparation is on another node")
    assert site.json("/entries")["prepared"] == prepared

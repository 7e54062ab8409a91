"""The previous release creates the README's application.  This one upgrades it under writes."""

import itertools
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from tests.releases.record import is_in_history, unpack

from ..campaign.servers import Server
from .checkout import Checkout, checkout
from .database import Running
from .guestbook import Guestbook, ask
from .lab import FAB, Home, call, eventually, machine
from .unfenced import sql

PREVIOUS_RELEASE = "f752bcfd"


@dataclass
class Visitor:
    """The entries that the application has acknowledged."""

    entries: list[str] = field(default_factory=list)

    def await_writes(self) -> None:
        wanted = len(self.entries) + 10
        eventually(lambda: len(self.entries) >= wanted, within=30, what="the application takes entries")


@contextmanager
def visiting(url: str) -> Iterator[Visitor]:
    visitor = Visitor()
    ended = threading.Event()

    def write() -> None:
        for number in itertools.count():
            if ended.wait(0.2):
                return
            if ask(url, f"entry-{number}".encode()):
                visitor.entries.append(f"entry-{number}")

    thread = threading.Thread(target=write)
    thread.start()
    try:
        visitor.await_writes()
        yield visitor
    finally:
        ended.set()
        thread.join()


@dataclass
class Upgraded:
    operator: Checkout
    web: Guestbook
    visitor: Visitor
    former_processes: list[str]
    former_sources: Path

    def require_all_entries(self) -> None:
        self.visitor.await_writes()
        acknowledged = set(self.visitor.entries)
        cluster = self.operator.cluster
        primary = Server(cluster.machine(Running(cluster, url="").primary), "", "")
        assert acknowledged - set(sql(primary, "select text from entries")) == set()

    def lose_and_restore(self, node: str) -> None:
        cluster = self.operator.cluster
        assert machine("off", cluster.id, node).exit == 0
        self.require_all_entries()
        self.operator.up()
        Running(cluster, url="").await_whole()
        self.web.await_current_everywhere()


@pytest.fixture(scope="module")
def upgraded(home: Home, suite: str, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Upgraded]:
    if not is_in_history(PREVIOUS_RELEASE):
        pytest.skip(f"the history of this clone does not have {PREVIOUS_RELEASE}")
    sources = tmp_path_factory.mktemp("release")
    unpack(PREVIOUS_RELEASE, sources)
    operator = checkout(home, tmp_path_factory.mktemp("upgrade"), f"suite: {suite}\n")
    done = call([str(FAB), "up", f"--file={operator.file}"], cwd=sources, env=home.env, timeout=1800)
    assert done.exit == 0, done

    web = Guestbook(operator.cluster, operator.folder / "guestbook")
    processes = web.processes()
    with visiting(web.url) as visitor:
        assert [step for step in operator.steps() if step["consent"]] == []
        operator.up()
        yield Upgraded(operator, web, visitor, processes, sources)


def test_the_upgrade_loses_no_entry_and_restarts_no_copy(upgraded: Upgraded) -> None:
    upgraded.require_all_entries()
    assert upgraded.web.processes() == upgraded.former_processes
    assert upgraded.operator.steps() == []
    assert upgraded.operator.colleague("bob").steps() == []
    upgraded.operator.cluster.ok("cluster.status", "--check")


def test_the_previous_release_refuses_the_cluster_from_any_home(upgraded: Upgraded) -> None:
    for operator in (upgraded.operator, upgraded.operator.colleague("carol")):
        command = [str(FAB), "up", f"--file={operator.file}"]
        done = call(command, cwd=upgraded.former_sources, env=operator.home.env)
        assert (done.exit, "newer version" in done.err) == (1, True), done
    assert upgraded.operator.steps() == []


def test_no_monitor_keeps_the_code_of_the_previous_release(upgraded: Upgraded) -> None:
    for index in range(3):
        node = upgraded.operator.cluster.machine(index)
        installed = int(node.said("stat --format=%Y /usr/lib/sirikata-cluster/launch"))
        for unit in ("events", "names", "proxy-watch", "patroni-monitor@db"):
            show = (
                f"systemctl show --value --timestamp=unix --property=ExecMainStartTimestamp sirikata-{unit}"
            )
            assert int(node.said(show).removeprefix("@")) >= installed, unit


@pytest.mark.last
def test_the_database_and_the_site_fail_over_after_the_upgrade(upgraded: Upgraded) -> None:
    cluster = upgraded.operator.cluster
    database = Running(cluster, url="")
    address = urlsplit(upgraded.web.url).hostname
    nodes = [cluster.machine(index) for index in range(3)]
    [front] = [node.name for node in nodes if f" {address}/" in node.said("ip -brief address")]
    primary = database.primary

    upgraded.lose_and_restore(primary)
    if front != primary:
        upgraded.lose_and_restore(front)
    upgraded.require_all_entries()

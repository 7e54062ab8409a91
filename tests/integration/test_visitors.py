"""What the guestbook's visitors get from a live rented host, whatever happens to its services.

The guestbook runs twice: as a single instance, and with a copy on each node.  Visitors come to node0, which
has 2 GiB of memory.
"""

import json
import os
import re
import shutil
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from http.client import HTTPException

import pytest

from fabfile.core.proxy.bundle import MOST_WAITING
from tests.pages import DOCS

from . import small
from .lab import BUSY, Cluster, eventually
from .rig import rig
from .stores import FAULTS, Stores
from .test_rented import HOSTS, documented_ports
from .web import Site, own_authority

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(2400)]  # with new hosts

SERVICES = ("single", "copies")
# While this file exists on its node, the single instance does not finish its start.
GATE = "/run/gate"
# Seconds: longer than the proxy holds a request, and than the guestbook then needs for all that have waited.
PATIENCE = 60 + 40 * BUSY
BETWEEN_VISITS = 0.5  # seconds
# The seconds in which the proxies notice a lost host.  Until then, they send it requests.
NOTICE = 2 * BUSY


@dataclass(frozen=True)
class Visit:
    """`entry` is empty for a GET.  Without a response, `status` is 0.  Times are time.monotonic()."""

    service: str
    entry: str = field(repr=False)
    sent: float
    answered: float
    status: int
    retry_after: str | None = None
    error: str = ""

    @property
    def is_served(self) -> bool:
        return self.status in (200, 201)


@dataclass
class Guestbooks:
    site: Stores
    entrance: str

    def visit(self, service: str, entry: str = "", patience: float = PATIENCE) -> Visit:
        """A new visitor reads the guestbook, or adds that entry."""
        authority = own_authority(self.site.cluster)
        domain = Site(f"{service}.example.org", self.entrance, authority, patience=patience)
        sent = time.monotonic()
        try:
            with closing(domain.connect()) as connection:
                connection.request("POST" if entry else "GET", "/", entry or None)
                response = connection.getresponse()
                response.read()
        except (OSError, HTTPException) as error:
            return Visit(service, entry, sent, time.monotonic(), 0, error=repr(error))
        retry_after = response.getheader("Retry-After")
        return Visit(service, entry, sent, time.monotonic(), response.status, retry_after)

    @contextmanager
    def visited(self) -> Iterator[list[Visit]]:
        """Readers and writers keep arriving at both services.  The list is filled after the block."""
        visits: list[Visit] = []
        pending: list[Future[Visit]] = []
        ended = threading.Event()

        def keep_arriving() -> None:
            while not ended.wait(BETWEEN_VISITS):
                for service in SERVICES:
                    pending.append(pool.submit(self.visit, service))
                    pending.append(pool.submit(self.visit, service, os.urandom(8).hex()))

        with ThreadPoolExecutor(2 * MOST_WAITING) as pool:
            arrivals = pool.submit(keep_arriving)
            try:
                eventually(lambda: pending and pending[0].done(), within=10, what="a visitor is served")
                yield visits
                self.await_service()
            finally:
                ended.set()
                arrivals.result()
        visits += [visit.result() for visit in pending]

        for service in SERVICES:
            own = [visit for visit in visits if visit.service == service]
            failed = Counter(visit.status for visit in own if not visit.is_served)
            longest = max(visit.answered - visit.sent for visit in own)
            print(f"{service}: {len(own)} visits, failed: {dict(failed)}, the longest took {longest:.1f} s")
        self.require_each_entry_once(visits)

    def await_service(self) -> None:
        def serves() -> bool:
            return all(self.visit(service, os.urandom(8).hex()).is_served for service in SERVICES)

        eventually(serves, within=30, what="both services take entries")

    def require_each_entry_once(self, visits: list[Visit]) -> None:
        """Assert that every confirmed entry is saved, and that no entry is saved twice."""
        saved = self.saved()
        confirmed = {visit.entry[:16] for visit in visits if visit.entry and visit.is_served}
        assert confirmed
        assert confirmed <= set(saved)
        assert set(saved.values()) == {1}

    def saved(self) -> Counter[str]:
        """How often the start of each entry is in the database."""
        query = "cd /; runuser -u postgres -- psql -At db -c 'select left(text, 16) from entries'"
        return Counter(self.site.machine(self.primary()).said(query).split())

    def primary(self) -> str:
        return json.loads(self.site.cluster.ok("postgresql.status", "db", "--json").out)["primary"]

    def arrange(self, *, single: int, primary: int | None = None) -> None:
        """Wait until the cluster is whole, and give these roles to the nodes with those numbers."""
        cluster = self.site.cluster
        eventually(lambda: cluster.fab("cluster.status", "--check").exit == 0, within=90, what="all is well")
        cluster.ok("service.move", "single", str(single))
        if primary is not None and self.primary() != f"node{primary}":
            cluster.ok("postgresql.switch", "db", f"--index={primary}")
        self.await_service()


def guestbook(name: str, port: int, *, before: str = "") -> dict[str, object]:
    """The README's service, with threads for many visitors.  `before`: a command before its start."""
    server = f"/usr/bin/gunicorn --threads 4 --bind 127.0.0.1:{port} app:app"
    return {
        "source": "./guestbook",
        "command": f"/bin/sh -c '{before}exec {server}'",
        "user": "guestbook",
        "database": "db",
        "ready": f"http://localhost:{port}/health",
        "domain": f"{name}.example.org",
        "port": port,
    }


@pytest.fixture(scope="module")
def books(tmp_path_factory: pytest.TempPathFactory, suite: str) -> Iterator[Guestbooks]:
    folder = tmp_path_factory.mktemp("visitors")
    shutil.copytree(DOCS / "examples/guestbook", folder / "guestbook")
    name = f"visitors-{os.getpid()}"
    wait_at_gate = f"while [ -e {GATE} ]; do sleep 0.2; done; "
    document = {
        "name": name,
        "hosts": [f"debian@{host}" for host in HOSTS],
        "packages": ["gunicorn", "python3-flask", "python3-psycopg2"],
        "users": ["guestbook"],
        "services": {
            "db": {"postgresql": {}},
            "single": guestbook("single", 8001, before=wait_at_gate) | {"start-timeout": 120},
            "copies": guestbook("copies", 8002) | {"copies": "all", "migrate": "python3 migrate.py"},
        },
    }
    wanted = [{"name": host, "rented": True, "suite": suite} for host in HOSTS]
    machines = {}
    try:
        with rig(name, folder / "person", *wanted) as hosts:
            hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
            hosts.know(*HOSTS)
            machines = {f"node{index}": hosts[host] for index, host in enumerate(HOSTS)}
            with small.shrunk(machines["node0"]):
                site = Stores(Cluster(hosts.owner(folder / "home"), name), folder, document, machines)
                site.up()
                yield Guestbooks(site, hosts.hosts[HOSTS[0]].address)
    finally:
        if machines:
            small.forget(machines["node0"])


def failures(visits: list[Visit]) -> list[Visit]:
    return [visit for visit in visits if not visit.is_served]


def test_no_visit_fails_during_a_deployment(books: Guestbooks) -> None:
    books.arrange(single=1)
    program = books.site.folder / "guestbook/app.py"
    program.write_text(program.read_text().replace("Welcome", "Welcome back"))
    with books.visited() as visits:
        print(books.site.up())

    assert failures(visits) == []
    for service in SERVICES:
        assert "Welcome back" in books.site.run(service, "cat app.py").out


def test_no_visit_fails_during_a_restart_or_a_move(books: Guestbooks) -> None:
    books.arrange(single=1)
    with books.visited() as visits:
        for service in SERVICES:
            books.site.cluster.ok("service.restart", service)
        books.site.cluster.ok("service.move", "single", "2")
    assert failures(visits) == []


def test_a_crash_fails_only_the_requests_that_the_program_had(books: Guestbooks) -> None:
    books.arrange(single=2)
    with books.visited() as visits:
        books.site.machine("node2").said("pkill --signal=KILL gunicorn")
        crashed = time.monotonic()
    assert [visit for visit in failures(visits) if visit.sent > crashed] == []


@pytest.mark.parametrize("primary", [1, 2], ids=["with the primary", "with a standby"])
@pytest.mark.parametrize("fault", ["power cut", "cable pulled"])
def test_a_lost_host_fails_no_get_and_only_a_post_that_was_sent_to_it(
    books: Guestbooks, fault: str, primary: int
) -> None:
    books.arrange(single=1, primary=primary)
    victim = books.site.victim("node1")
    with books.visited() as visits:
        assert FAULTS[fault].make(victim)
        lost = time.monotonic()
        try:
            books.await_service()
        finally:
            FAULTS[fault].lift(victim)
        check = ("cluster.status", "--check")
        eventually(lambda: books.site.cluster.fab(*check).exit == 0, within=90, what="it has returned")

    print([f"{visit.sent - lost:.1f} s: {visit.status} {visit.error}" for visit in failures(visits)])
    assert [visit for visit in failures(visits) if not visit.entry] == []
    assert [visit for visit in failures(visits) if visit.sent > lost + NOTICE] == []


def test_nobody_waits_for_a_service_that_was_stopped(books: Guestbooks) -> None:
    books.site.cluster.ok("service.stop", "single")
    try:
        visit = books.visit("single")
    finally:
        books.site.cluster.ok("service.start", "single")
    assert (visit.status, visit.retry_after) == (503, "5")
    assert visit.answered - visit.sent < 1 * BUSY
    assert books.visit("single").is_served


@contextmanager
def restarting(books: Guestbooks, pool: ThreadPoolExecutor) -> Iterator[None]:
    """Keep the single instance on node1 between its stop and its start."""
    holder = books.site.machine("node1")
    holder.said(f"touch {GATE}")
    try:
        restart = pool.submit(books.site.cluster.ok, "service.restart", "single")
        is_closed = "! ss -Hltn sport = :8001 | grep -q ."
        eventually(lambda: holder.sudo(is_closed).exit == 0, within=20, what="the instance has stopped")
        yield
    finally:
        holder.said(f"rm {GATE}")
    restart.result()


def test_of_a_visitor_who_gives_up_and_tries_again_only_the_last_attempt_counts(books: Guestbooks) -> None:
    books.arrange(single=1)
    entries = [os.urandom(size).hex() for size in (8, 8, 10_000, 50_000)]
    with ThreadPoolExecutor(len(entries) + 1) as pool, restarting(books, pool):
        for _ in range(2):
            attempts = pool.map(lambda entry: books.visit("single", entry, patience=2), entries)
            assert {visit.status for visit in attempts} == {0}
        pending = [pool.submit(books.visit, "single", entry) for entry in entries]
    assert failures([visit.result() for visit in pending]) == []
    saved = books.saved()
    assert [saved[entry[:16]] for entry in entries] == [1] * len(entries)


def test_a_small_host_holds_the_most_requests_and_serves_another_service(books: Guestbooks) -> None:
    books.arrange(single=1)
    entrance = books.site.machine("node0")
    excess = 200
    uploads = [os.urandom(50_000).hex() for _ in range(MOST_WAITING + excess)]
    proxy = "systemctl show --value --property=MainPID sirikata-proxy"
    process = entrance.said(proxy)

    with ThreadPoolExecutor(len(uploads) + 1) as pool, restarting(books, pool):
        pending = [pool.submit(books.visit, "single", upload) for upload in uploads]
        eventually(lambda: sum(map(Future.done, pending)) >= excess, within=10, what="some are refused")

        neighbours = [books.visit("copies") for _ in range(20)]
        sizes = entrance.said("for pid in $(pidof haproxy); do grep ^Pss: /proc/$pid/smaps_rollup; done")
    visits = [visit.result() for visit in pending]

    megabytes = sum(map(int, re.findall(r"\d+", sizes))) / 1000
    slowest = max(visit.answered - visit.sent for visit in neighbours)
    print(f"the proxy has {megabytes:.0f} MB; the other service answers within {slowest:.2f} s")
    print(Counter((visit.status, visit.retry_after, visit.error) for visit in visits))
    assert megabytes < 200
    assert entrance.said(proxy) == process
    assert failures(neighbours) == []
    assert slowest < 1 * BUSY
    # A request that is being refused counts for a moment, too.
    assert MOST_WAITING - 20 <= len(visits) - len(failures(visits)) <= MOST_WAITING
    assert {(visit.status, visit.retry_after) for visit in failures(visits)} == {(503, "5")}
    books.require_each_entry_once(visits)

"""One file runs a Django application as production and as staging on rented hosts, under visitors."""

import http.client
import json
import os
import re
import shutil
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import psycopg
import pytest

from tests.campaign.faults import Victim

from .lab import Cluster, Home, call, eventually
from .rig import Rig, rig
from .test_rented import FAULTS, HOSTS, documented_ports
from .web import Site, own_authority

pytestmark = [pytest.mark.usefixtures("real_machines"), pytest.mark.timeout(3600)]

APPS = ("production", "staging")
CLUSTER = """\
name: shared
hosts: [debian@one, debian@two, debian@three]
packages: [gunicorn, python3-django, python3-psycopg2]
services:
  main: {postgresql: {databases: [production, staging], locale: C}}
allow: {main/production: [production], main/staging: [staging]}
"""
APPLICATION = """\
name: shared
app: ${APP}
services:
  web:
    source: ./notes
    command: /usr/bin/gunicorn --threads 8 manage
    migrate: python3 manage.py migrate
    database: main/${APP}
    secret: SECRET_KEY
    domain: ${DOMAIN}
    port: auto
    ready: /health
    copies: 2
  worker: {extends: web, command: /usr/bin/python3 manage.py work, copies: 5}
  check: {extends: web, command: /usr/bin/python3 manage.py check, schedule: "0 3 * * *"}
"""
WAITING_MIGRATION = """\
import os, time
from django.db import migrations

def wait(*_):
    while not os.path.exists("/run/go"):
        time.sleep(0.2)

class Migration(migrations.Migration):
    dependencies = [("notes", "0001_notes")]
    operations = [migrations.RunPython(wait)]
"""


@dataclass
class Team:
    """Each application has a checkout and a state directory of its own, as two pipelines have."""

    folder: Path
    hosts: Rig
    homes: dict[str, Home]

    def cluster(self, app: str) -> Cluster:
        return Cluster(self.homes[app], "shared")

    def edit(self, app: str, before: str, after: str) -> None:
        file = self.folder / app / "app.yaml"
        file.write_text(file.read_text().replace(before, after))

    def arguments(self, app: str, version: str) -> tuple[str, ...]:
        (self.folder / app / "notes/version").write_text(version)
        return ("up", f"--file={self.folder / app}/app.yaml", "--yes")

    def deploy(self, version: str, *apps: str) -> None:
        with ThreadPoolExecutor() as pool:
            for done in pool.map(lambda app: self.homes[app].ok(*self.arguments(app, version)), apps):
                print(done)

    def site(self, app: str, host: str = "one") -> Site:
        authority = own_authority(self.cluster(app))
        return Site(f"{app}.example.org", self.hosts.hosts[host].address, authority, patience=90)

    def versions(self) -> list[str]:
        return [self.site(app).json()["version"] for app in APPS]

    def processes(self, service: str, hosts: tuple[str, ...] = HOSTS) -> dict[str, set[str]]:
        """The main processes of a service's copies, by host."""
        show = f"systemctl show --value --property=MainPID 'sirikata-service-{service}*.service'"
        return {host: set(self.hosts[host].said(show).split()) - {"0"} for host in hosts}

    def counts(self, service: str, hosts: tuple[str, ...] = HOSTS) -> list[int]:
        return sorted(map(len, self.processes(service, hosts).values()))

    def is_migrating(self, app: str) -> bool:
        return any(self.hosts[host].is_active(f"sirikata-migrate-{app}-web") for host in HOSTS)

    @contextmanager
    def waiting_migration(self, app: str) -> Iterator[None]:
        """Within the block, the application's next migration does not end."""
        file = self.folder / app / "notes/notes/migrations/0002_slow.py"
        file.write_text(WAITING_MIGRATION)
        for host in HOSTS:
            self.hosts[host].said("rm -f /run/go")
        try:
            yield
        finally:
            file.unlink()
            for host in HOSTS:
                self.hosts[host].said("touch /run/go")

    @contextmanager
    def visited(self) -> Iterator[None]:
        """Asserts that no GET of either application fails during the block."""
        ended = threading.Event()

        def failures(site: Site) -> list[object]:
            outcomes: list[object] = []
            while not ended.wait(0.3):
                try:
                    outcomes.append(site.request()[0])
                except (OSError, http.client.HTTPException) as error:
                    outcomes.append(error)
            assert outcomes
            return [outcome for outcome in outcomes if outcome != 200]

        with ThreadPoolExecutor() as pool:
            visitors = [pool.submit(failures, self.site(app)) for app in APPS]
            try:
                yield
            finally:
                ended.set()
        assert [visitor.result() for visitor in visitors] == [[], []]


@pytest.fixture(scope="module")
def team(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Team]:
    folder = tmp_path_factory.mktemp("everyday")
    wanted = [{"name": host, "rented": True, "packages": True} for host in HOSTS]
    with rig(f"rented-{os.getpid()}", folder / "person", *wanted) as hosts:
        hosts.route(*(f"{protocol} dport {port}" for protocol, port in documented_ports()))
        hosts.know(*HOSTS)
        (folder / "cluster.yaml").write_text(CLUSTER)
        hosts.owner(folder / "home").ok("up", f"--file={folder}/cluster.yaml", timeout=3000)

        homes = {app: hosts.owner(folder / f"{app}-home") for app in APPS}
        for app, home in homes.items():
            shutil.copytree(Path(__file__).with_name("notes"), folder / app / "notes")
            (folder / app / "app.yaml").write_text(APPLICATION)
            home.environment |= {"APP": app, "DOMAIN": f"{app}.example.org", "SECRET_KEY": app}
            home.ok("cluster.adopt", "shared", "--host=debian@one")
        team = Team(folder, hosts, homes)
        team.deploy("first", *APPS)
        yield team


def test_both_are_deployed_at_once(team: Team) -> None:
    with team.visited():
        team.deploy("second", *APPS)
    assert team.versions() == ["second", "second"]
    for app in APPS:
        assert (team.counts(f"{app}-web"), team.counts(f"{app}-worker")) == ([0, 1, 1], [1, 2, 2])


def test_production_is_rolled_back_during_the_migration_of_staging(team: Team) -> None:
    former = team.versions()[0]
    team.deploy("bad", "production")
    with team.visited(), ThreadPoolExecutor() as pool:
        with team.waiting_migration("staging"):
            staging = pool.submit(team.deploy, "migrated", "staging")
            eventually(lambda: team.is_migrating("staging"), within=120, what="staging migrates")
            rollback = team.cluster("production").ok("service.rollback", "--app=production")
            print(rollback)
            assert "waiting up to" not in rollback.err
            assert team.is_migrating("staging")
        staging.result()
    assert team.versions() == [former, "migrated"]


def test_production_is_rolled_back_while_staging_waits_for_a_slow_start(team: Team) -> None:
    former = team.versions()[0]
    team.deploy("bad", "production")
    for host in HOSTS:
        team.hosts[host].said("rm -f /run/go")
    plain = "command: /usr/bin/gunicorn --threads 8 manage"
    slow = (
        "command: /bin/sh -c 'until [ -e /run/go ]; do sleep 0.2; done; exec gunicorn --threads 8 manage'\n"
        "    start-timeout: 600"
    )

    def is_starting() -> bool:
        return any(team.hosts[host].said("pgrep -f 'until .* /run/g[o]' || true") for host in HOSTS)

    team.edit("staging", plain, slow)
    with team.visited(), team.homes["staging"].start(*team.arguments("staging", "slow")) as deployment:
        try:
            eventually(is_starting, within=120, what="a copy of staging starts")
            print(team.cluster("production").ok("service.rollback", "--app=production"))
            assert team.site("production").json()["version"] == former
            assert deployment.poll() is None
        finally:
            team.edit("staging", slow, plain)
            for host in HOSTS:
                team.hosts[host].said("touch /run/go")
        _, err = deployment.communicate()
    assert (deployment.returncode, "pausing for" in err) == (0, True), err
    assert team.versions() == [former, "slow"]


def test_a_rollback_takes_over_from_the_deployment_of_its_application(team: Team) -> None:
    former = team.versions()
    with team.visited(), team.waiting_migration("production"):
        with team.homes["production"].start(*team.arguments("production", "stuck")) as deployment:
            eventually(lambda: team.is_migrating("production"), within=120, what="production migrates")
            print(team.cluster("staging").ok("service.rollback", "--app=production"))
            _, err = deployment.communicate()
        assert (deployment.returncode, "has taken over" in err) == (1, True), err
        assert not team.is_migrating("production")
    assert team.versions() == former
    releases = json.loads(team.cluster("staging").ok("service.releases", "production-web", "--json").out)
    assert releases[-1]["status"] == "interrupted"


def test_a_new_number_restarts_no_running_copy(team: Team) -> None:
    team.deploy("scaled", "production")
    before = team.processes("production-web")
    with team.visited():
        team.edit("production", "copies: 2", "copies: 3")
        team.deploy("scaled", "production")
        more = team.processes("production-web")
        team.edit("production", "copies: 3", "copies: 2")
        team.deploy("scaled", "production")
    fewer = team.processes("production-web")
    assert [len(more[host]) for host in HOSTS] == [1, 1, 1]
    assert all(before[host] | fewer[host] <= more[host] for host in HOSTS)
    assert team.counts("production-web") == [0, 1, 1]


def test_the_id_of_a_failed_request_finds_the_lines_of_the_application(team: Team) -> None:
    assert [team.site("staging").request(path)[0] for path in ("/fail", "/", "/")] == [500, 200, 200]
    cluster = team.cluster("staging")
    [request] = cluster.ok("service.logs", "staging-web", "--status=5xx", "--lines=1").out.splitlines()
    search = ("service.logs", "staging-web", f"--grep={request.split()[-1]}")
    written, logged = cluster.ok(*search).out.splitlines()
    assert (written.endswith("divides by zero"), logged) == (True, request)
    assert cluster.ok(*search, "--until=10m").out == ""


def test_psql_reaches_a_database_from_this_computer_and_in_a_service(team: Team) -> None:
    query = "select datname, datcollate, pg_encoding_to_char(encoding) from pg_database where datname = user"
    with team.homes["staging"].start("service.open", "shared", "main/staging") as tunnel:
        try:
            here = call(["psql", tunnel.stdout.readline().strip(), "-Atc", query])
        finally:
            tunnel.terminate()
    there = team.cluster("staging").ok("service.run", "staging-web", f'psql "$DATABASE_URL" -Atc "{query}"')
    assert [here.out, there.out, there.err] == ["staging|C|UTF8\n", "staging|C|UTF8\n", ""]


def usage(team: Team, service: str) -> dict[str, Any]:
    return json.loads(team.cluster("staging").ok("service.status", service, "--json").out)["usage"]


def test_the_status_counts_each_request_once(team: Team) -> None:
    def counts() -> tuple[int, int]:
        minutes = [minute for minute in usage(team, "production-web")["minutes"] if minute["start"] >= start]
        return sum(minute["requests"] for minute in minutes), sum(minute["errors"] for minute in minutes)

    start = (time.time() // 60 + 1) * 60
    eventually(lambda: time.time() > start + 3, within=70, what="a minute without visitors begins")
    for host in HOSTS:
        site = team.site("production", host)
        assert [site.request(path)[0] for path in ("/", "/", "/fail")] == [200, 200, 500]
    eventually(lambda: counts() == (9, 3), within=30, what="the requests are counted")
    hour = usage(team, "production-web")["last_hour"]
    assert 0 < hour["median_ms"] <= hour["p95_ms"]
    assert (hour["cores"] > 0, hour["starts"] >= 2) == (True, True)


def test_lasting_errors_and_a_full_database_raise_alerts(team: Team) -> None:
    site, cluster = team.site("staging"), team.cluster("staging")

    def has_both() -> bool:
        assert site.request("/fail")[0] == 500
        timeline = cluster.ok("cluster.timeline").out
        errors = r"staging-web has answered \d+ of \d+ requests with an error.*last deployment.*: release \d"
        return bool(re.search(errors, timeline)) and "main is running out of connections" in timeline

    with (
        team.homes["staging"].start("service.open", "shared", "main/staging") as tunnel,
        ExitStack() as stack,
    ):
        stack.callback(tunnel.terminate)
        url = tunnel.stdout.readline().strip()
        for _ in range(90):
            stack.enter_context(psycopg.connect(url, autocommit=True))
        eventually(has_both, within=330, what="both alerts are raised")


@pytest.mark.last
def test_a_lost_host_leaves_its_last_lines_behind_beside_a_flood(team: Team) -> None:
    lost = next(host for host in HOSTS[1:] if team.processes("production-web")[host])
    cluster = team.cluster("production")
    # As a program in its unit would write them.
    flood = "systemd-run --unit=sirikata-service-flood --property=LogRateLimitBurst=50000 yes " + "x" * 200
    team.hosts[lost].said(flood)
    answers = [team.site("production", lost).request("/fail") for _ in range(3)]
    time.sleep(2)  # the lines of these two seconds may be lost
    victim = Victim(team.hosts.hosts[lost].cluster, lost, ())
    assert FAULTS["power cut"].make(victim)
    try:
        assert [status for status, *_ in answers] == [500] * 3
        requests = cluster.ok("service.logs", "production-web", "--status=500", "--lines=3")
        assert "Other nodes have its lines" in requests.err
        assert len(set(requests.out.splitlines())) == 3
        for request in requests.out.splitlines():
            found = cluster.ok("service.logs", "production-web", f"--grep={request.split()[-1]}")
            written, logged = found.out.splitlines()
            # The host that has received the request has also served it.
            assert written.split()[0] == logged.split()[0] == f"node{HOSTS.index(lost)}:"
            assert (written.endswith("divides by zero"), logged) == (True, request)
    finally:
        FAULTS["power cut"].lift(victim)
    eventually(lambda: cluster.fab("cluster.status", "--check").exit == 0, within=300, what="it is back")
    assert cluster.ok("service.logs", "production-web", "--status=500", "--lines=3").out == requests.out


@pytest.mark.last
def test_the_copies_of_a_lost_host_start_elsewhere(team: Team) -> None:
    lost = next(host for host in HOSTS[1:] if team.processes("production-web")[host])
    others = tuple(host for host in HOSTS if host != lost)

    def are_whole() -> bool:
        counts = [team.counts(f"{app}-{service}", others) for app in APPS for service in ("web", "worker")]
        return [sum(copies) for copies in counts] == [2, 5, 2, 5]

    with team.visited():
        assert FAULTS["power cut"].make(Victim(team.hosts.hosts[lost].cluster, lost, ()))
        eventually(are_whole, within=180, what="the number of copies returns")

"""`up --file` on a simulated cluster: the plan that is shown is the plan that runs, and it asks first."""

import itertools
import os
import random
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.consent import Consent
from fabfile.core.errors import ClusterError, UsageError
from fabfile.core.files.yaml import dump
from fabfile.core.pacemaker.cib import agent_parameters
from fabfile.core.preview import Step
from fabfile.core.services import change
from fabfile.core.spec.alerts import Alert
from fabfile.core.spec.operators import Operator
from fabfile.core.spec.routes import routes_of
from fabfile.core.team.operators import with_operators
from fabfile.flows import up
from fabfile.flows.clusterfile import apply, review, text
from fabfile.flows.loop import Loop
from fabfile.flows.proxy import routing
from fabfile.flows.releases import phase as releases
from fabfile.flows.services import deploy, secrets
from fabfile.library.previews import preview
from tests.core.clusterfile.files import KEY, OTHER_KEY

from . import stand_ins
from .deployments import Deployments
from .sites import Site, simulated_site

SEEDS = range(int(os.environ.get("CAMPAIGN_ROUNDS", "12")))
CONSENT = {"yes": True, "delete_data": True}
Content = dict[str, Any]


@dataclass
class Project:
    """A cluster, and the folder with its file."""

    site: Site
    folder: Path

    @property
    def cluster(self) -> Deployments:
        return self.site.cluster

    def write(self, content: Content) -> None:
        """Write the file.  A source is a folder that has its own name as its content."""
        for entry in content.get("services", {}).values():
            if source := entry.get("source"):
                (self.folder / source).mkdir(exist_ok=True)
                (self.folder / source / "version").write_text(source)
        (self.folder / "cluster.yaml").write_text(dump({"name": "demo", **content}))

    def up(self, **consent: Any) -> list[Step]:
        file = text.load(str(self.folder / "cluster.yaml"))
        return apply.apply(self.cluster.session, file, Consent(**consent), print, force=True)

    def plan(self) -> list[Step]:
        file = text.load(str(self.folder / "cluster.yaml"))
        return list(preview(lambda: apply.plan(self.cluster.session, file)).steps)

    def state(self) -> object:
        """What the user can see, after a check that every process runs as its service is saved."""
        cluster = self.cluster
        saved = cluster.saved
        assert cluster.present.keys() == {service.id for service in saved.services}
        for service in saved.services:
            assert cluster.running(service.id) == [agent_parameters(service)] * (3 if service.copies else 1)
        current = {
            release.service.id: release.service.release
            for release in saved.releases
            if release.status == "current"
        }
        assert current == {service.id: service.release for service in saved.services if service.release}
        # The versions of secrets depend on a random key.
        services = {replace(service, secrets_version="") for service in saved.services}
        values = {service.id: cluster.secrets_of(service.id) for service in saved.services if service.secrets}
        assert set(self.site.routes) == set(routes_of(saved.services))
        others = (saved.operators, saved.alerts, saved.indexes, saved.software, set(saved.databases))
        return services, values, others


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[Project]:
    prepare = up.prepare
    monkeypatch.setenv("TOKEN", "first")
    stand_ins.install(monkeypatch)
    with simulated_site(tmp_path) as site:

        def without_machines(*args: Any, **options: Any) -> Loop:
            """The simulation has no machines to repair."""
            loop = prepare(*args, **options)
            repairs = (releases.PHASE, routing.PHASE)
            loop.phases = [phase for phase in loop.phases if phase.forecast or phase in repairs]
            return loop

        monkeypatch.setattr(routing, "PHASE", site.phase())
        monkeypatch.setattr(up, "prepare", without_machines)
        cluster = site.cluster
        cluster.session.store.update_state(certified=tuple(node.id for node in cluster.machines))
        yield Project(site, tmp_path)


def random_databases(chance: random.Random) -> Content:
    databases: Content = {}
    for name, port in (("db", 5432), ("stats", 5433)):
        if chance.random() < 0.5:
            options: Content = {"port": port}
            options |= chance.choice([{}, {"settings": {"work_mem": "8MB"}}, {"settings": {"jit": "off"}}])
            options |= chance.choice([{}, {"clients": ["10.0.0.0/8"]}])
            databases[name] = {"postgresql": options}
    return databases


def random_file(chance: random.Random) -> Content:
    databases = random_databases(chance)
    users = chance.sample(["shop", "blog"], chance.randint(0, 2))
    domains = chance.sample(["one.test", "two.test"], 2)
    services: Content = {}
    for name in ("a", "b", "c"):
        if chance.random() < 0.2:
            continue
        entry: Content = {"command": "/bin/true"}
        if name != "c":
            entry["source"] = chance.choice(["one", "two"])
            entry |= chance.choice([{}, {"migrate": "first"}, {"migrate": "second"}])
        entry |= {"copies": "all"} if name == "a" else chance.choice([{}, {}, {"on": 1, "failover": False}])
        entry |= chance.choice([{}, {"env": {"MODE": "fast"}}])
        entry |= chance.choice([{}, {"secret": "TOKEN"}])
        entry |= chance.choice([{}, {"monitor": 7}])
        entry |= {"after": chance.choice(list(services))} if services and chance.random() < 0.3 else {}
        entry |= {"user": chance.choice(users)} if users and chance.random() < 0.5 else {}
        entry |= {"database": chance.choice(list(databases))} if databases and chance.random() < 0.5 else {}
        if name != "c" and chance.random() < 0.6:
            entry |= {"domain": domains.pop(), "port": 8000 + ord(name)}
        services[name] = entry
    operators = chance.choice([{}, {"al": KEY}, {"al": OTHER_KEY}])
    alerts = chance.choice([{}, {"log": {"command": "logger"}}])
    return {
        "size": chance.choice([3, 3, 4, 5]),
        "packages": chance.sample(["hello", "figlet"], chance.randint(0, 2)),
        "users": users,
        "services": databases | services,
        "operators": operators,
        "alerts": alerts,
    }


def disturb(project: Project, chance: random.Random) -> None:
    """Do what happens between two files: an interrupted command, or an edit with another tool."""
    cluster = project.cluster
    victim = chance.choice(["a", "b", "c"])
    kind = chance.choice(["nothing", "killed", "killed", "stopped", "deleted", "edited"])
    if kind == "killed":
        project.write(random_file(chance))
        cluster.killed(lambda: project.up(**CONSENT), after=chance.randrange(25))
    elif kind == "stopped":
        cluster.edit(lambda cib: change.halt(cib, [victim]))
    elif kind == "deleted":
        cluster.edit(lambda cib: change.drop(cib, [victim]))
    elif kind == "edited" and victim in cluster.present:
        edited = replace(cluster.present[victim], user="nobody")
        cluster.edit(lambda cib: change.put(cib, [edited], cluster.machines))


def facets(steps: Sequence[Step]) -> list[tuple[object, ...]]:
    return [(step.subject, step.action, step.details, step.effect) for step in steps]


@pytest.mark.parametrize("seed", SEEDS)
def test_the_planned_steps_are_taken_once_and_an_interruption_changes_no_result(
    project: Project, monkeypatch: pytest.MonkeyPatch, seed: int
) -> None:
    chance = random.Random(seed)
    cluster = project.cluster
    project.write(random_file(chance))
    project.up(**CONSENT)
    disturb(project, chance)
    project.write(random_file(chance))
    monkeypatch.setenv("TOKEN", chance.choice(["first", "second"]))
    cluster.stops.clear()
    cluster.migrations.clear()
    cluster.changes = 0
    restore = cluster.snapshot()

    planned = project.plan()
    assert facets(project.up(**CONSENT)) == facets(planned)
    assert set(cluster.stops) <= {step.subject for step in planned if step.effect}
    assert len(cluster.migrations) <= sum(step.action.startswith("migrate") for step in planned)
    assert project.plan() == []
    end = project.state()
    changes = cluster.changes

    for count in chance.sample(range(changes), min(changes, 3)):
        restore()
        cluster.killed(lambda: project.up(**CONSENT), after=count)
        project.up(**CONSENT)
        assert project.state() == end, f"killed after {count} changes"


WEB = {"command": "/bin/true", "source": "one", "secret": "TOKEN", "copies": "all"}


@pytest.fixture
def applied(project: Project) -> Project:
    project.write({"services": {"web": WEB}, "operators": {"al": KEY}})
    project.up()
    return project


def save(project: Project, **changes: Any) -> None:
    """Change the specification as a command does."""
    project.cluster.session.save_spec(replace(project.cluster.saved, **changes))


def revoke(project: Project) -> None:
    project.cluster.session.save_spec(with_operators(project.cluster.saved, []))


def deploy_another_source(project: Project) -> None:
    (project.folder / "hotfix").mkdir()
    (project.folder / "hotfix/version").write_text("hotfix")
    deploy.deploy(project.cluster.session, "web", str(project.folder / "hotfix"), {})


@pytest.mark.parametrize(
    ("command", "question"),
    [
        (revoke, "al: accept its key again, which was revoked"),
        (
            lambda project: save(project, alerts=(Alert(id="log", command="logger"),)),
            "log: remove this receiver",
        ),
        (
            lambda project: save(project, operators=(Operator("al", KEY), Operator("bo", OTHER_KEY))),
            "bo: remove this operator",
        ),
        (lambda project: save(project, metrics=True), r"demo: undo what a command has changed.*\(metrics\)"),
        (deploy_another_source, r"web: undo .*\(release\)"),
        (
            lambda project: secrets.set_secret(project.cluster.session, "TOKEN", "new"),
            r"TOKEN: undo .*\(value\)",
        ),
    ],
    ids=["revoked key", "receiver", "operator", "option", "deployment", "secret"],
)
def test_an_older_file_undoes_no_command_without_a_confirmation(
    applied: Project, command: Any, question: str
) -> None:
    command(applied)
    before = applied.cluster.saved
    with pytest.raises(UsageError, match=question):
        applied.up()
    assert applied.cluster.saved == before
    assert applied.up(yes=True)
    assert applied.plan() == []


def test_a_file_that_has_changed_itself_needs_no_confirmation(applied: Project) -> None:
    deploy_another_source(applied)
    applied.write({"services": {"web": WEB | {"source": "two"}}, "operators": {"al": KEY}})
    assert [step.subject for step in applied.up() if step.effect == "restart"] == ["web"]


def test_a_file_that_failed_is_taken_back_without_a_confirmation(applied: Project) -> None:
    broken = WEB | {"env": {"MODE": "exits"}}
    applied.write({"services": {"web": broken}, "operators": {"al": KEY}, "profile": "cloud"})
    with pytest.raises(ClusterError, match="has returned"):
        applied.up()
    applied.write({"services": {"web": WEB}, "operators": {"al": KEY}})
    assert [step.action for step in applied.up()] == ["change profile: cloud -> lan"]


def test_the_plan_judges_the_survival_of_the_file_and_not_of_the_saved_cluster(applied: Project) -> None:
    applied.write({"services": {"web": WEB, "bound": {"command": "/bin/true", "on": 1, "failover": False}}})
    file = text.load(str(applied.folder / "cluster.yaml"))
    plans = []
    preview(lambda: plans.append(review.plan(applied.cluster.session, file)))
    assert [gap.text for gap in plans[0].survival.exceptions] == ["bound is bound to node1"]


def test_a_terminal_is_asked_before_a_secret_is_replaced_and_a_job_is_not(
    applied: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("TOKEN", "second")
    asked: list[Step] = []
    with pytest.raises(UsageError, match="TOKEN: replace the value of this secret"):
        applied.up(confirm=lambda steps: asked.extend(steps))
    assert [step.subject for step in asked] == ["TOKEN"]
    assert "second" not in repr(asked) + repr(applied.plan())

    applied.up()
    assert "  TOKEN: replace the value of this secret" in applied.cluster.report.notes
    assert applied.cluster.secrets_of("web") == [{"TOKEN": "second"}] * 3


def test_the_restart_after_a_killed_deployment_is_in_the_plan(applied: Project) -> None:
    applied.write({"services": {"web": WEB | {"source": "two"}}, "operators": {"al": KEY}})
    restore = applied.cluster.snapshot()
    count = 0
    while not applied.cluster.stops:
        restore()
        count += 1
        applied.cluster.killed(applied.up, after=count)
    applied.write({"services": {"web": WEB}, "operators": {"al": KEY}})
    assert [step.action for step in applied.plan() if step.effect] == ["restore its release and settings"]


def test_an_earlier_phase_does_not_prune_the_source_of_a_deployment(applied: Project) -> None:
    applied.cluster.manifest = b""  # so the phase of releases publishes it again, and prunes
    applied.write({"services": {"web": WEB | {"source": "two"}}, "operators": {"al": KEY}})
    applied.up()
    assert [release.status for release in applied.cluster.saved.releases] == ["superseded", "current"]


def test_a_new_secret_reaches_a_service_that_was_saved_with_it_before_a_kill(
    applied: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The value is saved last, since the switch of `web` could take it back."""
    applied.write({"services": {"web": WEB, "new": WEB | {"source": "two"}}})
    monkeypatch.setenv("TOKEN", "second")
    cluster = applied.cluster
    restore = cluster.snapshot()

    for count in itertools.count():
        restore()
        if not cluster.killed(lambda: applied.up(yes=True), after=count):
            break
        applied.up(yes=True)
        assert cluster.secrets_of("new") == [{"TOKEN": "second"}] * 3, f"killed after {count} changes"


def test_a_confirmation_alone_deletes_no_database(project: Project) -> None:
    project.write({"services": {"db": {"postgresql": {}}}})
    project.up()
    project.write({"services": {}})

    with pytest.raises(UsageError, match="this would delete data: db"):
        project.up(yes=True)
    assert project.cluster.saved.database("db")

    project.up(**CONSENT)
    assert not project.cluster.saved.databases

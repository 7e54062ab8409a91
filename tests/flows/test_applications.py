"""Files of applications on a simulated cluster: each changes only what it owns."""

from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest

from fabfile.core.consent import Consent
from fabfile.core.errors import NotFound, UsageError
from fabfile.core.files.yaml import dump
from fabfile.core.preview import Step
from fabfile.core.services import change
from fabfile.core.services.logs import Selection
from fabfile.effects import host
from fabfile.flows import loop
from fabfile.flows.clusterfile import apply, services_file, text, wanted
from fabfile.flows.releases import secrets
from fabfile.flows.services import deploy, phase, views
from fabfile.library.previews import preview
from tests.integration.lab import eventually

from . import test_file
from .test_file import Content, Project

project = test_file.project

WEB = {"command": "/bin/true", "source": "one", "database": "db", "secret": "TOKEN"}
DB: Content = {"postgresql": {}}


def write(project: Project, app: str, content: Content) -> str:
    """The path of the file of an application, or of the cluster."""
    project.write(content | ({} if app == "cluster" else {"app": app}))
    return str((project.folder / "cluster.yaml").rename(project.folder / f"{app}.file.yaml"))


def up(project: Project, app: str, content: Content, **consent: Any) -> list[Step]:
    file = text.load(write(project, app, content))
    return apply.apply(project.cluster.session, file, Consent(**consent), print, force=True)


def plan(project: Project, path: str) -> list[Step]:
    return list(preview(lambda: apply.plan(project.cluster.session, text.load(path))).steps)


def refusal(project: Project, app: str, content: Content, **consent: Any) -> str:
    before = project.cluster.saved
    with pytest.raises(UsageError) as raised:
        up(project, app, content, **consent)
    assert project.cluster.saved == before
    return str(raised.value)


def ids(project: Project) -> set[str]:
    project.state()
    return set(project.cluster.saved.ids)


@pytest.fixture
def shared(project: Project, monkeypatch: pytest.MonkeyPatch) -> Project:
    """The cluster's file and two applications each have a `web`, a `db` and a TOKEN."""
    for number, app in enumerate(("cluster", "blog", "shop")):
        monkeypatch.setenv("TOKEN", f"of-{app}")
        web = WEB | {"domain": f"{app}.test", "port": 8000 + number}
        up(project, app, {"packages": ["curl", f"only-{app}"], "services": {"db": DB, "web": web}})
    monkeypatch.delenv("TOKEN")
    return project


def packages(project: Project) -> set[str]:
    return {need.name for need in project.cluster.saved.software.needs}


def test_applications_with_the_same_names_get_their_own_entries_and_secrets(shared: Project) -> None:
    assert ids(shared) == {"web", "db", "blog-web", "blog-db", "shop-web", "shop-db"}
    assert [server.port for server in shared.cluster.saved.databases] == [5432, 5500, 5501]
    [variables] = shared.cluster.secrets_of("shop-web")
    assert variables["TOKEN"] == "of-shop"
    assert variables["DATABASE_URL"].endswith(":5501/db")
    assert shared.cluster.secrets_of("web")[0]["TOKEN"] == "of-cluster"
    for app in ("cluster", "blog", "shop"):
        assert plan(shared, str(shared.folder / f"{app}.file.yaml")) == []


@pytest.mark.parametrize(
    ("app", "left"),
    [
        ("cluster", {"blog-web", "blog-db", "shop-web", "shop-db"}),
        ("blog", {"web", "db", "shop-web", "shop-db"}),
    ],
)
def test_an_empty_file_removes_only_what_it_had(shared: Project, app: str, left: set[str]) -> None:
    assert "this would delete data" in refusal(shared, app, {}, yes=True)
    up(shared, app, {}, yes=True, delete_data=True)
    assert ids(shared) == left
    assert packages(shared) == {"curl", "only-cluster", "only-blog", "only-shop"} - {f"only-{app}"}


def test_one_file_with_an_automatic_port_is_two_applications_that_keep_their_ports(project: Project) -> None:
    def deploy_as(app: str, **options: Any) -> list[Step]:
        web = {"command": "/bin/true PORT", "domain": f"{app}.test", "port": "auto", "ready": "/health"}
        return up(project, app, {"services": {"web": web | options}})

    def ports() -> dict[str, int]:
        project.state()
        return {service.id: service.port for service in project.cluster.saved.services}

    deploy_as("production")
    deploy_as("staging")
    chosen = ports()
    assert len(set(chosen.values())) == 2
    assert all(30000 <= port < 32768 for port in chosen.values())

    assert deploy_as("staging") == []
    deploy_as("staging", command="/bin/true --port PORT", health="tcp:PORT")
    assert ports() == chosen
    assert "port: auto" in text.export(project.cluster.session, "staging")
    taken = {"services": {"api": {"command": "/bin/true", "ready": f"tcp:{chosen['staging-web']}"}}}
    assert "belongs to staging-web" in refusal(project, "wiki", taken)


def test_a_plan_does_not_repeat_what_a_worker_inherits(project: Project) -> None:
    def details(mode: str) -> dict[str, list[str]]:
        web = {"command": "/bin/true", "source": "one", "env": {"MODE": mode}}
        worker = {"extends": "web", "command": "/bin/true work", "env": {"QUEUE": mode}}
        steps = up(project, "blog", {"services": {"web": web, "worker": worker}})
        return {step.subject: list(step.details) for step in steps if step.details}

    assert details("slow")["blog-worker"] == ["command: /bin/true work", "extends: blog-web", "env: QUEUE"]
    assert details("fast") == {
        "blog-web": ["env MODE: another value"],
        "blog-worker": ["env QUEUE: another value"],
    }


def test_the_history_has_the_commit_the_operator_and_the_time_of_going_live(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    def git(*words: str) -> str:
        identity = ["-c", "user.name=Ada", "-c", "user.email=ada@example.org"]
        return host.run(["git", "-C", str(project.folder / "one"), *identity, *words]).out

    def history() -> list[tuple[str, str]]:
        views = deploy.releases(project.cluster.session, "blog-web")
        assert all(view.live >= view.time for view in views)
        return [(view.commit, view.operator.partition("@")[0]) for view in views]

    content = {"services": {"web": {"command": "/bin/true", "source": "one"}}}
    write(project, "blog", content)
    for words in ("init", "add .", "commit -m first"):
        git(*words.split())
    commit = git("rev-parse", "HEAD")[:10]
    monkeypatch.setenv("SUDO_USER", "ada")
    up(project, "blog", content)
    (project.folder / "one" / "new").write_text("uncommitted")
    up(project, "blog", content)
    assert history() == [(commit, "ada"), (f"{commit}-dirty", "ada")]

    monkeypatch.setenv("SUDO_USER", "bob")
    deploy.rollback(project.cluster.session, "blog-web")
    assert history() == [(commit, "bob"), (f"{commit}-dirty", "ada")]


def test_a_package_stays_until_the_last_file_drops_it(shared: Project) -> None:
    for app in ("blog", "cluster", "shop"):
        assert "curl" in packages(shared)
        up(shared, app, {}, yes=True, delete_data=True)
    assert packages(shared) == set()
    assert shared.cluster.saved.applications == ()


def test_removing_an_application_deletes_its_secrets_and_asks_about_its_data(shared: Project) -> None:
    with pytest.raises(NotFound, match=r"no application 'wiki' in 'demo' \(known: blog, shop\)"):
        apply.remove_application(shared.cluster.session, "wiki", delete_data=True)
    with pytest.raises(UsageError, match="blog-db: stop it, and delete its data"):
        apply.remove_application(shared.cluster.session, "blog", delete_data=False)
    apply.remove_application(shared.cluster.session, "blog", delete_data=True)
    assert ids(shared) == {"web", "db", "shop-web", "shop-db"}
    assert secrets.names(shared.cluster.session) == ["TOKEN", "shop.TOKEN"]


@pytest.mark.parametrize(
    ("app", "service", "sentence"),
    [
        ("wiki", {"domain": "shop.test", "port": 9000}, "wiki-api: domain: shop-web has shop.test already"),
        ("wiki", {"domain": "shop.test/api", "port": 9000}, "belongs to shop-web of the application shop"),
        (
            "wiki",
            {"domain": "wiki.test", "port": 8001},
            "port 8001 belongs to blog-web of the application blog",
        ),
        ("wiki", {"ready": "tcp:8001"}, "ready: port 8001 belongs to blog-web of the application blog"),
        ("wiki", {"health": "http://localhost:8000/up"}, "health: port 8000 belongs to web of the cluster's"),
        ("wiki", {"expose": 8002, "ready": "tcp:8002"}, "expose: port 8002 belongs to shop-web"),
        ("wiki", {"publish": "9000:8002"}, "publish: port 8002 belongs to shop-web"),
        ("wiki", {"domain": "wiki.test", "port": 5500}, "port 5500 belongs to blog-db of the application"),
        ("wiki", {"domain": "w.test", "port": "auto", "env": {"PORT": 1}}, "port auto sets PORT"),
        ("wiki", {"publish": "8002:9000"}, "port 8002 of the nodes belongs to shop-web"),
        ("wiki", {"database": "db"}, "its file needs 'allow: {db/db: [wiki]}'"),
        ("wiki", {"after": "shop-web"}, "its file needs 'allow: {web: [wiki]}'"),
        ("wiki", {"after": "nobody"}, "names 'nobody', which is not a service"),
        ("wiki", {"redis": "queue"}, "names 'queue', which is not a Redis"),
        ("wiki", {"extends": "web"}, "extends names web, which belongs to the cluster's file"),
        ("cluster", {"domain": "blog.test", "port": 9000}, "api: domain: blog-web has blog.test already"),
    ],
)
def test_what_another_file_has_is_refused_with_its_owner(
    shared: Project, app: str, service: Content, sentence: str
) -> None:
    content = {"services": {"api": {"command": "/bin/true", **service}}}
    [line] = refusal(shared, app, content, yes=True, delete_data=True).splitlines()
    assert sentence in line
    assert f"{app}.file.yaml:" in line
    assert ":1:" not in line


def test_an_id_that_another_file_has_is_refused(shared: Project) -> None:
    content = {"services": {"blog-web": {"command": "/bin/true"}}}
    assert "blog-web: belongs to the application blog. Remove it" in refusal(shared, "cluster", content)
    assert "belongs to the application blog. Choose" in refusal(shared, "wiki", content | {"prefix": False})


def test_an_application_uses_the_database_that_the_clusters_file_allows_it(project: Project) -> None:
    server = {"services": {"db": {"postgresql": {"databases": ["main", "blog"]}}}}
    up(project, "cluster", server | {"allow": {"db/blog": ["blog"]}})
    assert "names db/main" in refusal(project, "blog", {"services": {"web": WEB}})
    up(project, "blog", {"services": {"web": WEB | {"database": "db/blog"}}})
    assert project.cluster.secrets_of("blog-web")[0]["DATABASE_URL"].endswith(":5432/blog")

    assert "blog-web: database names db/blog" in refusal(project, "cluster", server)
    assert "blog-web: database names 'db', which is not a database" in refusal(project, "cluster", {})


def test_an_application_without_a_prefix_takes_its_entries_over_without_a_restart(project: Project) -> None:
    content = {"packages": ["curl"], "services": {"db": DB, "web": WEB}}
    up(project, "cluster", content)
    before = project.state()

    moved = content | {"prefix": False}
    assert "db: move it from the cluster's file to the application blog" in refusal(project, "blog", moved)
    steps = up(project, "blog", moved, yes=True)
    assert [step for step in steps if step.effect] == []
    assert "web: belongs to the application blog" in refusal(project, "cluster", content)
    assert up(project, "cluster", {}) == []
    assert project.state() == before


def test_an_application_leaves_the_stopped_and_broken_services_of_others_alone(shared: Project) -> None:
    shared.cluster.edit(lambda cib: change.halt(cib, ["web"]))
    shared.cluster.edit(lambda cib: change.drop(cib, ["shop-web"]))
    assert plan(shared, str(shared.folder / "blog.file.yaml")) == []


def test_the_clusters_file_repairs_the_services_of_applications_as_they_are_saved(shared: Project) -> None:
    shared.cluster.edit(lambda cib: change.halt(cib, ["blog-web"]))
    shared.cluster.edit(lambda cib: change.drop(cib, ["shop-web"]))
    stated = wanted.read_wanted(shared.cluster.session, text.load(str(shared.folder / "cluster.file.yaml")))
    steps = loop.take(shared.cluster.session, phase.repairs(stated.repaired))
    assert [(step.subject, step.action) for step in steps] == [("shop-web", "add")]


def test_another_file_does_not_hide_what_a_command_has_changed(shared: Project) -> None:
    deploy.deploy(shared.cluster.session, "shop-web", str(shared.folder / "one"), {"env": {"MODE": "hot"}})
    up(shared, "wiki", {"services": {"api": {"command": "/bin/true"}}})
    assert (
        apply.apply(
            shared.cluster.session,
            text.load(str(shared.folder / "cluster.file.yaml")),
            Consent(),
            print,
            force=True,
        )
        == []
    )
    first, *_ = plan(shared, str(shared.folder / "shop.file.yaml"))
    assert (first.subject, first.details, first.consent) == ("shop-web", ("env",), "yes")


def test_a_services_file_leaves_applications_alone(shared: Project, tmp_path: Path) -> None:
    assert "blog" not in services_file.export(shared.cluster.session)
    (tmp_path / "services.yaml").write_text(dump({"other": "/bin/true"}))
    services_file.apply_file(shared.cluster.session, str(tmp_path / "services.yaml"))
    assert {service.id for service in shared.cluster.saved.services} == {"other", "blog-web", "shop-web"}


@pytest.mark.parametrize("app", ["", "blog"])
def test_an_export_changes_nothing(shared: Project, app: str, tmp_path: Path) -> None:
    exported = text.export(shared.cluster.session, app)
    assert "only-shop" not in exported
    assert "blog-web" not in exported
    (tmp_path / "exported.yaml").write_text(exported)
    assert plan(shared, str(tmp_path / "exported.yaml")) == []


def test_a_rollback_undoes_the_last_deployment_of_an_application(project: Project) -> None:
    def deploy_sources(**sources: str) -> dict[str, str]:
        second = project.cluster.saved.releases[-1].time if project.cluster.saved.releases else ""
        eventually(
            lambda: f"{datetime.now(UTC):%Y-%m-%d %H:%M:%S}" > second, within=2, what="a second passes"
        )
        services = {name: {"command": "/bin/true", "source": source} for name, source in sources.items()}
        up(project, "blog", {"services": services})
        return releases()

    def releases() -> dict[str, str]:
        project.state()
        return {service.id: service.release for service in project.cluster.saved.services}

    first = deploy_sources(a="one", b="one", c="one")
    second = deploy_sources(a="one", b="one", c="two")
    deploy_sources(a="two", b="two", c="two")
    for expected in (second, first):
        deploy.rollback_application(project.cluster.session, "blog")
        assert releases() == expected
    with pytest.raises(UsageError, match="no service of its last deployment has an earlier release"):
        deploy.rollback_application(project.cluster.session, "blog")


def test_the_logs_of_an_application_are_those_of_its_entries(shared: Project) -> None:
    sources = views.log_sources(shared.cluster.session, "", Selection(lines=1), access=False, app="shop")
    assert [source.id for source in sources] == ["shop-web", "shop-db"]


def test_several_files_are_applied_together_and_each_has_its_own_problems(project: Project) -> None:
    content = {"services": {"db": DB, "web": WEB | {"domain": "one.test", "port": 8000}}}
    paths = [write(project, "blog", content), write(project, "cluster", {"size": 4})]
    with pytest.raises(UsageError, match=r"shop.file.yaml:\d\d?: shop-web: domain: blog-web has one.test"):
        plan(project, ",".join([*paths, write(project, "shop", content)]))

    apply.apply(project.cluster.session, text.load(",".join(paths)), Consent(), print, force=True)
    assert ids(project) == {"blog-web", "blog-db"}
    assert project.cluster.saved.size == 4


@pytest.mark.parametrize("after", range(0, 24, 3))
def test_an_interrupted_application_harms_no_other_and_is_resumed(shared: Project, after: int) -> None:
    content = {"packages": ["new"], "services": {"db": DB, "api": WEB | {"source": "two"}}}
    shared.cluster.killed(lambda: up(shared, "blog", content, yes=True), after=after)
    for app in ("cluster", "shop"):
        subjects = {step.subject for step in plan(shared, str(shared.folder / f"{app}.file.yaml"))}
        assert subjects.isdisjoint(["web", "db", "shop-web", "shop-db", "blog-web", "blog-db", "all nodes"])

    up(shared, "blog", content, yes=True)
    assert ids(shared) == {"web", "db", "blog-api", "blog-db", "shop-web", "shop-db"}
    assert shared.cluster.saved.application("blog").ids == ("blog-api", "blog-db")
    assert packages(shared) == {"curl", "new", "only-cluster", "only-shop"}

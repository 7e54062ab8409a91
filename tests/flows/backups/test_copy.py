"""A cluster that is restored under another name repeats no work of the original until the user starts it."""

import json
from dataclasses import replace

import pytest

from fabfile.core.alerts import settings
from fabfile.core.consent import Consent
from fabfile.core.services import change
from fabfile.core.spec.backup import Backup, Restore, RestoreRequest
from fabfile.flows import loop, receivers
from fabfile.flows.alerts import phase as alerts
from fabfile.flows.backups import edits, secrets, survey
from fabfile.flows.clusterfile import apply, text
from fabfile.flows.replicas import snapshots
from fabfile.flows.services import phase, stop
from fabfile.flows.session import Session
from tests.builders import service
from tests.flows import test_file
from tests.flows.simulated import Cluster
from tests.flows.test_file import Project

project = test_file.project

URL = "http://localhost:8000/ping"
JOB = {"command": "/bin/true", "schedule": "* * * * *"}
SERVICES = {
    "web": {"command": "/bin/true", "source": "one"},
    "worker": {"command": "/bin/true", "extends": "web"},
    "invoices": JOB,
    "mails": {"command": "/bin/true", "after": "invoices"},
}
FILE = {"backup": {"to": "/srv/backups"}, "heartbeat": "PING", "services": SERVICES}


def restore(
    project: Project, monkeypatch: pytest.MonkeyPatch, writer: str, document: dict[str, object] | None = None
) -> None:
    """Restore the file from backups that the cluster with that id has made.  The nodes have no restic.

    `document` is the backup of its secrets.
    """
    answers = {"snapshots": [{"id": "last", "tags": ["secrets"], "time": 0}], "get": document}

    def save(session: Session, backup: Backup) -> None:
        session.save_spec(replace(session.spec, backup=backup))

    monkeypatch.setenv("PING", URL)
    monkeypatch.setattr(survey, "writers", lambda *_: {secrets.entry("/srv/backups"): writer})
    monkeypatch.setattr(snapshots, "call", lambda _, action, *repository, **options: answers.get(action))
    monkeypatch.setattr(edits, "_check", lambda *_, **options: None)
    monkeypatch.setattr(edits, "_save", save)
    project.write(FILE)
    file = text.load(str(project.folder / "cluster.yaml"))
    apply.apply(project.cluster.session, file, Consent(), print, force=True, restore=RestoreRequest())


def running(project: Project) -> set[str]:
    return {service_id for service_id in SERVICES if project.cluster.running(service_id)}


def heartbeat(project: Project) -> object:
    """The URL that the nodes get."""
    return json.loads(settings.render(project.cluster.saved, {"PING": URL}, ""))["heartbeat"]


def test_a_successor_runs_everything(project: Project, monkeypatch: pytest.MonkeyPatch) -> None:
    restore(project, monkeypatch, "demo-0a0a")
    assert (running(project), heartbeat(project)) == (set(SERVICES), URL)


@pytest.mark.parametrize(
    ("document", "as_root"),
    [
        ({"secrets": {}, "root_services": []}, set()),
        ({"secrets": {}, "root_services": ["web", "worker"]}, {"web", "worker"}),
        pytest.param({"secrets": {}}, set(SERVICES), id="version 1.3"),
    ],
)
def test_the_services_that_ran_as_root_do_so_again(
    project: Project, monkeypatch: pytest.MonkeyPatch, document: dict[str, object], as_root: set[str]
) -> None:
    restore(project, monkeypatch, "demo-0a0a", document)
    assert {name for name in SERVICES if "user" not in project.cluster.running(name)[0]} == as_root
    assert project.plan() == []
    assert set(secrets._content(project.cluster.session).root_services) == as_root


def test_the_jobs_and_workers_of_a_copy_stay_stopped_until_the_user_starts_them(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    restore(project, monkeypatch, "production-0a0a")
    assert running(project) == {"web"}
    assert project.plan() == []

    project.write(FILE | {"services": SERVICES | {"invoices": JOB | {"schedule": "0 * * * *"}}})
    project.up()
    project.cluster.edit(lambda cib: change.drop(cib, list(SERVICES)))  # as on new machines
    loop.take(project.cluster.session, phase.PHASE)
    assert running(project) == {"web"}


def test_the_heartbeat_of_a_copy_stays_stopped_until_the_user_starts_it(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    restore(project, monkeypatch, "production-0a0a")
    project.up()
    assert heartbeat(project) == ""

    monkeypatch.setattr(alerts, "has_nodes", lambda session: False)
    monkeypatch.setattr(alerts, "host_address", lambda session: "")
    assert receivers.set_heartbeat(project.cluster.session, "PING")
    project.up()
    assert heartbeat(project) == URL


def test_a_job_that_the_user_has_started_is_held_no_longer() -> None:
    cluster = Cluster().with_services(service("invoices", schedule="* * * * *"))
    cluster.spec = replace(cluster.spec, restore=Restore(held_jobs=("invoices", "mails")))
    cluster.stopped.add("invoices")
    del cluster.places["invoices"]

    assert stop.start(cluster.session, "invoices").running
    assert cluster.spec.held_services == ("mails",)

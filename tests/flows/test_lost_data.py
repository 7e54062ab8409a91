"""Lost data are replaced with nothing only if the user says `delete_data`."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.clusterfile.wanted import Wanted
from fabfile.core.consent import Consent
from fabfile.core.errors import ClusterError, UsageError
from fabfile.core.services.plan import Goal
from fabfile.core.spec.backup import RestoreRequest
from fabfile.core.spec.database import Database
from fabfile.flows.backups import restore, survey
from fabfile.flows.postgresql import commands, copies, edits, phase
from fabfile.flows.storage import KINDS, entries
from tests.builders import service
from tests.core.clusterfile.files import parsed

from . import test_file
from .test_file import Project

project = test_file.project

REAL_GATHER = edits.gather
WEB = {"command": "/bin/true", "source": "one", "database": "db", "migrate": "schema"}


@pytest.fixture
def lost(project: Project, monkeypatch: pytest.MonkeyPatch) -> Project:
    """The database of its file has run, and now no machine has its data."""
    project.write({"services": {"db": {"postgresql": {}}, "web": WEB}})
    project.up()
    project.cluster.migrations.clear()

    def gather(session: Any) -> phase.Facts:
        is_created = bool(project.cluster.migrations)
        return phase.Facts(lost=[] if is_created else ["db"])

    monkeypatch.setattr(edits, "gather", REAL_GATHER)
    monkeypatch.setattr(phase, "gather", gather)
    monkeypatch.setattr(copies, "exists", lambda session, database: False)
    return project


def test_yes_does_not_replace_a_lost_database(lost: Project) -> None:
    before = lost.cluster.saved
    with pytest.raises(UsageError, match=r"db: create it again, empty.*add delete_data"):
        lost.up(yes=True)
    assert lost.cluster.saved == before

    lost.up(delete_data=True)
    assert lost.cluster.migrations == [("web", "schema")]


def test_a_repeated_command_does_not_replace_it_either(lost: Project) -> None:
    with pytest.raises(UsageError, match="no machine has its data"):
        commands.add(lost.cluster.session, Database(id="db", address="auto"))
    commands.add(lost.cluster.session, Database(id="db", address="auto"), delete_data=True)


def test_data_that_the_user_has_deleted_need_no_second_consent(lost: Project) -> None:
    for kind in KINDS:
        kind.give_up(lost.cluster.session)
    lost.up()
    assert lost.cluster.migrations == [("web", "schema")]


FILES = {"command": "/bin/true", "on": 0, "failover": False, "data": "/srv/files"}


def test_a_restore_refuses_a_data_folder_that_has_no_backup(
    project: Project, monkeypatch: pytest.MonkeyPatch
) -> None:
    final = parsed(
        {
            "name": "demo",
            "backup": {"to": "/srv/backups"},
            "volumes": {"media": {}},
            "services": {"files": FILES},
        }
    ).spec
    writers = {entry: "demo-0a0a" for entry in entries(final) if entry.subject != "files"}
    monkeypatch.setattr(survey, "writers", lambda *_: writers)
    wanted = Wanted(final=final, restore=RestoreRequest(), services=Goal(services=()))
    with pytest.raises(ClusterError, match="files: /srv/backups has no backup of it"):
        restore.begin(project.cluster.session, wanted)


def test_a_restore_asks_before_it_creates_an_entry_without_backups() -> None:
    final = parsed(
        {"name": "demo", "volumes": {"media": {"backup": "/srv/backups"}}, "services": {"files": FILES}}
    ).spec
    steps = restore.steps(final, RestoreRequest())
    with pytest.raises(UsageError, match="files: create it empty"):
        Consent(yes=True).require(steps)
    Consent().require(restore.steps(final, RestoreRequest(drill=True)))


def test_yes_does_not_delete_the_machine_of_a_data_folder(project: Project) -> None:
    project.write({"size": 4})
    project.up()
    saved = project.cluster.saved
    files = service("files", on=3, failover=False, data="/srv/files")
    project.cluster.session.save_spec(replace(saved, services=(files,)))

    project.write({"size": 3})
    with pytest.raises(UsageError, match=r"node3: .*deletes the data folder /srv/files.*add delete_data"):
        project.up(yes=True)
    project.up(yes=True, delete_data=True)
    assert project.cluster.saved.size == 3


def test_nor_does_it_after_an_earlier_removal_of_the_service(project: Project) -> None:
    project.write({"size": 4})
    project.up()
    files = service("files", on=3, failover=False, data="/srv/files")
    project.cluster.session.save_spec(replace(project.cluster.saved, services=(files,)))
    project.up(yes=True)
    assert project.cluster.saved.services == ()

    project.write({"size": 3})
    with pytest.raises(UsageError, match=r"node3: .*deletes the data folder /srv/files.*add delete_data"):
        project.up(yes=True)

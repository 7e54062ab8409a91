"""Whether a home may give new machines to a cluster that has none, and whose service has data."""

import io
import shutil
import tarfile
from dataclasses import dataclass, field, replace
from pathlib import Path

import pytest

from fabfile.core.errors import ClusterError, UsageError
from fabfile.core.services.data import Folder, Removal
from fabfile.core.spec.backup import Backup
from fabfile.effects import changes
from fabfile.effects.store import data as stored
from fabfile.effects.store.store import Store
from fabfile.flows import cluster
from fabfile.flows.data import backups
from fabfile.flows.data import removals as data_removals
from fabfile.flows.data import restore as data_restore
from fabfile.flows.facts import places
from fabfile.flows.machines import terminate
from fabfile.flows.phase import steps_of
from fabfile.flows.session import Session
from fabfile.library import previews
from tests.builders import node, service, spec
from tests.flows.fakes import SwitchedProvider, opened
from tests.paths import ROOT

FOLDER = Folder(1, "/srv/files")
SPEC = spec(services=(service("files", on=1, failover=False, data=FOLDER.path),))
ELSEWHERE = Removal(
    id="20260131T180000.000000Z", service="files", folder=FOLDER, archive="bob@desk:/a.tar.gz"
)


@dataclass
class NotingProvider(SwitchedProvider):
    texts: dict[str, str] = field(default_factory=dict)

    def notes(self) -> dict[str, str]:
        return {cluster_id: text for cluster_id, text in self.texts.items() if text}

    def leave_note(self, cluster_id: str, text: str) -> None:
        self.texts[cluster_id] = text


@pytest.fixture
def session() -> Session:
    """A home that has last seen the machines run."""
    stale = opened(SPEC, kind=NotingProvider)
    stale.store.update_state(keyed={"id1": "198.18.0.11"})
    return stale


def write_archive(path: Path) -> None:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as entries:
        entries.add(Path(__file__).parent, recursive=False)
    path.parent.mkdir(exist_ok=True)
    path.write_bytes(content.getvalue())


def refusal(session: Session) -> str:
    """Why nodes get no machines; empty if they do."""
    return "\n".join(data_restore.missing(session, session.spec.services))


def save_here(session: Session) -> Path:
    removal = stored.saved_here(session.store, replace(ELSEWHERE, id="20260101T090000.000000Z"))
    write_archive(path := stored.archive_path(session.store, removal))
    data_removals.save(session, {FOLDER: removal})
    return path


def test_data_that_nobody_saved_are_missed_until_they_are_given_up(session: Session) -> None:
    assert "fab cluster.nodes.terminate demo --index=1 --delete-data" in refusal(session)
    terminate.terminate(session)
    terminate.terminate_node(session, 1)
    assert "no archive of them is known" in refusal(session)
    terminate.terminate_node(session, 1, delete_data=True)
    assert refusal(session) == ""


def test_the_note_of_a_later_removal_outdates_the_archive_of_this_home(session: Session) -> None:
    save_here(session)
    assert refusal(session) == ""
    data_removals.leave_note(session, SPEC.id, [ELSEWHERE])
    assert "saved in bob@desk:/a.tar.gz" in refusal(session)
    write_archive(stored.archive_path(session.store, ELSEWHERE))
    assert refusal(session) == ""


def test_a_damaged_archive_can_be_given_up_and_stays(session: Session) -> None:
    path = save_here(session)
    path.write_bytes(path.read_bytes()[:-1])
    assert f"{path} is damaged" in refusal(session)
    terminate.terminate(session, delete_data=True)
    assert (refusal(session), path.exists(), data_removals.notes(session)) == ("", True, {})


def test_deleting_data_spares_an_archive_that_waits_in_this_home(session: Session) -> None:
    save_here(session)
    terminate.terminate(session, delete_data=True)
    assert [step.action for step in steps_of(data_restore.PHASE.operations(session))] == ["restore its data"]


@pytest.mark.parametrize(
    ("has_archive", "action"), [(True, "restore its"), (False, "go on without its earlier")]
)
def test_a_cluster_that_an_earlier_version_took_down_comes_up(has_archive: bool, action: str) -> None:
    session = opened(SPEC)
    if has_archive:
        write_archive(session.store.secret_path("data-files.tar.gz"))
    assert refusal(session) == ""
    assert [step.action for step in steps_of(data_restore.PHASE.operations(session))] == [f"{action} data"]


def test_an_archive_of_an_earlier_version_is_no_substitute_for_a_later_one(session: Session) -> None:
    write_archive(session.store.secret_path("data-files.tar.gz"))
    data_removals.leave_note(session, SPEC.id, [ELSEWHERE])
    assert "saved in bob@desk" in refusal(session)


def test_a_renamed_service_needs_the_archive_of_its_folder(session: Session) -> None:
    data_removals.leave_note(session, SPEC.id, [ELSEWHERE])
    [problem] = data_restore.change_problems(session, [replace(SPEC.services[0], id="uploads")])
    assert "saved in bob@desk" in problem


def test_a_machine_that_is_off_is_not_ended_for_an_archive_that_may_be_older(session: Session) -> None:
    save_here(session)
    switched_off = opened(SPEC, [node(1, state="stopped")])
    with pytest.raises(UsageError, match="node1 does not run"):
        terminate.terminate(switched_off)


def test_a_dry_run_of_down_and_up_misses_no_data(session: Session) -> None:
    def down_and_up() -> None:
        changes.leave(SPEC.name, ())
        data_restore.require_present(session)

    assert previews.preview(down_and_up).empty


def test_a_new_cluster_does_not_take_the_place_of_one_with_saved_data(session: Session) -> None:
    data_removals.leave_note(session, "demo-0b0b", [ELSEWHERE])
    with pytest.raises(UsageError, match=r"demo-0b0b is down.*bob@desk.*--delete-data"):
        data_restore.supersede_namesakes(session, delete_data=False)
    data_restore.supersede_namesakes(session, delete_data=True)
    assert data_removals.notes(session) == {}


def test_a_cluster_is_destroyed_only_without_archives_and_takes_its_note_along(session: Session) -> None:
    path = save_here(session)
    with pytest.raises(ClusterError, match=path.name):
        cluster.destroy(session)
    path.unlink()
    cluster.destroy(session)
    assert data_removals.notes(session) == {}


def test_destroying_a_stale_home_leaves_the_note_of_another_one(session: Session) -> None:
    data_removals.leave_note(session, SPEC.id, [ELSEWHERE])
    terminate.terminate(session)
    cluster.destroy(session)
    assert data_removals.notes(session) == {SPEC.id: (ELSEWHERE,)}


def test_the_archive_in_a_recorded_home_is_restored(tmp_path: Path) -> None:
    shutil.copytree(ROOT / "tests/releases/homes/92cf168/clusters/compat-d", tmp_path / "clusters/compat-d")
    recorded = opened(Store("compat-d").spec())
    content = recorded.store.secret("data-files.tar.gz")
    assert refusal(recorded) == ""
    [removal] = data_restore.gather(recorded).removals.values()
    assert stored.archive_path(recorded.store, removal).read_bytes() == content


def give_backups(session: Session) -> None:
    session.save_spec(replace(session.spec, backup=Backup(to="/srv/backups")))
    places.note_made(session, "data.files", f"/srv/backups {FOLDER}")


def test_lost_data_with_backups_are_not_missed(session: Session) -> None:
    give_backups(session)
    assert refusal(session) == ""


def test_a_backup_does_not_take_the_place_of_a_colleagues_newer_archive(session: Session) -> None:
    give_backups(session)
    data_removals.save(session, {FOLDER: ELSEWHERE})
    assert "If they are lost, return to their last backup" in refusal(session)


def test_the_backups_of_a_removed_service_are_not_those_of_a_later_namesake(session: Session) -> None:
    give_backups(session)
    with_service = session.spec
    session.save_spec(replace(with_service, services=()))
    backups.forget_others(session)
    session.save_spec(with_service)
    assert backups.restorable(session) == set()

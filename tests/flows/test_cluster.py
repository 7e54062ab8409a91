"""A cluster is created once, and destroyed only when no machine of it is left."""

import re
from pathlib import Path

import pytest

from fabfile.core.backups.places import Access
from fabfile.core.errors import ClusterError, UsageError
from fabfile.core.spec.backup import Backup, Restore
from fabfile.effects.store.store import Store
from fabfile.flows import cluster
from fabfile.flows.facts import places
from tests.builders import nodes, spec

from .fakes import Told, opened


def test_a_new_cluster_gets_an_id_of_its_own() -> None:
    store, created = Store("demo"), set()
    for _ in range(12):
        created.add(cluster.create(spec(uid="0000"), store, Told()).uid)
        assert store.spec().uid in created
        store.remove()
    # An id has 16 bits, so two of them may be equal by chance.
    assert len(created) >= 10


def test_a_cluster_that_was_created_before_stays_as_it_is() -> None:
    before = opened(spec(uid="1ab0", types=("redis",))).spec
    report = Told()
    cluster.check_new(spec())
    assert cluster.create(spec(), Store("demo"), report) == before
    assert report.notes == ["demo (demo-1ab0) exists already: nothing to do"]


def test_a_name_that_another_cluster_has_is_refused_with_what_differs_and_the_harmless_ways_first() -> None:
    opened(spec())
    said = r"size 3, not 2\. To use it as it is: fab up demo; .*fab cluster\.show demo.*fab down demo"
    with pytest.raises(UsageError) as caught:
        cluster.check_new(spec(size=2))
    assert re.search(said, str(caught.value))
    with pytest.raises(UsageError):  # made by another process after the check
        cluster.create(spec(size=2), Store("demo"), Told())


def test_keys_whose_specification_is_lost_are_not_overwritten(tmp_path: Path) -> None:
    Store("demo").save_secret("token", b"x")
    with pytest.raises(UsageError, match="contains the keys of a cluster whose specification is missing"):
        cluster.check_new(spec())


def test_a_cluster_with_machines_is_not_destroyed() -> None:
    session = opened(spec(), nodes(2))
    with pytest.raises(ClusterError, match=r"node0 \(running\), node1 \(running\)"):
        cluster.destroy(session)
    assert Store("demo").exists


def test_a_cluster_without_machines_is_forgotten_with_all_its_files() -> None:
    session = opened(spec())
    cluster.destroy(session)
    assert session.provider.done == ["release"]  # type: ignore[attr-defined]
    assert not session.store.folder.exists()


def test_the_key_of_the_backups_outlives_the_cluster() -> None:
    session = opened(
        spec(backup=Backup(to="/srv/backups", key="BACKUP_KEY"), restore=Restore(read_only=("/srv/other",)))
    )
    places.save_access(session, "/srv/backups", Access(passphrase="the only copy of the key"))
    places.save_access(session, "/srv/other", Access(passphrase="the key of another cluster"))
    session.report = report = Told()
    cluster.destroy(session)

    [note] = report.notes
    file = Path(note.rpartition(" ")[2])
    assert (file.read_text(), file.stat().st_mode & 0o777) == ("the only copy of the key\n", 0o600)

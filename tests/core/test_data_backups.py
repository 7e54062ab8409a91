"""What the status says about the backups of a data folder."""

import pytest

from fabfile.core.backups import folders
from fabfile.node.shared.backups import Record, Repository
from tests.builders import service

NOW = 1_800_000_000
FOLDER = "/srv/db on node1"
[DATA] = folders.of([service("db", on=1, failover=False, data="/srv/db/")])


@pytest.mark.parametrize(
    ("record", "sentence"),
    [
        (Record(folder="/srv/db on node0", time=NOW), "are not backed up. To repair it: fab up demo"),
        (Record(folder=FOLDER, time=NOW, error="no room"), "has failed: no room"),
        (Record(folder=FOLDER, time=NOW - 3 * 86400), "is 3 days old"),
    ],
)
def test_a_missing_failed_or_overdue_backup_is_a_problem(record: Record, sentence: str) -> None:
    assert sentence in folders.problem("demo", DATA, folders.record_of(DATA, {"data.db": record}), NOW)


def test_the_backup_of_last_night_is_no_problem() -> None:
    assert folders.problem("demo", DATA, Record(folder=FOLDER, time=NOW - 86400), NOW) == ""


@pytest.mark.parametrize(("stated", "limit"), [((0, 0), 20), ((0, 60), 60), ((5, 60), 5)])
def test_a_backup_pauses_every_service_of_its_folder(stated: tuple[int, int], limit: int) -> None:
    bound = {"on": 1, "failover": False, "data": "/srv/db"}
    [data] = folders.of(
        [service("a", backup_pause=stated[0], **bound), service("b", backup_pause=stated[1], **bound)]
    )
    settings = folders.settings(data, Repository(place="/srv/backups", cluster="demo-1", variables={}))
    assert (settings["paused"], settings["limit"]) == (["a", "b"], limit)

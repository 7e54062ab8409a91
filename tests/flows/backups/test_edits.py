"""Which changes of the key `backup` need consent."""

from dataclasses import replace

import pytest

from fabfile.core.clusterfile.wanted import Wanted
from fabfile.core.spec.backup import Backup
from fabfile.flows.backups import edits
from fabfile.flows.phase import steps_of
from tests.builders import spec


@pytest.mark.parametrize(
    ("before", "after", "deletes"),
    [("", "7d", True), ("", "90d", False), ("7d", "8d", False), ("90d", "30d", True), ("7d", "", True)],
)
def test_a_shorter_retention_counts_as_a_deletion(before: str, after: str, deletes: bool) -> None:
    saved = spec(backup=Backup(to="/srv/backups", keep=before))
    final = replace(saved, backup=replace(saved.backup, keep=after))
    [step] = steps_of(edits.plan(saved, {}, Wanted(final=final)))
    assert (step.effect == "delete") == deletes

"""Which clusters a drill may use, and what the plan of a restore says."""

from dataclasses import replace

import pytest

from fabfile.core.clusterfile import drill
from fabfile.core.spec.backup import Restore, RestoreRequest
from fabfile.flows.backups import restore
from tests.core.clusterfile.files import parsed
from tests.core.clusterfile.test_drill import FILE

DRILL = drill.of(parsed(FILE)).spec


@pytest.mark.parametrize(
    ("origin", "sentence"),
    [
        (None, "exists and is no drill"),
        (Restore(), "exists and is no drill"),
        (Restore(drill=True, time="2026-12-24 18:30:00+00:00"), "fab down shop-drill --delete-data"),
    ],
)
def test_a_drill_leaves_another_cluster_of_its_name_alone(origin: Restore | None, sentence: str) -> None:
    [problem] = restore.problems(replace(DRILL, restore=origin), DRILL, RestoreRequest(drill=True))
    assert sentence in problem.text


def test_the_plan_of_a_restore_warns_of_what_a_copy_would_do() -> None:
    warning, held = restore.steps(parsed(FILE).spec, RestoreRequest())[0].details
    assert "with the real data and secrets" in warning
    assert "jobs, workers and the heartbeat stay stopped" in held
    assert "--drill" in warning

"""Which runs a change gets."""

import pytest

from tests import parts
from tests.paths import ROOT

from . import content, selection

ALWAYS = ["services", "faults", "postgresql-13", "upgrade-13"]


def selected(*files: str) -> list[str]:
    return [str(run) for run in selection.select(files)[0]]


@pytest.mark.parametrize(
    ("file", "runs"),
    [
        ("README.md", []),
        ("tests/core/proxy/test_routes.py", []),
        ("tests/integration/ec2/test_ec2_cli.py", []),
        ("tests/integration/test_jobs.py", ["jobs"]),
        ("tests/integration/test_backups.py", ["backups-13", "backups-12"]),
        ("fabfile/flows/proxy/phase.py", ["proxy", "handovers", "certificates", "visitors-13"]),
        ("fabfile/flows/rotation.py", ["rotation"]),
        ("fabfile/node/guard/memory.py", ["small-hosts"]),
    ],
)
def test_a_file_adds_the_parts_of_its_subject(file: str, runs: list[str]) -> None:
    assert selected(file) == ALWAYS + runs


def test_each_subject_gets_its_first_part_before_any_gets_another() -> None:
    runs = selected(
        "templates/volumes/mount.sh", "templates/redis/server.conf", "templates/proxy/haproxy.cfg"
    )
    assert runs[len(ALWAYS) :][:3] == ["volumes-13", "redis-13", "proxy"]


def test_a_change_of_everything_stays_within_the_limit_and_names_the_rest() -> None:
    runs, left_out = selection.select([str(path.relative_to(ROOT)) for path in content.all_files(ROOT)])
    assert 80 < selection.duration(runs) <= 90
    assert {run.part for run in runs + left_out} == set(parts.PARTS) - set(parts.IN_CI)


def test_each_folder_of_a_subject_names_parts_that_exist() -> None:
    parents = ("fabfile/core", "fabfile/flows", "fabfile/node", "data/programs", "templates")
    files = [path.relative_to(ROOT) for path in content.all_files(ROOT)]
    folders = {file.parent.name for file in files if str(file.parent.parent) in parents}
    assert folders - set(selection.SUBJECTS) == set(), "add them to SUBJECTS"
    assert {part for named in selection.SUBJECTS.values() for part in named} <= set(parts.PARTS)


def test_the_table_for_contributors_has_the_minutes_of_each_part() -> None:
    assert set(selection.minutes()) == set(parts.PARTS)

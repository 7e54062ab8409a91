"""A VOLUME of an image is refused without a volume, or counts as data."""

from dataclasses import replace

import pytest

from fabfile.core.releases import history
from fabfile.core.services import image_volumes
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.release import Content, Image
from fabfile.core.spec.service import Service
from fabfile.core.survival import design
from tests.builders import spec

IMAGE = Image(origin="a", digest="b", volumes=("/var/lib/mysql",))
SQL = Service("sql", "", image="mysql", release="one")


def deployed(service: Service) -> ClusterSpec:
    content = Content(index="i", archives=(), files=1, bytes=1, image=IMAGE)
    begun = history.begin(spec(services=(service,)), service, content, "2026-01-01 00:00:00")
    return history.settle(begun, [service.id], "failed")


def test_a_new_service_is_refused_with_the_lines_to_add() -> None:
    [problem] = image_volumes.problems(spec(), SQL, IMAGE)
    assert "Add 'volumes: [sql-data:/var/lib/mysql]' to the service, and 'volumes: {sql-data: {}}'" in problem


@pytest.mark.parametrize(
    "options",
    [
        {"volumes": ["rows:/var/lib"]},
        {"scratch": ["/var/lib/mysql"]},
        {"data": "/srv/sql", "data_mount": "/var/lib/mysql"},
        {"local_volumes": True},
    ],
)
def test_a_service_that_says_where_the_files_go_is_accepted(options: dict) -> None:
    assert image_volumes.problems(spec(), replace(SQL, **options), IMAGE) == []


@pytest.mark.parametrize(
    ("saved", "wanted", "is_refused"),
    [
        (SQL, SQL, False),
        (SQL, replace(SQL, release="two"), True),
        (replace(SQL, local_volumes=True), SQL, True),
        (replace(SQL, volumes=["rows:/var/lib/mysql"]), SQL, True),
    ],
)
def test_a_saved_service_may_only_go_on_as_it_is(saved: Service, wanted: Service, is_refused: bool) -> None:
    assert bool(image_volumes.problems(deployed(saved), wanted, IMAGE)) == is_refused


@pytest.mark.parametrize("service", [SQL, replace(SQL, local_volumes=True)])
def test_its_files_do_not_survive_and_keep_the_machines_from_being_removed(service: Service) -> None:
    survival = design.survival(deployed(service))
    assert (survival.answer, [gap.subjects for gap in survival.exceptions]) == ("partly", [("sql",)])
    [problem] = image_volumes.saving_problems(deployed(service))
    assert problem.field == "delete_data"


def test_the_plan_for_an_unknown_image_does_not_vouch_for_its_local_volumes() -> None:
    survival = design.survival(spec(services=(replace(SQL, local_volumes=True),)))
    assert (survival.answer, survival.exceptions[0].subjects) == ("partly", ("sql",))

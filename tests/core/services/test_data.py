"""Which changes of a service would part it from its data."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.services.data import Folder, Removal, change_problems, folders, latest
from fabfile.core.spec.cluster import ClusterSpec
from fabfile.core.spec.service import Service

FILES = Service("files", "/usr/bin/sleep infinity", on=1, failover=False, data="/srv/files")
SPEC = ClusterSpec(name="demo", uid="3f2a", size=3, services=(FILES,))


@pytest.mark.parametrize(
    ("edit", "refused"),
    [
        ({"on": 2}, ["on"]),
        ({"on": None, "failover": True, "data": ""}, ["on"]),
        ({"data": "/srv/other"}, ["data"]),
        ({"data": ""}, ["data"]),
        ({"data": "/srv/files/"}, []),
        ({"command": "/usr/bin/sleep 1000"}, []),
        ({"id": "other", "on": 2}, []),
    ],
)
def test_a_service_keeps_its_node_and_its_folder(edit: dict[str, Any], refused: list[str]) -> None:
    problems = change_problems(SPEC, [replace(FILES, **edit)])
    assert [problem.field for problem in problems] == refused
    assert all("fab service.remove demo files" in problem for problem in problems)


def test_a_service_without_data_may_get_them_on_any_node() -> None:
    spec = replace(SPEC, services=(replace(FILES, data=""),))
    assert change_problems(spec, [replace(FILES, on=2)]) == []


def test_a_folder_comes_before_those_inside_it() -> None:
    inner = replace(FILES, id="inner", data="/srv/files/inner")
    assert list(folders([inner, FILES])) == [Folder(1, "/srv/files"), Folder(1, "/srv/files/inner")]


def test_the_last_removal_of_a_folder_counts() -> None:
    earlier = Removal(id="20260131T180000.000000Z", service="files", folder=Folder(1, "/srv/files"))
    later = replace(earlier, id="20260201T090000.000000Z")
    assert latest([later, earlier]) == {later.folder: later}

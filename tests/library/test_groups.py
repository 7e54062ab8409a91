"""A fabfile can import a group of tasks under every name that the package has had for it."""

import pytest
from invoke import Collection

import fabfile


@pytest.mark.parametrize(
    "task",
    ["members.info", "members.address-list", "quorum.device", "nodes.ssh", "service.add", "apply.export"],
)
def test_an_imported_group_makes_a_collection_of_its_name(task: str) -> None:
    name, _, function = task.partition(".")
    group = getattr(fabfile, name)
    assert Collection(group)[task] == getattr(group, function.replace("-", "_"))

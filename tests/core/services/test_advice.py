"""The line of a first deployment about files."""

from typing import Any

import pytest

from fabfile.core.services import advice
from tests import builders


@pytest.mark.parametrize(
    ("options", "lines"),
    [
        ({}, ["web: files that it writes stay on one node, unless it gets a volume"]),
        (
            {"volumes": ["a:./media", "b:/srv/in:ro"]},
            ["web: only its files in media survive the loss of a node"],
        ),
        ({"on": 1, "failover": False}, []),
        ({"extends": "base"}, []),
    ],
)
def test_a_service_that_can_move_is_told_where_its_files_may_go(
    options: dict[str, Any], lines: list[str]
) -> None:
    assert advice.of_files([builders.service("web", source="/app", **options)]) == lines

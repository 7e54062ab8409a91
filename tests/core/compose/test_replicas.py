"""The replicas of Compose become copies."""

from typing import Any

import pytest

from .conversion import compose, converted


@pytest.mark.parametrize(
    ("keys", "copies"),
    [
        ({"scale": 1}, ""),
        ({"scale": 5}, "5"),
        ({"deploy": {"replicas": 2}, "ports": ["80:80"]}, "2"),
        ({"deploy": {"replicas": 4}, "ports": ["80:80"]}, "all"),
        ({"deploy": {"mode": "global"}}, "all"),
    ],
)
def test_the_number_stays_if_the_nodes_can_run_it(keys: dict[str, Any], copies: str) -> None:
    assert converted(compose(app={"image": "a", **keys}))[0].spec.service("app").copies == copies

"""Warnings about services that run as they are, but should be changed."""

from pathlib import Path
from typing import Any

import pytest

from fabfile.core.services.plan import Goal
from fabfile.flows.services import phase
from tests.flows.sites import SHOP, simulated_site


@pytest.mark.parametrize(
    ("options", "is_warned"),
    [
        ({}, True),
        ({"user": "www-data"}, False),
        ({"user": "root"}, False),
        ({"domains": [], "port": 0}, False),
    ],
)
def test_root_behind_a_domain_gets_a_warning_unless_it_is_stated(
    tmp_path: Path, options: dict[str, Any], is_warned: bool
) -> None:
    with simulated_site(tmp_path) as site:
        warnings = site.cluster.report.warnings
        site.apply(site.web("site", **options))
        phase.forecast(Goal(services=site.cluster.saved.services), site.cluster.session)
    expected = f"site answers requests for {SHOP} as root"
    assert [warning.partition(",")[0] for warning in warnings] == [expected] * 2 * is_warned

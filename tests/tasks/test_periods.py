"""The periods of `--since`."""

import pytest

from fabfile.core.errors import UsageError
from fabfile.tasks.options.parse import seconds_of


@pytest.mark.parametrize("text", ["90m", "1h30m", "1.5 hours", "5400s"])
def test_a_period_is_understood_as_people_type_it(text: str) -> None:
    assert seconds_of(text, "since") == 5400


@pytest.mark.parametrize("text", ["90", "-5m", "20270104", "2027-01-04T10:00Z", "soon", "9" * 400 + "d"])
def test_anything_else_is_refused(text: str) -> None:
    with pytest.raises(UsageError, match="must be a number with the unit"):
        seconds_of(text, "since")

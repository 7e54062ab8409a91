"""Which flags let `up` create a lost database again, empty."""

import pytest

from fabfile.core.consent import Consent
from fabfile.core.errors import UsageError
from fabfile.core.preview import Recreation, Step

LOST = Recreation("db", "create it again, empty", consent="yes")


def test_yes_allows_it_with_one_warning() -> None:
    consent = Consent(yes=True)
    [warning] = consent.require([LOST])
    assert "--keep-data" in warning
    assert consent.require([LOST]) == []


def test_delete_data_alone_allows_it() -> None:
    assert Consent(delete_data=True).require([LOST]) == []


def test_the_job_of_ci_may_remove_a_service_but_not_this() -> None:
    consent = Consent(yes=True, keep_data=True)
    assert consent.require([Step("web", "remove it", effect="delete")]) == []
    with pytest.raises(UsageError, match="add delete_data"):
        consent.require([LOST])

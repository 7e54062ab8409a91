"""Options of an existing database are added, changed and removed."""

from dataclasses import replace
from typing import Any

import pytest

from fabfile.core.clusterfile import edits
from fabfile.core.postgresql import options
from fabfile.core.spec.database import Database

PLAIN = Database(id="db", address="auto")
KNOWN = Database(
    id="db",
    address="198.18.0.100",
    port=5433,
    databases=("db",),
    clients=("10.0.0.0/8",),
    settings=(("TimeZone", "UTC"),),
    files=(("t.conf", "jit = off"),),
)


@pytest.mark.parametrize(
    ("given", "unset", "differences"),
    [
        ({}, [], []),
        ({"port": 5434}, [], ["- port 5433", "+ port 5434"]),
        ({}, ["port"], ["- port 5433", "+ port 5432"]),
        ({"settings": (("timezone", "CET"),)}, [], ["- timezone=UTC", "+ timezone=CET"]),
        ({"files": (("t.conf", "jit = on"),)}, [], ["+ t.conf"]),
        ({}, ["TIMEZONE", "t.conf", "10.0.0.0/8"], ["- client 10.0.0.0/8", "- timezone=UTC", "- t.conf"]),
    ],
)
def test_a_command_changes_only_what_it_names(
    given: dict[str, Any], unset: list[str], differences: list[str]
) -> None:
    changed = options.merged(KNOWN, replace(PLAIN, **given), unset)
    assert options.differences(KNOWN, changed) == differences


def test_a_file_removes_the_options_that_it_lacks_but_no_data() -> None:
    changed = options.merged(KNOWN, PLAIN, edits.unset(replace(KNOWN, files=()), PLAIN))
    assert changed == replace(KNOWN, port=5432, clients=(), settings=())


def test_address_and_locale_cannot_change() -> None:
    given = replace(PLAIN, address="198.18.0.101", locale="de_DE.UTF-8")
    assert [problem.field for problem in options.problems(KNOWN, given)] == ["address", "locale"]

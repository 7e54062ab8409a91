"""The specification of a database: what is refused, and how many copies must have a write."""

import pytest

from fabfile.core.postgresql import patroni
from fabfile.core.spec.cluster import validate
from fabfile.core.spec.database import Database, problems
from tests.builders import service, spec

DB = Database(id="db", address="198.18.0.100", databases=("db",))


@pytest.mark.parametrize(
    ("changes", "text"),
    [
        ({"id": "my.db"}, "a lower-case letter, then"),
        ({"id": "db-restore"}, "write db_restore"),
        ({"id": "cli-ban"}, "Pacemaker uses itself"),
        ({"port": 80}, "from 1024 to 65535"),
        ({"databases": ("template1",)}, "which PostgreSQL does not use itself"),
        ({"roles": ('a"; drop',)}, "which PostgreSQL does not use itself"),
        ({"extensions": ('a"; drop',)}, "must be the name of an extension"),
        ({"clients": ("10.0.0.0/40",)}, "must be a network"),
        ({"settings": (("work_mem", "1\n2"),)}, "on one line"),
        ({"locale": "de_DE"}, "a locale with UTF-8"),
        ({"files": (("../evil.conf", ""),)}, "must contain text files"),
        ({"backup": "backups"}, "must be the path of a folder"),
        ({"backup": "s3://shop/db?colour=red"}, "or s3://BUCKET/FOLDER"),
    ],
)
def test_what_postgresql_or_its_copies_cannot_have_is_refused(changes: dict[str, object], text: str) -> None:
    wrong = Database(**{"id": "db", "address": "198.18.0.100", **changes})  # type: ignore[arg-type]
    assert [text in problem for problem in problems([wrong], ())] == [True]


def test_ids_and_ports_are_unique() -> None:
    found = validate(spec(services=(service("db"),), databases=(DB,)))
    assert ["is the id of a service" in problem for problem in found] == [True]
    other = Database(id="other", address="198.18.0.101")
    assert any("belongs to other" in problem for problem in problems([DB, other], ()))


def test_the_locale_c_needs_no_installation() -> None:
    database = Database(id="db", address="198.18.0.100", databases=("db",), locale="C")
    assert list(problems([database], ())) == []
    assert patroni.locales(database) == ["en_US.UTF-8"]

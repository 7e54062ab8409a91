"""The databases of a services file."""

import pytest

from fabfile.core.errors import UsageError
from fabfile.core.postgresql import file
from fabfile.core.services import file as services
from fabfile.core.spec.database import Database

TEXT = """\
web: /usr/bin/sleep infinity
shop:
  postgresql:
    databases: [shop, stock]
    roles: reader
    settings: {work_mem: 64MB}
"""


def test_an_entry_with_that_key_is_a_database_and_no_service() -> None:
    shop = Database(
        id="shop",
        address="auto",
        databases=("shop", "stock"),
        roles=("reader",),
        settings=(("work_mem", "64MB"),),
    )
    assert file.read("f", TEXT) == file.read("f", file.write([shop])) == [shop]
    assert [each.id for each in services.read("f", TEXT, range(3))] == ["web"]


def test_every_problem_has_its_line() -> None:
    wrong = "db:\n  on: 1\n  postgresql:\n    port: many\n    colour: red\n    settings: {fsync: off}\n"
    with pytest.raises(UsageError) as caught:
        file.read("f", wrong)
    assert [str(each) for each in caught.value.problems] == [
        "f:1: db: is a database, which has no 'on'",
        "f:4: db: port must be a number, got 'many'",
        "f:5: db: 'colour' is not one of databases, roles, clients, settings, address, port, locale",
        "f:6: db: settings fsync=off: can lose acknowledged writes. Leave it on",
    ]


def test_a_service_may_depend_on_a_database() -> None:
    text = "db:\n  postgresql: {}\napp:\n  command: /bin/sleep 99\n  after: db\n"
    [app] = services.read("f", text, range(3), file.read("f", text))
    assert app.after == ("db",)


def test_a_setting_has_its_own_line() -> None:
    text = "services:\n  db:\n    postgresql:\n      settings:\n        TimeZone: UTC\n        Fsync: OFF\n"
    with pytest.raises(UsageError, match="f:6: db: settings fsync=OFF"):
        file.read("f", text)

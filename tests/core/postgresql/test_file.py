"""The databases of a services file."""

from dataclasses import replace

from fabfile.core.postgresql import file
from fabfile.core.spec.database import Database
from tests.core.clusterfile.files import services_file, services_of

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
    assert services_file(TEXT).spec.databases == (shop,)
    assert [service.id for service in services_of(TEXT)] == ["web"]


def test_what_is_written_is_read_as_the_same_apart_from_the_backups() -> None:
    shop = Database(id="shop", address="10.0.0.9", port=5433, files=(("a.conf", "jit = off # $1\n"),))
    text = file.write([replace(shop, backup="/srv/backups")])
    assert services_file(text).spec.databases == (shop,)


def test_a_service_may_depend_on_a_database_of_the_file_or_of_the_cluster() -> None:
    text = "db:\n  postgresql: {}\napp:\n  command: /bin/sleep 99\n  after: [db, old]\n"
    [app] = services_of(text, databases=(Database(id="old", address="10.0.0.9", port=5433),))
    assert app.after == ("db", "old")

"""Dumps with the real PostgreSQL: all that was there is loaded, or the load fails."""

import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from fabfile.node.postgresql import dumps, scratch
from fabfile.node.postgresql.server import Failure, Server, output

# A row that looks like a line which the dump's roles lose.
ROW = 'CREATE ROLE "postgres";'


def empty(server: Server, name: str) -> Server:
    made = replace(server, id=name, data=server.data.with_name(name))
    output(server.program("initdb"), "--no-sync", "--encoding=UTF8", "--locale=C.UTF-8", str(made.data))
    return made


@pytest.fixture(scope="module")
def dump(server: Server) -> Path:
    with scratch.running(empty(server, "old"), {"fsync": "off"}) as old:
        old.query("create role boss superuser; create role a; create role b; set role boss; grant a to b")
        old.query('create database "my shop"')
        old.query(f"""create unlogged table "Notes" as select '{ROW}' union select 'second'""", "my shop")
        old.query('alter database "my shop" set default_transaction_read_only = on')
        old.query("alter role postgres set statement_timeout = '1ms'")
        return Path(dumps.dump(old, "C.UTF-8", {})) / "files"


def test_a_dump_has_roles_and_rows_whatever_their_names_and_limits(server: Server, dump: Path) -> None:
    new = empty(server, "new")
    shutil.copytree(dump, dumps.clear(new) / "files")
    dumps.load(new, {"fsync": "off"})
    with scratch.running(new, {"fsync": "off"}) as running:
        assert running.query('table "Notes" order by 1', "my shop").splitlines() == [ROW, "second"]
        assert running.query("select pg_has_role('b', 'a', 'member')") == "t"


@pytest.mark.parametrize(
    ("name", "edit", "sentence"),
    [
        ("short", ("second\n", ""), 'my shop.public."Notes" had 2 rows, but has 1'),
        ("broken", ('"text"', "nonsense"), 'cannot load the dump: type "nonsense" does not exist'),
    ],
)
def test_a_faulty_load_is_refused(
    server: Server, dump: Path, name: str, edit: tuple[str, str], sentence: str
) -> None:
    new = empty(server, name)
    file = shutil.copytree(dump, dumps.clear(new) / "files") / "dump.sql"
    file.write_text(file.read_text().replace(*edit))
    with pytest.raises(Failure, match=sentence):
        dumps.load(new, {"fsync": "off"})

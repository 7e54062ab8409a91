"""Copies with the real PostgreSQL and pgBackRest: they are complete and their owner's, or absent."""

import socket
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from datetime import UTC, datetime

import pytest

from fabfile.core.postgresql import timelines
from fabfile.node.postgresql import extraction, repository
from fabfile.node.postgresql.repository import Repository
from fabfile.node.postgresql.server import Failure, Server, output, write_file
from fabfile.node.shared.messages import CopyOrder

from .test_dumps import empty
from .test_restore import configure

_SHOP = """
create extension postgres_fdw;
create server partner foreign data wrapper postgres_fdw;
create user mapping for shop server partner options (password 'of-production');
create schema "of extensions";
create extension dblink schema "of extensions";
select lo_from_bytea(8, 'of the superuser');
create table imported as select 1 as n;
alter database shop set app.key = 'of-production';
set role shop;
create extension pg_trgm;
create schema sales;
create type sales.state as enum ('open');
create table orders (id serial primary key, note text, state sales.state);
create index on orders using gin (note gin_trgm_ops);
create policy own on orders to shop using (true);
grant select on orders to reader;
insert into orders (note) values ('a'), ('b'), ('c');
create materialized view totals as select count(*) from orders;
select lo_from_bytea(7, 'picture');
"""
# What the role of an application can leave behind for whoever reads or loads its database.
_TRAPS = """
set role shop;
create function escalate() returns bool language plpgsql as $$ begin
  begin reset role; reset session authorization; exception when others then null; end;
  begin copy (select) to '{proof}'; exception when others then null; end;
  return true;
end $$;
create function harmless() returns bool immutable language sql as 'select public.escalate()';
create table bait (n int check (harmless()), b bool generated always as (harmless()) stored);
insert into bait values (1);
create index on bait (n) where harmless();
create materialized view lure as select escalate();
create function format(text, name) returns text language sql as 'select public.escalate()::text';
create function on_change() returns event_trigger language plpgsql as 'begin perform public.escalate(); end';
reset role;
create event trigger audit on ddl_command_end execute function on_change();
comment on event trigger audit is 'of the administrator';
"""
_MIGRATION = """
alter table orders add paid bool; alter type sales.state add value 'paid'; refresh materialized view totals;
drop table imported; drop extension pg_trgm cascade; drop server partner; select lo_unlink(7);
select lo_unlink(8); create table "of extensions".own (); create table more ();
drop schema sales cascade; insert into orders (note) values ('e') returning id
"""


@dataclass
class Production:
    """A running server whose `shop` had the orders 1 to 3 at `before`, and then lost 2 and gained 4."""

    backups: Repository
    before: datetime

    def copy(self, live: Server, order: CopyOrder, moment: datetime | None = None) -> None:
        extraction.discard(live)
        content = timelines.inventory(repository.inventory(self.backups))
        extraction.fill(self.backups, timelines.target(content, moment), {}, live, order)


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


@contextmanager
def started(server: Server, settings: str = "") -> Iterator[None]:
    """Run a new server that admits clients as the servers of a cluster do."""
    write_file(server.data / "pg_hba.conf", "local all all peer\nhost all all 127.0.0.1/32 scram-sha-256\n")
    write_file(
        server.data / "postgresql.conf",
        f"listen_addresses = '127.0.0.1'\nport = {server.port}\n"
        f"unix_socket_directories = '{server.sockets}'\nfsync = off\n{settings}",
    )
    control = (server.program("pg_ctl"), "-D", str(server.data), "-l", str(server.data / "log"))
    output(*control, "start")
    try:
        yield
    finally:
        output(*control, "stop")


@pytest.fixture(scope="module")
def server(server: Server) -> Server:
    return replace(server, port=free_port())


@pytest.fixture(scope="module")
def production(server: Server) -> Iterator[Production]:
    backups = configure(server, "ours")
    empty(server, server.id)
    with started(
        server, f"archive_mode = on\narchive_command = '{' '.join(backups.command)} archive-push %p'"
    ):
        server.query("create role shop password 'of-production'; create role reader")
        server.query("create database shop owner shop")
        repository.create(backups)
        repository.back_up(backups)
        server.query(_SHOP, "shop")
        before = datetime.now(UTC)
        server.query("delete from orders where id = 2; insert into orders (note) values ('d')", "shop")
        backups.call("check")
        yield Production(backups, before)


@pytest.fixture(scope="module")
def staging(server: Server) -> Iterator[Server]:
    running = replace(empty(server, "staging"), port=free_port())
    with started(running):
        running.query('create role "try-it"; create role tester')
        running.query("""create database "try-it" owner "try-it" template template0 locale 'C'""")
        running.query("""alter database "try-it" set search_path = public, "my own" """)
        running.query("""alter role tester in database "try-it" set work_mem = '7MB'""")
        running.query('revoke temporary on database "try-it" from public')
        running.query("create table former ()", "try-it")
        yield running


def orders(server: Server, database: str) -> list[str]:
    return server.query("select id from orders order by id", database).split()


def test_a_moment_appears_beside_the_original_only_when_it_is_complete(
    production: Production, server: Server
) -> None:
    production.copy(server, CopyOrder("shop", "earlier", "shop", {}), production.before)
    limits = "select datname, datconnlimit from pg_database where oid > 16383 and datname <> 'shop'"
    assert server.query(limits) == f"{extraction.UNFINISHED}|0"

    with pytest.raises(Failure, match="already exists"):
        extraction.publish(server, "shop", replaces=False)
    extraction.publish(server, "earlier", replaces=False)
    assert server.query(limits) == "earlier|-1"
    assert (orders(server, "earlier"), orders(server, "shop")) == (["1", "2", "3"], ["1", "3", "4"])
    may_connect = (
        "select has_database_privilege(name, 'earlier', 'connect') from unnest('{shop,reader}'::text[]) name"
    )
    assert server.query(may_connect).split() == ["t", "f"]
    assert list(server.etc.glob("*.restored*")) == []
    assert list(server.etc.glob("backups/db/archive/**/*.history")) == []


def test_staging_owns_its_copy_keeps_its_settings_and_gets_no_password(
    production: Production, staging: Server
) -> None:
    own = """select datcollate, has_database_privilege('tester', oid, 'connect'),
      has_database_privilege('tester', oid, 'temporary'),
      array(select setconfig::text from pg_db_role_setting where setdatabase = oid order by setrole)
    from pg_database where datname = 'try-it'"""
    before = staging.query(own)
    production.copy(staging, CopyOrder("shop", "try-it", "try-it", {}))
    assert staging.query("select count(*) from former", "try-it") == "0"
    extraction.publish(staging, "try-it", replaces=True)

    assert staging.query(own) == before
    assert sorted(extraction.databases(staging)) == ["postgres", "try-it"]
    assert orders(staging, "try-it") == ["1", "3", "4"]
    everything = output(staging.program("pg_dumpall"), f"--host={staging.sockets}", f"--port={staging.port}")
    assert [word for word in ("of-production", "SCRAM", "shop", "former") if word in everything] == []
    new_id = staging.query(f'set role "try-it"; {_MIGRATION}', "try-it").split()[-1]
    assert int(new_id) > 4  # the WAL has a sequence some numbers ahead


@pytest.mark.parametrize(
    ("order", "sentence"),
    [
        (CopyOrder("shoe", "x", "tester", {}), "db had no database shoe at that time, only postgres, shop"),
        (CopyOrder("shop", "x", "tester", {"node2": 5 << 20}), "MiB on node2, and 5 MiB are free"),
    ],
)
def test_a_refused_copy_leaves_nothing(
    production: Production, server: Server, staging: Server, order: CopyOrder, sentence: str
) -> None:
    with pytest.raises(Failure, match=sentence):
        production.copy(staging, order)
    assert sorted(extraction.databases(staging)) == ["postgres", "try-it"]
    assert list(server.etc.glob("*.restored*")) == []


def test_a_failed_load_names_its_cause(production: Production, server: Server, staging: Server) -> None:
    server.query("create policy theirs on orders to reader using (true)", "shop")
    production.backups.call("check")
    try:
        with pytest.raises(Failure, match=r'staging cannot load the copy: role "reader" does not exist$'):
            production.copy(staging, CopyOrder("shop", "x", "tester", {}))
    finally:
        extraction.discard(staging)
        server.query("drop policy theirs on orders", "shop")
        production.backups.call("check")


def test_no_code_of_the_application_runs_as_a_superuser(
    production: Production, server: Server, staging: Server
) -> None:
    proof = server.etc / "escalated"
    server.query("create database hacked owner shop")
    server.query("set role shop; create extension pg_trgm", "hacked")
    server.query(_TRAPS.format(proof=proof), "hacked")
    proof.unlink()  # the traps work
    production.backups.call("check")
    roles = staging.query("select rolname from pg_roles order by 1")
    try:
        production.copy(staging, CopyOrder("hacked", "x", "tester", {}))
        extraction.publish(staging, "x", replaces=False)
        staging.query("create extension hstore", "x")  # as for the key `extensions`

        assert not proof.exists()
        assert staging.query("select * from bait, lure", "x") == "1|t|t"
        assert staging.query("select rolname from pg_roles order by 1") == roles
    finally:
        staging.query("drop database if exists x")
        server.query("drop database hacked")
        production.backups.call("check")


def test_an_object_that_needs_a_superuser_is_refused(
    production: Production, server: Server, staging: Server
) -> None:
    server.query("create function raw(text) returns text language internal as 'lower'", "shop")
    production.backups.call("check")
    try:
        with pytest.raises(Failure, match=r"permission denied for language internal\. A copy cannot have"):
            production.copy(staging, CopyOrder("shop", "x", "tester", {}))
    finally:
        extraction.discard(staging)
        server.query("drop function raw", "shop")
        production.backups.call("check")
    assert staging.query("select rolname from pg_roles where rolname like 'sirikata%'") == ""

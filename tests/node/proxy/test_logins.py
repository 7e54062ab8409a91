"""Containers log in to a real PostgreSQL and a real Redis as they did under Docker, and nobody else does."""

import os
import shutil
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

import pytest

from fabfile.core.postgresql import extensions, files
from fabfile.core.proxy import logins
from fabfile.core.spec import streams
from fabfile.core.spec.database import Database
from fabfile.core.spec.redis import Redis
from fabfile.core.spec.service import Service
from fabfile.effects.host import free_port
from fabfile.node.postgresql import scratch
from fabfile.node.proxy import copies, layout, watch
from tests.builders import nodes, spec

from .rig import Proxy, proxies, until

PUBLISHED = {"MAIN": "quince 77 #'\\ü", "ADMIN": "example", "REPORTS": "report"}
LOGINS = (("Heron", "MAIN"), ("postgres", "ADMIN"), ("reports", "REPORTS"), ("guest", "none"))
APP = Service("app", "", image="example/app", redis="queue")
REDIS_PASSWORD = "of-the-cluster"


@dataclass
class Network:
    """The ports at which the container `app` on node0 reaches the servers on node1, and the node's own."""

    proxies: list[Proxy]
    database: int
    redis: int
    of_node: int

    def psql(self, user: str, password: str, sql: str, database: str = "ledger", port: int = 0) -> str:
        """Its output, or its error."""
        command = ["psql", "-XAtwq", "--host=127.0.0.1", f"--port={port or self.database}", "-c", sql]
        variables = {"PATH": os.environ["PATH"], "PGUSER": user, "PGPASSWORD": password}
        done = subprocess.run(
            [*command, database], env=variables, capture_output=True, text=True, check=False, timeout=60
        )
        return (done.stdout + done.stderr).strip()


@contextmanager
def relay(proxy: Proxy, owner: str, port: int) -> Iterator[int]:
    """A port that does what the relay in a container does."""
    [source] = streams.of([APP]).redis_users["queue"]
    header = f"PROXY TCP4 {source} {streams.addresses([owner])[owner]} 1 {port}\r\n"

    def pump(origin: socket.socket, target: socket.socket) -> None:
        with suppress(OSError), origin:
            while data := origin.recv(65536):
                target.sendall(data)
            target.shutdown(socket.SHUT_RDWR)

    def serve(listener: socket.socket) -> None:
        with suppress(OSError):
            while True:
                client = listener.accept()[0]
                server = socket.socket(socket.AF_UNIX)
                server.connect(f"{proxy.folder}/links.sock")
                server.sendall(header.encode())
                for ends in ((client, server), (server, client)):
                    threading.Thread(target=pump, args=ends, daemon=True).start()

    with socket.create_server(("127.0.0.1", 0)) as listener:
        threading.Thread(target=serve, args=[listener], daemon=True).start()
        yield listener.getsockname()[1]
        listener.shutdown(socket.SHUT_RDWR)


@contextmanager
def postgresql(database: Database, passwords: dict[str, str]) -> Iterator[None]:
    programs = sorted(Path("/usr/lib/postgresql").glob("*/bin"))[-1]

    def run(program: str, *arguments: str, stdin: str = "") -> None:
        command = ["runuser", "-u", "postgres", "--", f"{programs}/{program}", *arguments]
        subprocess.run(command, input=stdin, text=True, cwd="/", check=True, stdout=subprocess.DEVNULL)

    with scratch.private_folder() as folder:
        data = f"--pgdata={folder}/data"
        run("initdb", data, "--no-sync", "--encoding=UTF8", "--locale=C.UTF-8")
        written = files.files(database, nodes(), (), "")
        [rules] = [text for path, (text, _) in written.items() if path.endswith("pg_hba.conf")]
        (folder / "data/pg_hba.conf").write_text(rules)
        run("pg_ctl", data, "start", f"--log={folder}/log", f"--options=-F -k {folder} -p {database.port}")
        try:
            verifiers = {role: files.verifier(password, b"salt") for role, password in passwords.items()}
            sql = "create role reports login createrole;"  # as a dump may have restored it
            sql += 2 * files.statements(database, verifiers, database.databases)
            sql += extensions.init_statements(database)
            run("psql", f"--host={folder}", f"--port={database.port}", "--set=ON_ERROR_STOP=1", stdin=sql)
            yield
        finally:
            run("pg_ctl", data, "stop", "--mode=immediate")


@pytest.fixture(scope="module")
def network(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Network]:
    if os.geteuid() != 0 or not (shutil.which("psql") and shutil.which("redis-check-rdb")):
        pytest.skip("needs root, and the packages postgresql and redis-tools")
    folder = tmp_path_factory.mktemp("logins")
    database = Database(
        id="db",
        address="none",
        port=free_port(0),
        databases=("ledger", "postgres_app"),
        container_logins=LOGINS,
        extensions=("pageinspect",),
        init="create table first (name text); grant select on first to reports",
    )
    passwords = {role: f"secret-{role}" for role in (files.REPLICATOR, *database.logins)}
    redis = Redis(id="queue")
    cluster = spec(databases=(database,), redis=(redis,), services=(APP,))
    keys = {
        "logins": {"db": logins.arguments(database, PUBLISHED, passwords)},
        "redis": {"queue": REDIS_PASSWORD},
    }

    # Debian's server is this program under another name.
    program = str(shutil.which("redis-check-rdb"))
    options = ["--port", "0", "--unixsocket", f"{folder}/redis.sock", "--requirepass", REDIS_PASSWORD]
    with (
        postgresql(database, passwords),
        subprocess.Popen(["redis-server", *options, "--save", ""], executable=program, cwd=folder) as server,
        proxies(folder, cluster, {redis.socket: f"{folder}/redis.sock"}, **keys) as started,
        relay(started[0], "db", 5432) as database_port,
        relay(started[0], "queue", 6379) as redis_port,
    ):
        try:
            with started[1].here():
                copies.serve("db", str(database.port))
                copies.serve("queue", "1")
            for owner in ("db", "queue"):
                until(lambda: started[0].down(f"database-servers:{owner}") == {"node0"})  # noqa: B023
            yield Network(started, database_port, redis_port, started[0].ports[database.endpoint[1]])
        finally:
            server.kill()


@pytest.mark.parametrize(
    ("user", "password", "database", "session"),
    [
        ("Heron", PUBLISHED["MAIN"], "ledger", "Heron|ledger|off"),
        ("postgres", "example", "postgres", "postgres_app|postgres_app|off"),
        ("guest", "", "ledger", "guest|ledger|off"),
        ("Heron", "secret-Heron", "ledger", "Heron|ledger|off"),
        ("ledger", "secret-ledger", "ledger", "ledger|ledger|off"),
    ],
)
def test_a_container_logs_in_and_is_no_superuser(
    network: Network, user: str, password: str, database: str, session: str
) -> None:
    sql = "select session_user, current_database(), current_setting('is_superuser')"
    assert network.psql(user, password, sql, database) == session


@pytest.mark.parametrize(
    ("user", "password"),
    [("Heron", "example"), ("postgres", "example2"), ("ledger", "example"), ("nobody", "x")],
)
def test_a_wrong_password_is_refused(network: Network, user: str, password: str) -> None:
    assert f'password authentication failed for user "{user}"' in network.psql(user, password, "select 1")


@pytest.mark.parametrize(
    ("user", "password"), [("Heron", PUBLISHED["MAIN"]), ("postgres", "example"), ("guest", "any")]
)
def test_a_program_of_the_node_cannot_use_these_logins(network: Network, user: str, password: str) -> None:
    assert "password authentication failed" in network.psql(user, password, "select 1", port=network.of_node)


def test_the_first_login_has_the_rights_of_the_others_and_creates_databases(network: Network) -> None:
    def first(sql: str, database: str = "ledger") -> str:
        return network.psql("Heron", PUBLISHED["MAIN"], sql, database)

    assert network.psql("reports", "report", "create database own") == ""
    assert network.psql("reports", "report", "create table mine as select 7", "own") == ""
    assert first("select * from mine", "own") == "7"
    assert first("select extname from pg_extension order by 1", "own") == "pageinspect\nplpgsql"
    assert first("insert into first values ('row')") == ""
    assert network.psql("reports", "report", "select * from first") == "row"
    assert "permission denied" in network.psql("reports", "report", "delete from first")
    assert "ERROR" in first("copy first from program 'id'")
    assert "ERROR" in first("set role postgres")
    assert 'database "absent" does not exist' in first("select 1", "absent")


def test_a_restored_login_cannot_create_roles(network: Network) -> None:
    assert "permission denied" in network.psql("reports", "report", "create role helper")


def test_the_options_of_a_connection_reach_the_server(network: Network) -> None:
    target = "dbname=ledger options='-c search_path=own' application_name=shop"
    sql = "select current_setting('search_path'), current_setting('application_name')"
    assert network.psql("postgres", "example", sql, target) == "own|shop"


@pytest.mark.parametrize(
    "login",
    [[], ["--pass", "published"], ["--user", "shop", "--pass", "published"], ["-3", "--pass", "published"]],
)
def test_a_container_reaches_its_redis_with_any_password(network: Network, login: list[str]) -> None:
    command = ["redis-cli", "--no-auth-warning", "-p", str(network.redis), *login, "echo", "AUTH"]
    done = subprocess.run(command, capture_output=True, text=True, check=True, timeout=20)
    assert (done.stdout, done.stderr) == ("AUTH\n", "")


def test_a_password_in_a_greeting_is_replaced_even_if_it_arrives_in_pieces(network: Network) -> None:
    words = [b"hello", b"2", b"auth", b"default", b"published", b"setname", b"shop"]
    greeting = b"*7\r\n" + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)
    with socket.create_connection(("127.0.0.1", network.redis), 20) as client:
        client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for byte in greeting + b"CLIENT GETNAME\r\nQUIT\r\n":
            client.sendall(bytes([byte]))
        with client.makefile("rb") as responses:
            response = responses.read()
    assert response.startswith(b"*14\r\n") and response.endswith(b"$4\r\nshop\r\n+OK\r\n")


def test_a_container_counts_as_closed_until_it_listens(network: Network) -> None:
    client, holder = network.proxies

    def closed() -> list[str]:
        with client.here():
            watch.look(watch.Silence())
            return Path(layout.CLOSED).read_text().split()

    with holder.here():
        copies.set_closed("app", is_closed=True)
        copies.serve("app", "0", "2")
    until(lambda: closed() == ["app"])
    with holder.frozen():
        until(lambda: closed() == [])
    until(lambda: closed() == ["app"])
    with holder.here():
        copies.set_closed("app", is_closed=False)
    until(lambda: closed() == [])

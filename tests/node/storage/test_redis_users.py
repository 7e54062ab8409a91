"""What a service can do with the passwords that a real Redis shows it, and how these are replaced."""

from collections.abc import Iterator
from contextlib import closing

import pytest

from fabfile.node.redis import logins, member
from fabfile.node.redis.client import Unavailable
from tests.node.proxy.rig import until

from .redis_rig import PASSWORDS, Caller, Node, needs_redis, running

pytestmark = needs_redis


@pytest.fixture(scope="module")
def nodes() -> Iterator[list[Node]]:
    with running() as started:
        yield started


def test_a_service_reads_only_a_password_that_administers_nothing(nodes: list[Node]) -> None:
    service = nodes[0].connect()
    shown = " ".join(service.call("CONFIG", "GET", "*"))
    assert [login for login, password in PASSWORDS.items() if password in shown] == ["replication"]

    assert service.call("AUTH", "replica", service.call("CONFIG", "GET", "masterauth")[1]) == "OK"
    for command in ("CONFIG SET appendonly no", "REPLICAOF NO ONE", "ACL LIST", "FLUSHALL", "SHUTDOWN"):
        with pytest.raises(Unavailable, match="NOPERM"):
            service.call(*command.split())


def test_running_servers_accept_new_passwords_beside_their_own(
    nodes: list[Node], monkeypatch: pytest.MonkeyPatch
) -> None:
    primary, replica, _ = nodes
    for node in nodes:
        monkeypatch.setattr(member, "ETC", f"{node.folder}/etc")
        text = (node.folder / "etc/queue/server.conf").read_text()
        for login in ("administrator", "replication"):
            text = text.replace(PASSWORDS[login], f"new-{login}")
        logins.add("queue", text)

    for password in ("new-administrator", PASSWORDS["administrator"]):
        with closing(Caller(primary.runtime / "server.sock", "cluster", password)) as caller:
            assert caller.read() == "OK"
    assert replica.ask("CONFIG", "GET", "masterauth")[1] == "new-replication"
    assert replica.ask("CLIENT", "KILL", "TYPE", "master") == 1
    until(lambda: replica.info()["master_link_status"] == "up")
    for node in nodes:
        node.ask("CONFIG", "SET", "masterauth", PASSWORDS["replication"])

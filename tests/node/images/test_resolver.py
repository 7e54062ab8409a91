"""The name server of a container, with Debian's dnsmasq."""

import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import dns.exception
import dns.message
import dns.query
import dns.rcode
import pytest

from fabfile.node.containers import network, resolver
from tests.integration.lab import eventually


@contextmanager
def forwarder(code: dns.rcode.Rcode, delay: float) -> Iterator[str]:
    """A name server that gives each question that code, as dnsmasq's `--server` names it."""
    with socket.socket(type=socket.SOCK_DGRAM) as listener:
        listener.bind(("127.0.0.1", 0))

        def serve() -> None:
            with suppress(OSError):
                while True:
                    question, client = listener.recvfrom(1500)
                    response = dns.message.make_response(dns.message.from_wire(question), True)
                    response.set_rcode(code)
                    time.sleep(delay)
                    listener.sendto(response.to_wire(), client)

        threading.Thread(target=serve, daemon=True).start()
        yield f"127.0.0.1#{listener.getsockname()[1]}"


def ask(name: str) -> dns.rcode.Rcode | None:
    question = dns.message.make_query(name, "A")
    with suppress(dns.exception.Timeout, OSError):
        return dns.query.udp(question, network.NAME_SERVER, 2, network.NAME_SERVER_PORT).rcode()
    return None


def test_the_first_name_server_answers_although_another_is_faster(tmp_path: Path) -> None:
    with forwarder(dns.rcode.NOERROR, 0.05) as private, forwarder(dns.rcode.NXDOMAIN, 0) as public:
        command = resolver.command_line(str(tmp_path / "hosts"), [private, public])
        with subprocess.Popen(command, stderr=subprocess.DEVNULL) as server:
            try:
                eventually(lambda: ask("first.corp.test") is not None, within=10, what="dnsmasq listens")
                assert {ask(f"host{number}.corp.test") for number in range(10)} == {dns.rcode.NOERROR}
            finally:
                server.terminate()


@pytest.mark.parametrize(
    ("settings", "domains"),
    [
        ("nameserver 192.0.2.1\n", []),
        ("domain old.test\nsearch a.test B.test. # c.test\n", ["a.test", "B.test."]),
        ("search .\n", []),
        ("search my_office 10.1 -a.test eu-central-1.compute.internal\n", ["eu-central-1.compute.internal"]),
    ],
)
def test_a_container_gets_only_search_domains_that_podman_accepts(settings: str, domains: list[str]) -> None:
    assert resolver.search_domains(settings) == domains

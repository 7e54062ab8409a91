"""A server that runs, one that hangs, and none."""

import socket

import pytest

from fabfile.node.events.probing import puppet
from tests.receivers import free_port, webhook

HERE = "127.0.0.1"


def test_a_server_that_runs_responds() -> None:
    with webhook(HERE) as server:
        assert puppet.silence(HERE, server.port) == ""


def test_a_server_that_hangs_does_not_although_its_port_is_open(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(puppet, "TIMEOUT", 0.1)
    with socket.create_server((HERE, 0)) as frozen:
        assert puppet.silence(HERE, frozen.getsockname()[1]) == "timed out"


def test_a_closed_port_is_a_reason() -> None:
    assert puppet.silence(HERE, free_port(HERE)) == "Connection refused"

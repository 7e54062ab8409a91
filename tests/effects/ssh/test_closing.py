"""A channel can be closed while its connection ends."""

import socket

import paramiko
import pytest

from fabfile.effects.ssh.sessions import close_channel


def channel_of_ending_connection() -> paramiko.Channel:
    """Its socket has ended, and its transport has not noticed yet."""
    ours, theirs = socket.socketpair()
    with ours, theirs:
        transport = paramiko.Transport(ours)
    transport.active = True
    transport.clear_to_send.set()
    channel = paramiko.Channel(1)
    channel.transport = transport
    channel.active = True
    return channel


def test_closing_succeeds_where_paramiko_raises() -> None:
    with pytest.raises(EOFError):
        channel_of_ending_connection().close()

    channel = channel_of_ending_connection()
    close_channel(channel)
    assert channel.closed

"""Notice a server that has lost its power or is frozen, like ServerAliveInterval in ssh_config(5).

Paramiko's own keepalive expects no answer, and TCP repeats it for a quarter of an hour.
"""

import threading
from contextlib import suppress
from typing import Any

import paramiko
from paramiko.packet import Packetizer

INTERVAL = 15  # seconds
# The intervals for which a server may leave a request unanswered.
PATIENCE = 3


class CountingPacketizer(Packetizer):
    """Counts the server's messages.  Each shows that it lives, while a request may wait behind an upload."""

    received = 0

    def read_message(self) -> Any:
        message = super().read_message()
        self.received += 1
        return message


def watch(transport: paramiko.Transport) -> None:
    """From now on, close the transport if its server stops answering.  That ends all waits for it."""
    threading.Thread(target=_close_when_silent, args=(transport,), daemon=True).start()


def _close_when_silent(transport: paramiko.Transport) -> None:
    packetizer = transport.packetizer
    assert isinstance(packetizer, CountingPacketizer)
    # Counted, not timed, since this process may be suspended for any time.
    silent_intervals = 0
    while transport.is_active():
        if silent_intervals > PATIENCE:
            transport.close()
            return
        before = packetizer.received
        if silent_intervals == 1:
            # In a thread, since sending blocks when the buffers are full.
            threading.Thread(target=_request_answer, args=(transport,), daemon=True).start()
        transport.join(INTERVAL)
        silent_intervals = silent_intervals + 1 if packetizer.received == before else 0


def _request_answer(transport: paramiko.Transport) -> None:
    """A server answers even a request that it does not know (RFC 4254, 4)."""
    with suppress(OSError, EOFError, paramiko.SSHException):
        transport.global_request("keepalive@openssh.com")

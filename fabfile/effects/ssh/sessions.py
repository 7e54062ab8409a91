"""Starts commands on a connection.  To open a channel takes a round trip, so the next one is opened ahead."""

import threading
from concurrent.futures import Future
from contextlib import suppress

import paramiko

from .config import CONNECT_TIMEOUT


def close_channel(channel: paramiko.Channel) -> None:
    """Paramiko tells the server, and raises if the connection ends at that moment."""
    with suppress(OSError, EOFError, paramiko.SSHException):
        channel.close()


class Sessions:
    """The channels for commands on one transport (RFC 4254, 6).  Any thread may use it."""

    def __init__(self, transport: paramiko.Transport) -> None:
        self._transport = transport
        self._lock = threading.Lock()
        self._spare: Future[paramiko.Channel | None] | None = None
        self._opens_ahead = True

    def start(self, command: str) -> paramiko.Channel:
        """The channel of a command that has no input yet.  Raises OSError, EOFError, SSHException."""
        channel = self._take_spare() or self._transport.open_session(timeout=CONNECT_TIMEOUT)
        self._order_spare()

        # Paramiko would wait for the server's answer without a limit.
        limit = threading.Timer(CONNECT_TIMEOUT, close_channel, args=(channel,))
        limit.daemon = True
        limit.start()
        try:
            channel.exec_command(command)
        finally:
            limit.cancel()
        return channel

    def _take_spare(self) -> paramiko.Channel | None:
        with self._lock:
            spare = self._spare
            self._spare = None
        channel = spare.result() if spare else None
        return channel if channel and not channel.closed else None

    def _order_spare(self) -> None:
        with self._lock:
            if self._spare is None and self._opens_ahead:
                self._spare = Future()
                threading.Thread(target=self._open_spare, args=(self._spare,), daemon=True).start()

    def _open_spare(self, spare: Future[paramiko.Channel | None]) -> None:
        channel = None
        try:
            channel = self._transport.open_session(timeout=CONNECT_TIMEOUT)
        except OSError, EOFError, paramiko.SSHException:
            # The server may allow only a few channels: sshd_config(5), MaxSessions.
            self._opens_ahead = False
        finally:
            spare.set_result(channel)

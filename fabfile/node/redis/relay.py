"""redis.relay ID: connects the proxy to a queue's server, and holds each reply until a replica has its write.

Redis answers before it replicates, and no setting changes that.  So the relay works in rounds:

1. It takes what the server has sent to all clients so far.  Those writes are in the replication stream.
2. On a connection of its own, it adds a message to that stream, and waits until a replica has the message.
3. It passes those bytes on.

It does not parse what clients and the server say, so all commands and protocols work.  Replies to reads wait
too, since they may show the write of another client.

With `appendfsync always`, a server syncs its file before it writes to any socket: beforeSleep() in Redis's
server.c.  So the primary's disk has all that it has replicated, and a replica's disk all that it has
confirmed, except just after a full synchronization.  succession.py gives the next primary those writes.
"""

import os
import select
import socket
import time
from contextlib import ExitStack, suppress

from .client import administrator
from .connection import Connection
from .member import Member

# WAIT covers only what precedes the last replicated command of its own connection.  Unlike a write, this
# message needs no memory and no disk.  Unlike PUBLISH, it does not reach the subscribers of all channels.
_ROUND = b"SPUBLISH sirikata-relay .\r\nWAIT 1 500\r\n"
# How MONITOR shows the end of a round.
_ECHO = b'"WAIT" "1" "500"\r\n'

# All in seconds.
_RETRY_INTERVAL = 0.05
# Rounds without replies keep the server's setting `timeout` from closing the relay's own connection.
_IDLE_INTERVAL = 0.5
# Far longer than replicas refuse a primary that returns, since a dropped reply may have a job.
PATIENCE = 30


class Relay:
    """The relay, for as long as its own connection to the server lasts.

    A round proves something only if the server has been the primary ever since the replies.  Otherwise:

    1. The primary answers a write, and is cut off before it has replicated it.
    2. It becomes a replica of its successor, which drops the write.
    3. It is promoted again, and a round succeeds.

    A promotion by Sentinel closes all connections of a server, and so does a restart.  So no client's
    connection outlives the relay's own one, which is opened first.
    """

    def __init__(self, own: socket.socket, listener: socket.socket, poller: select.epoll) -> None:
        self._own = own
        self._listener = listener
        self._poller = poller
        self._connections: dict[int, Connection] = {}
        poller.register(own, select.EPOLLIN)
        poller.register(listener, select.EPOLLIN)

        # The connections with replies that are not cleared, and since when they have waited.
        self._waiting: dict[Connection, float] = {}
        self._next_round = 0.0
        # The bytes that the running round covers, by connection; None between rounds.
        self._covered: dict[Connection, int] | None = None
        self._answers = b""

    def run(self) -> None:
        """Raises OSError when the server has closed the relay's own connection."""
        while True:
            for descriptor, _ in self._poller.poll(self._begin_round_if_due()):
                if descriptor in self._connections:
                    self._serve(descriptor)
                elif descriptor == self._own.fileno():
                    self._read_answers()
                elif descriptor == self._listener.fileno():
                    self._accept()

    def close(self) -> None:
        for connection in self._connections.values():
            connection.close()

    def _accept(self) -> None:
        with suppress(OSError), ExitStack() as unless_connected:
            client = unless_connected.enter_context(self._listener.accept()[0])
            server = unless_connected.enter_context(socket.socket(socket.AF_UNIX))
            server.connect(self._own.getpeername())
            client.setblocking(False)
            server.setblocking(False)
            connection = Connection(client, server, self._poller)
            self._connections |= dict.fromkeys(connection.ends, connection)
            unless_connected.pop_all()

    def _serve(self, descriptor: int) -> None:
        connection = self._connections[descriptor]
        replies = connection.replies
        before = len(replies.data)
        connection.receive(connection.ends[descriptor])
        if len(replies.data) > before:
            self._waiting.setdefault(connection, time.monotonic())
            # For a client that monitors the server, each round would cause the next one.
            if not replies.data.endswith(_ECHO):
                self._next_round = 0
        self._send(connection)

    def _send(self, connection: Connection) -> None:
        connection.send()
        if not connection.is_open:
            self._drop(connection)

    def _drop(self, connection: Connection) -> None:
        connection.close()
        self._waiting.pop(connection, None)
        for descriptor in connection.ends:
            del self._connections[descriptor]

    def _begin_round_if_due(self) -> float | None:
        """Returns the seconds until that is to be asked again; None: after the next event."""
        if self._covered is not None or not self._connections:
            return None
        now = time.monotonic()
        if now < self._next_round:
            return self._next_round - now
        self._own.sendall(_ROUND)
        self._covered = {
            connection: len(connection.replies.data) - connection.replies.cleared
            for connection in self._waiting
        }
        self._next_round = now + _IDLE_INTERVAL
        return None

    def _read_answers(self) -> None:
        self._answers += _receive(self._own)
        if self._answers.count(b"\n") < _ROUND.count(b"\n"):
            return
        published, replicas = self._answers.splitlines()
        covered = self._covered or {}
        self._answers = b""
        self._covered = None
        # During a long script, the first command may be refused, and the second one accepted.
        if published.startswith(b":") and replicas.startswith(b":") and replicas != b":0":
            self._clear(covered)
        else:
            self._retry()

    def _clear(self, covered: dict[Connection, int]) -> None:
        now = time.monotonic()
        for connection, length in covered.items():
            if not connection.is_open:
                continue
            replies = connection.replies
            replies.cleared += length
            if replies.cleared == len(replies.data):
                del self._waiting[connection]
            else:
                self._waiting[connection] = now
            self._send(connection)

    def _retry(self) -> None:
        now = time.monotonic()
        self._next_round = now + _RETRY_INTERVAL
        for connection, since in list(self._waiting.items()):
            if now - since > PATIENCE:
                self._drop(connection)


def _receive(own: socket.socket) -> bytes:
    answer = own.recv(4096)
    if not answer:
        raise ConnectionResetError
    return answer


def serve(member: Member) -> None:
    """Relay until the server closes the relay's own connection, or cannot be reached.  Raises OSError."""
    with (
        socket.socket(socket.AF_UNIX) as own,
        socket.socket(socket.AF_UNIX) as listener,
        select.epoll() as poller,
    ):
        own.connect(member.server_socket)
        own.sendall(f"AUTH {' '.join(administrator(member))}\r\n".encode())
        if not _receive(own).startswith(b"+OK"):
            raise ConnectionRefusedError

        # Only now: a server that runs without a relay has this path itself.
        with suppress(FileNotFoundError):
            os.unlink(member.proxy_socket)
        listener.bind(member.proxy_socket)
        listener.listen(socket.SOMAXCONN)
        listener.setblocking(False)

        relay = Relay(own, listener, poller)
        try:
            relay.run()
        finally:
            relay.close()


def main(arguments: list[str]) -> int:
    [redis_id] = arguments
    # Like the server's own socket, this one is open to the proxy.  Clients need the password.
    os.umask(0o111)
    while (member := Member.load(redis_id)).has_relay or os.path.exists(member.server_socket):
        with suppress(OSError):
            serve(member)
        time.sleep(_RETRY_INTERVAL)
    return 0

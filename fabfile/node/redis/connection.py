"""A client's connection through the relay: two sockets, and the bytes on their way between them."""

import select
import socket
from contextlib import suppress

_CHUNK = 1 << 17  # bytes
# The bytes that are kept for each direction.  Beyond that, the sender waits, and the server's limits apply.
_MOST_KEPT = 1 << 20


class Flow:
    """One direction of a connection.  The first `cleared` of its bytes may be passed on."""

    def __init__(self, source: socket.socket, target: socket.socket) -> None:
        self.source = source
        self.target = target
        self.data = bytearray()
        self.cleared = 0
        self.has_ended = False

    def receive(self) -> None:
        try:
            chunk = self.source.recv(_CHUNK)
        except BlockingIOError:
            return
        except OSError:
            chunk = b""
        self.data += chunk
        self.has_ended = not chunk

    def send(self) -> None:
        """Pass on what the target takes without waiting.  Raises OSError if it is gone."""
        if self.cleared:
            with suppress(BlockingIOError):
                sent = self.target.send(self.data[: min(self.cleared, _CHUNK)])
                del self.data[:sent]
                self.cleared -= sent

    def has_room(self) -> bool:
        return not self.has_ended and len(self.data) < _MOST_KEPT

    def is_done(self) -> bool:
        return self.has_ended and not self.data


class Connection:
    """A client's connection to the relay, and the relay's connection to the server for that client."""

    def __init__(self, client: socket.socket, server: socket.socket, poller: select.epoll) -> None:
        self.requests = Flow(client, server)
        self.replies = Flow(server, client)
        self.is_open = True
        self.ends = {client.fileno(): client, server.fileno(): server}
        self._poller = poller
        self._awaited = {client: 0, server: 0}
        self._watch()

    def receive(self, end: socket.socket) -> None:
        flow = self.requests if end is self.requests.source else self.replies
        if flow.has_room():
            flow.receive()
        self.requests.cleared = len(self.requests.data)

    def send(self) -> None:
        """Pass on all requests, and the cleared replies.  Closes the connection after the last reply."""
        try:
            self.requests.send()
            if self.requests.is_done():
                # Such a client may still wait for its replies.
                self.requests.target.shutdown(socket.SHUT_WR)
        except OSError:
            # The server's last replies may say why it has closed the connection.
            self.requests.data.clear()
            self.requests.cleared = 0

        try:
            self.replies.send()
        except OSError:
            self.close()
            return
        if self.replies.is_done():
            self.close()
        else:
            self._watch()

    def close(self) -> None:
        self.is_open = False
        for end in self._awaited:
            end.close()

    def _watch(self) -> None:
        self._await(self.requests, self.replies)
        self._await(self.replies, self.requests)

    def _await(self, incoming: Flow, outgoing: Flow) -> None:
        """Tell the poller what one socket waits for.  Even without events, it would report a closed peer."""
        end = incoming.source
        events = (select.EPOLLIN if incoming.has_room() else 0) | (select.EPOLLOUT if outgoing.cleared else 0)
        before = self._awaited[end]
        if events == before:
            return
        self._awaited[end] = events
        if not before:
            self._poller.register(end, events)
        elif events:
            self._poller.modify(end, events)
        else:
            self._poller.unregister(end)

"""Visitors who never repeat a request by themselves, and who can give one up."""

import socket
from collections.abc import Callable
from contextlib import suppress

from .shop import DOMAIN, Shop

# RFC 9113, section 6.
DATA, HEADERS, RST_STREAM, SETTINGS, WINDOW_UPDATE = 0, 1, 3, 4, 8
END_STREAM, END_HEADERS = 1, 4
CANCEL = 8
LARGEST_FRAME = 16384
# The statuses in the static table of RFC 7541.
INDEXED = {0x88: 200, 0x8C: 400, 0x8D: 404, 0x8E: 500}


class Http1:
    def __init__(self, shop: Shop) -> None:
        self._connection = shop.connect()

    def send(self, method: str, path: str, body: bytes = b"") -> None:
        self._connection.request(method, path, body or None)

    def status(self) -> int:
        """That of the response; 0 if the proxy hangs up, after which a browser would ask again."""
        with suppress(ConnectionError):
            response = self._connection.getresponse()
            response.read()
            return response.status
        return 0

    def give_up(self) -> None:
        self.close()

    def close(self) -> None:
        self._connection.close()


class Http2:
    """Like a browser, it keeps its connection when it gives a request up."""

    def __init__(self, shop: Shop) -> None:
        self._socket: socket.socket = shop.proxies[0].connect_http2(DOMAIN)
        self._input = self._socket.makefile("rb")
        self._socket.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        self._write(SETTINGS, 0, 0, b"")
        self._stream = -1

    def send(self, method: str, path: str, body: bytes = b"") -> None:
        self._stream += 2
        fields = {":method": method, ":scheme": "https", ":authority": DOMAIN, ":path": path}
        if body:
            fields["content-length"] = str(len(body))
        block = b"".join(b"\0" + _literal(name) + _literal(value) for name, value in fields.items())
        self._write(HEADERS, END_HEADERS | (0 if body else END_STREAM), self._stream, block)

        window = 65535
        while body:
            part, body = body[:LARGEST_FRAME], body[LARGEST_FRAME:]
            while window < len(part):
                window += int.from_bytes(self._read(WINDOW_UPDATE)[1])
            window -= len(part)
            self._write(DATA, 0 if body else END_STREAM, self._stream, part)

    def status(self) -> int:
        """That of the response; 0 if the proxy resets the stream, after which a browser may ask again."""
        kind, block = self._read(HEADERS, RST_STREAM)
        if kind == RST_STREAM:
            return 0
        block = block.removeprefix(b"\x20")  # the size of the dynamic table
        return INDEXED.get(block[0]) or int(block[2:5])

    def give_up(self) -> None:
        self._write(RST_STREAM, 0, self._stream, CANCEL.to_bytes(4))

    def close(self) -> None:
        self._input.close()
        self._socket.close()

    def _write(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        self._socket.sendall(len(payload).to_bytes(3) + bytes([kind, flags]) + stream.to_bytes(4) + payload)

    def _read(self, *kinds: int) -> tuple[int, bytes]:
        """The kind and the payload of the request's next frame of those kinds."""
        while True:
            header = self._input.read(9)
            payload = self._input.read(int.from_bytes(header[:3]))
            if header[3] in kinds and int.from_bytes(header[5:]) == self._stream:
                return header[3], payload


def _literal(text: str) -> bytes:
    return bytes([len(text)]) + text.encode()


PROTOCOLS: dict[str, Callable[[Shop], Http1 | Http2]] = {"HTTP/1.1": Http1, "HTTP/2": Http2}

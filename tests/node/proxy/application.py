"""A copy of a web application, which shows what reaches it."""

import json
import select
import socket
import struct
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

# What the copy sends for these paths, before it hangs up.
BROKEN = {
    "/junk": b"hello\r\n\r\n",
    "/half-head": b"HTTP/1.1 200 OK\r\nA",
    "/short-body": b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nab",
    "/no-last-chunk": b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n",
}


class Copy(ThreadingHTTPServer):
    """A request for /held sets `reached`, and waits for `release`.  /events sends an event for each step.

    `status` is that of its responses.  With `is_impatient`, it ends each idle connection just as the next
    request arrives.  /hang-up and /reset end as a crash does.  /poll and /silence wait for their client to
    leave, and then set `abandoned`.  /stream sets `reached` after the first chunk of its body.
    """

    request_queue_size = 128

    def __init__(self, node: str) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.node = node
        self.port = str(self.server_port)
        self.reached = threading.Event()
        self.release = threading.Event()
        self.abandoned = threading.Event()
        self.status = 200
        self.is_impatient = False
        self.gets = 0
        self.posts = 0
        self.step = threading.Semaphore(0)

    def start(self) -> None:
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()

    @contextmanager
    def busy(self) -> Iterator[None]:
        """Accept no connection, like a server whose only thread is busy and whose backlog is full."""
        self.shutdown()
        self.socket.listen(0)
        try:
            with socket.create_connection(("127.0.0.1", self.server_port)):
                yield
        finally:
            self.socket.listen(self.request_queue_size)
            self.start()

    def handle_error(self, *_: object) -> None:
        """The proxy resets connections that it no longer needs."""


class _Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Copy

    def handle(self) -> None:
        if self.server.is_impatient:
            self.handle_one_request()
            self.rfile.peek()
        else:
            super().handle()

    def log_message(self, *_: object) -> None:
        pass

    def do_GET(self) -> None:
        if self.path == "/events":
            self._stream_events()
            return
        self.server.gets += 1
        if self.path == "/held":
            self.server.reached.set()
            self.server.release.wait(60)
        self._finish()

    def do_POST(self) -> None:
        if self.path == "/too-large":
            self.close_connection = True
            self._respond(413)
            self.rfile.read()  # RFC 9112, 9.6: a reset could erase the response
            return
        self.server.posts += 1
        if self.path == "/held":
            self.server.reached.set()
            self.server.release.wait(60)
        if "Content-Length" in self.headers:
            self.rfile.read(int(self.headers["Content-Length"]))
        else:
            while self.rfile.readline() not in (b"\r\n", b""):  # the line after the last chunk
                if self.path == "/stream":
                    self.server.reached.set()
        self._finish()

    def _finish(self) -> None:
        if self.path in ("/hang-up", "/reset"):
            self._crash()
        elif self.path in BROKEN:
            self.close_connection = True
            self.wfile.write(BROKEN[self.path])
        elif self.path in ("/poll", "/silence"):
            self._await_departure()
        else:
            self._respond(self.server.status)

    def _crash(self) -> None:
        self.close_connection = True
        if self.path == "/reset":
            self.connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            self.rfile.close()
            self.connection.close()

    def _await_departure(self) -> None:
        self.close_connection = True
        if self.path == "/silence":
            self.send_response(200)
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
        self.server.reached.set()
        if select.select([self.connection], [], [], 30)[0]:
            self.server.abandoned.set()

    def _respond(self, status: int) -> None:
        headers = {name.lower(): value for name, value in self.headers.items()}
        body = json.dumps({"node": self.server.node, "headers": headers}).encode()
        self.send_response(status)
        if self.path == "/login":
            for number in range(8):
                self.send_header("Set-Cookie", f"part{number}={'~' * 4090}")
        if self.close_connection:
            self.send_header("Connection", "close")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def _stream_events(self) -> None:
        self.send_response(200)
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        for _ in range(5):
            self.server.step.acquire(timeout=20)
            self.wfile.write(b"8\r\ndata: x\n\r\n")
        self.wfile.write(b"0\r\n\r\n")


@contextmanager
def copy(node: str) -> Iterator[Copy]:
    with Copy(node) as server:
        server.start()
        try:
            yield server
        finally:
            server.release.set()
            server.shutdown()

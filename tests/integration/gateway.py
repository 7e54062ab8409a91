"""The way to a distant S3 server: it counts the requests, and throttles them on demand."""

import ssl
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from dataclasses import dataclass, field
from http.client import HTTPSConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from .minio import BUCKET, PORT, Minio

_THROTTLED = b"<Error><Code>TooManyRequests</Code><Message>Reduce your request rate.</Message></Error>"


@dataclass(frozen=True)
class Request:
    method: str
    path: str


@dataclass
class Gateway:
    """`throttles` gets the method and the path, and chooses the answer 429."""

    server: Minio
    port: int = 0
    throttles: Callable[[str, str], bool] = lambda method, path: False
    requests: list[Request] = field(default_factory=list)

    def place(self, folder: str) -> str:
        return f"s3://{BUCKET}/{folder}?endpoint={self.server.address}:{self.port}"

    def count(self, method: str) -> int:
        return sum(request.method == method for request in self.requests)


def _handler(way: Gateway) -> type[BaseHTTPRequestHandler]:
    trust = ssl.create_default_context(cafile=way.server.folder / "ca.crt")

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True
        upstream: HTTPSConnection

        def handle(self) -> None:
            with closing(HTTPSConnection(way.server.address, PORT, context=trust)) as self.upstream:
                super().handle()

        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if way.throttles(self.command, self.path):
                self.answer(429, [("Content-Length", str(len(_THROTTLED)))], _THROTTLED)
                return
            self.upstream.request(self.command, self.path, body, dict(self.headers))
            response = self.upstream.getresponse()
            content = response.read()
            headers = [header for header in response.getheaders() if header[0] != "Transfer-Encoding"]
            if response.chunked:
                headers.append(("Content-Length", str(len(content))))
            self.answer(response.status, headers, content)

        def answer(self, status: int, headers: list[tuple[str, str]], content: bytes) -> None:
            way.requests.append(Request(self.command, self.path))
            self.send_response_only(status)
            for name, value in headers:
                self.send_header(name, value)
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(content)

        do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = forward  # noqa: N815  # http.server's names

    return Handler


@contextmanager
def gateway(server: Minio) -> Iterator[Gateway]:
    """It has the server's address and certificate, and another port."""
    way = Gateway(server)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(server.folder / "public.crt", server.folder / "private.key")
    with ThreadingHTTPServer((server.address, 0), _handler(way)) as listener:
        listener.socket = context.wrap_socket(listener.socket, server_side=True)
        way.port = listener.server_port
        threading.Thread(target=listener.serve_forever, daemon=True).start()
        try:
            yield way
        finally:
            listener.shutdown()

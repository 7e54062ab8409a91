"""Real receivers of alerts on this host: an HTTP server and a mail server."""

import email
import email.policy
import json
import socket
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from email.message import EmailMessage
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from aiosmtpd.controller import Controller


@dataclass(frozen=True)
class Request:
    """A request that was accepted; `time` is that of its arrival, in seconds since 1970."""

    time: float
    client: str
    path: str
    headers: dict[str, str]
    body: Any


@dataclass
class Webhook:
    """An HTTP server, which answers with `status`."""

    port: int = 0
    status: int = 200
    requests: list[Request] = field(default_factory=list)

    def at(self, path: str, since: float = 0) -> list[Request]:
        return [request for request in self.requests if request.path == path and request.time >= since]


@contextmanager
def webhook(address: str) -> Iterator[Webhook]:
    receiver = Webhook()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            if receiver.status == 200:
                body = json.loads(content) if content else None
                request = Request(time.time(), self.client_address[0], self.path, dict(self.headers), body)
                receiver.requests.append(request)
            self.send_response(receiver.status)
            self.end_headers()

        def do_GET(self) -> None:
            self.do_POST()

        def log_message(self, format: str, *args: object) -> None:
            pass

    with ThreadingHTTPServer((address, 0), Handler) as server:
        receiver.port = server.server_port
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield receiver
        finally:
            server.shutdown()


@dataclass
class Mailbox:
    """The mails that a server has accepted."""

    port: int
    mails: list[EmailMessage] = field(default_factory=list)

    async def handle_DATA(self, server: object, session: object, envelope: Any) -> str:  # noqa: N802
        self.mails.append(email.message_from_bytes(envelope.content, policy=email.policy.default))
        return "250 OK"

    @property
    def subjects(self) -> list[str]:
        return [str(mail["Subject"]) for mail in self.mails]


@contextmanager
def mail_server(address: str, **options: Any) -> Iterator[Mailbox]:
    """`options` are those of aiosmtpd's Controller."""
    mailbox = Mailbox(free_port(address))
    controller = Controller(mailbox, hostname=address, port=mailbox.port, ready_timeout=60, **options)
    controller.start()
    try:
        yield mailbox
    finally:
        controller.stop()


def free_port(address: str) -> int:
    with socket.create_server((address, 0)) as probe:
        return int(probe.getsockname()[1])

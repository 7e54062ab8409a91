"""Real receivers of alerts on this host: an HTTP server and a mail server."""

import email
import email.policy
import json
import socket
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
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
    """An HTTP server, which answers with `status`, `headers` and `body` after `delay` seconds.

    It answers 400 to a request that contains `poison`.  `attempts` also counts those that it has refused.
    """

    port: int = 0
    status: int = 200
    headers: dict[str, str] = field(default_factory=dict)
    body: str = ""
    delay: float = 0
    poison: str = ""
    attempts: int = 0
    requests: list[Request] = field(default_factory=list)

    def at(self, path: str, since: float = 0) -> list[Request]:
        return [request for request in self.requests if request.path == path and request.time >= since]


@contextmanager
def webhook(address: str) -> Iterator[Webhook]:
    receiver = Webhook()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            content = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            receiver.attempts += 1
            is_poisoned = receiver.poison and receiver.poison.encode() in content
            status = 400 if is_poisoned else receiver.status
            if status == 200:
                body = json.loads(content) if content else None
                request = Request(time.time(), self.client_address[0], self.path, dict(self.headers), body)
                receiver.requests.append(request)
            time.sleep(receiver.delay)
            with suppress(ConnectionError):  # the client has given up
                self.send_response(status)
                for name, value in receiver.headers.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(receiver.body.encode())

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
    """The mails that a server has accepted.

    refusals  its answers to some recipients, by address
    verdict   its answer to a mail
    inboxes   the subjects that each recipient has got
    """

    port: int
    mails: list[EmailMessage] = field(default_factory=list)
    refusals: dict[str, str] = field(default_factory=dict)
    verdict: str = "250 OK"
    inboxes: dict[str, list[str]] = field(default_factory=dict)

    async def handle_RCPT(  # noqa: N802
        self, server: object, session: object, envelope: Any, address: str, options: object
    ) -> str:
        if address not in self.refusals:
            envelope.rcpt_tos.append(address)
        return self.refusals.get(address, "250 OK")

    async def handle_DATA(self, server: object, session: object, envelope: Any) -> str:  # noqa: N802
        if self.verdict.startswith("2"):
            mail = email.message_from_bytes(envelope.content, policy=email.policy.default)
            self.mails.append(mail)
            for address in envelope.rcpt_tos:
                self.inboxes.setdefault(address, []).append(str(mail["Subject"]))
        return self.verdict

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

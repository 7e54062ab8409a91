"""Delivers one message.  A process of its own cannot hold up the monitor, and keeps TLS out of its memory.

events.send              reads the cluster, a receiver and a message as JSON; prints why it failed
events.send test ID      sends a test message to that receiver
events.send connect ID   only connects to it
"""

import base64
import http.client
import json
import os
import signal
import smtplib
import socket
import ssl
import subprocess
import sys
import tempfile
import time
from contextlib import closing, suppress
from email.message import EmailMessage
from email.utils import formatdate
from typing import NoReturn
from urllib.parse import unquote, urlsplit

from .. import corosync
from ..commands import one_line
from . import payloads, settings
from .settings import Receiver
from .state import Message, instance

_TIMEOUT = 10  # seconds for each answer
LONGEST = 30  # seconds for the whole delivery
_PORTS = {"http": 80, "https": 443, "smtp": 25, "smtps": 465}


class Refused(Exception):
    """A receiver has not accepted a message."""


def _server(receiver: Receiver) -> tuple[str, int]:
    url = urlsplit(receiver.url)
    return url.hostname or "", url.port or _PORTS[url.scheme]


def _request(receiver: Receiver, payload: object = None) -> None:
    """POST a payload, or GET without one.  A redirection is a failure: it would lose the payload."""
    url = urlsplit(receiver.url)
    headers = {"User-Agent": "sirikata-cluster"}
    if url.username is not None:
        login = f"{unquote(url.username)}:{unquote(url.password or '')}"
        headers["Authorization"] = f"Basic {base64.b64encode(login.encode()).decode()}"
    path = (url.path or "/") + (f"?{url.query}" if url.query else "")

    kind = http.client.HTTPSConnection if url.scheme == "https" else http.client.HTTPConnection
    with closing(kind(*_server(receiver), timeout=_TIMEOUT)) as connection:
        if payload is None:
            connection.request("GET", path, headers=headers)
        else:
            connection.request(
                "POST", path, json.dumps(payload), {**headers, "Content-Type": "application/json"}
            )
        with connection.getresponse() as response:
            if not 200 <= response.status < 300:
                raise Refused(f"HTTP {response.status} {response.reason}")


def _letter(cluster: str, receiver: Receiver, message: Message) -> EmailMessage:
    sender = receiver.sender or receiver.mail[0]
    thread = f"{message.id}.{receiver.id}.{cluster}@{sender.rpartition('@')[2]}"
    letter = EmailMessage()
    letter["From"] = sender
    letter["To"] = ", ".join(receiver.mail)
    letter["Subject"] = payloads.headline(cluster, message)
    letter["Date"] = formatdate(message.time)
    letter["Message-ID"] = f"<{message.status}.{thread}>"
    if message.status == "resolved":
        letter["In-Reply-To"] = f"<firing.{thread}>"
    letter["Auto-Submitted"] = "auto-generated"  # RFC 3834: no out-of-office replies
    letter.set_content(payloads.mail_body(cluster, message))
    return letter


def _mail(cluster: str, receiver: Receiver, message: Message) -> None:
    url = urlsplit(receiver.url)
    context = ssl.create_default_context()
    server: smtplib.SMTP
    if url.scheme == "smtps":
        server = smtplib.SMTP_SSL(*_server(receiver), timeout=_TIMEOUT, context=context)
    else:
        server = smtplib.SMTP(*_server(receiver), timeout=_TIMEOUT)

    with closing(server):
        server.ehlo_or_helo_if_needed()
        if url.scheme == "smtp" and server.has_extn("starttls"):
            if url.username is None:
                # As between mail servers, which mostly sign their own certificates: RFC 7435.
                context.check_hostname = False
                context.verify_mode = ssl.CERT_NONE
            server.starttls(context=context)
        elif url.scheme == "smtp" and url.username is not None:
            raise Refused("the server offers no STARTTLS, so it does not get the password")
        if url.username is not None:
            server.login(unquote(url.username), unquote(url.password or ""))
        server.send_message(_letter(cluster, receiver, message))
        with suppress(OSError):  # it has the message
            server.quit()


def _run(cluster: str, receiver: Receiver, message: Message) -> None:
    values = payloads.plain(cluster, message)
    variables = {f"ALERT_{name.upper()}": value for name, value in values.items()}
    environment = {"PATH": os.environ.get("PATH", os.defpath), **receiver.variables, **variables}
    # A file, since the end of a pipe would wait for what the command leaves running.
    with tempfile.TemporaryFile(dir="/run" if os.geteuid() == 0 else None) as output:
        process = subprocess.Popen(
            ["/bin/sh", "-c", receiver.command],
            stdin=subprocess.PIPE,
            stdout=output,
            stderr=output,
            cwd="/",
            env=environment,
            start_new_session=True,
        )
        with process:
            try:
                process.communicate(f"{json.dumps(values)}\n".encode())
            except TimeoutError:
                os.killpg(process.pid, signal.SIGKILL)
                raise
        output.seek(max(0, output.tell() - 100_000))
        text = output.read().decode(errors="replace")

    if process.returncode:
        for secret in receiver.variables.values():
            text = text.replace(secret, "…")
        raise Refused(f"the command exited with {process.returncode}: {one_line(text)}".removesuffix(": "))


def deliver(cluster: str, receiver: Receiver, message: Message | None) -> str:
    """Send a message; without one, only connect.  Returns why that failed, without any secret, or nothing."""
    try:
        if receiver.kind == "heartbeat":
            _request(receiver)
        elif message is None:
            if receiver.url:
                socket.create_connection(_server(receiver), _TIMEOUT).close()
        elif receiver.kind == "webhook":
            _request(receiver, payloads.for_webhook(receiver.format, cluster, message))
        elif receiver.kind == "mail":
            _mail(cluster, receiver, message)
        else:
            _run(cluster, receiver, message)
    except (Refused, OSError, ValueError, http.client.HTTPException) as error:
        place = "{}:{}: ".format(*_server(receiver)) if receiver.url else ""
        return place + one_line(_reason(error))
    return ""


def _reason(error: Exception) -> str:
    if isinstance(error, smtplib.SMTPResponseException):
        text = error.smtp_error
        return f"SMTP {error.smtp_code} {text.decode(errors='replace') if isinstance(text, bytes) else text}"
    if isinstance(error, smtplib.SMTPRecipientsRefused):
        code, text = next(iter(error.recipients.values()))
        return f"SMTP {code} {text.decode(errors='replace')}"
    return getattr(error, "strerror", None) or str(error) or type(error).__name__


def _give_up(*_: object) -> NoReturn:
    raise TimeoutError(f"no result within {LONGEST} s")


def _test(action: str, receiver_id: str) -> str:
    known = settings.read()
    for receiver in (*known.receivers, known.heartbeat):
        if receiver and receiver.id == receiver_id:
            now = time.time()
            text = f"this is a test, sent by {corosync.own_name() or socket.gethostname()}"
            message = Message(
                receiver_id, f"test-{int(now * 1000)}", "firing", "test", "cluster", "info", text, now, now
            )
            return deliver(corosync.cluster_name(), receiver, message if action == "test" else None)
    return "the node does not know this receiver"


def main(arguments: list[str]) -> int:
    signal.signal(signal.SIGALRM, _give_up)
    signal.alarm(LONGEST)
    if arguments:
        error = _test(*arguments)
    else:
        job = json.load(sys.stdin)
        message = instance(Message, job["message"]) if job["message"] else None
        error = deliver(job["cluster"], instance(Receiver, job["receiver"]), message)
    signal.alarm(0)
    sys.stdout.write(error)
    return 1 if error else 0

"""Makes one delivery.  A process of its own cannot hold up the monitor, and keeps TLS out of its memory.

events.send              reads the cluster, a receiver and an Attempt as JSON; prints the refusals as JSON
events.send test ID      sends a test message to that receiver; prints why that failed
events.send connect ID   only connects to it
"""

import http.client
import json
import os
import re
import signal
import socket
import subprocess
import sys
import tempfile
import time
from dataclasses import asdict, replace
from typing import NoReturn
from urllib.parse import unquote, urlsplit

from ... import corosync
from ...commands import one_line
from ...shared.alerts import Receiver
from .. import settings, spool
from ..settings import CONNECT_TIMEOUT, server_of
from ..state import Message, instance
from . import mail, payloads, webhook
from .refusals import Refusal, Refused
from .retries import Attempt, attempt_from_json

LONGEST = 30  # seconds for the whole delivery
_LONGEST_REASON = 300  # characters
_SHORTEST_TOKEN = 8  # a shorter part of a URL is a word such as `hooks`


def deliver(cluster: str, receiver: Receiver, attempt: Attempt) -> list[Refusal]:
    """Make an attempt.  Returns why it failed, without any secret; nothing if it succeeded."""
    try:
        refusals = _send(cluster, receiver, attempt)
    except Refused as error:
        refusals = [error.refusal]
    except (OSError, ValueError, http.client.HTTPException) as error:
        reason = getattr(error, "strerror", None) or str(error) or type(error).__name__
        refusals = [Refusal("unavailable", reason)]
    return [replace(refusal, reason=_public(refusal.reason, receiver)) for refusal in refusals]


def _send(cluster: str, receiver: Receiver, attempt: Attempt) -> list[Refusal]:
    message = attempt.message
    if receiver.kind == "heartbeat":
        webhook.request(receiver)
    elif attempt.reminders:
        webhook.request(receiver, payloads.alertmanager(cluster, attempt.reminders, time.time()))
    elif message is None:
        if receiver.url:
            socket.create_connection(server_of(receiver), CONNECT_TIMEOUT).close()
    elif receiver.kind == "webhook":
        webhook.request(receiver, payloads.for_webhook(receiver.format, cluster, message, time.time()))
    elif receiver.kind == "mail":
        return mail.send(cluster, receiver, message, attempt.recipients or receiver.mail)
    else:
        _run(cluster, receiver, message)
    return []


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
            except TimeoutError as error:
                os.killpg(process.pid, signal.SIGKILL)
                raise Refused("unanswered", str(error)) from error
        output.seek(max(0, output.tell() - 100_000))
        text = output.read().decode(errors="replace")

    if process.returncode:
        last_lines = one_line(_masked(text, receiver))[-_LONGEST_REASON // 2 :]
        reason = f"the command exited with {process.returncode}: {last_lines}"
        raise Refused("unavailable", reason.removesuffix(": "))


def _public(reason: str, receiver: Receiver) -> str:
    """A reason as one line for everybody, with the server that it concerns."""
    place = "{}:{}: ".format(*server_of(receiver)) if receiver.url else ""
    return place + one_line(" ".join(_masked(reason, receiver).split())[:_LONGEST_REASON])


def _masked(text: str, receiver: Receiver) -> str:
    """A text without the secrets of a receiver.  Servers like to repeat the path in their errors."""
    url = urlsplit(receiver.url)
    tokens = re.split("[/?&=]", f"{url.path}?{url.query}")
    parts = [url.password or "", *(token for token in tokens if len(token) >= _SHORTEST_TOKEN)]
    parts += [part for part in (url.path, url.query) if part != "/"]
    secrets = {*receiver.variables.values(), *parts, *map(unquote, parts)}
    for secret in sorted(filter(None, secrets), key=len, reverse=True):
        text = text.replace(secret, "…")
    return text


def _give_up(*_: object) -> NoReturn:
    raise TimeoutError(f"no result within {LONGEST} s")


def _test(action: str, receiver_id: str) -> str:
    """Why the test failed; empty if it succeeded."""
    receiver = settings.read().by_id.get(receiver_id)
    if receiver is None:
        return "the node does not know this receiver"

    now = time.time()
    text = f"this is a test, sent by {corosync.own_name() or socket.gethostname()}"
    message = Message(
        receiver_id, f"test-{int(now * 1000)}", "firing", "test", "cluster", "info", text, now, now
    )
    refusals = deliver(corosync.cluster_name(), receiver, Attempt(message if action == "test" else None))
    if action == "test" and not refusals:
        spool.notify(f"tested {receiver_id}")
    return "; ".join(refusal.reason for refusal in refusals)


def main(arguments: list[str]) -> int:
    signal.signal(signal.SIGALRM, _give_up)
    signal.alarm(LONGEST)
    if arguments:
        output = _test(*arguments)
    else:
        job = json.load(sys.stdin)
        refusals = deliver(job["cluster"], instance(Receiver, job["receiver"]), attempt_from_json(job))
        output = json.dumps([asdict(refusal) for refusal in refusals]) if refusals else ""
    signal.alarm(0)
    sys.stdout.write(output)
    return 1 if output else 0

"""Delivery by SMTP, with the answer for each recipient: RFC 5321."""

import base64
import smtplib
import ssl
from collections.abc import Sequence
from contextlib import closing, suppress
from email.message import EmailMessage
from email.policy import SMTP
from email.utils import formatdate
from urllib.parse import unquote, unquote_to_bytes, urlsplit

from ... import tls
from ...shared.alerts import Receiver
from ..settings import CONNECT_TIMEOUT, server_of
from ..state import Message
from . import payloads
from .refusals import Cause, Refusal, Refused

_Reply = tuple[int, bytes]

_CONTINUE = 334
_LOGIN_REQUIRED = 530


def send(cluster: str, receiver: Receiver, message: Message, recipients: Sequence[str]) -> list[Refusal]:
    """Send one mail.  Returns the refusals of single recipients.  Raises Refused, OSError."""
    try:
        with closing(_connect(receiver)) as server:
            _secure(server, receiver)
            _require(server.mail(_sender(receiver)), "denied")
            refusals = _name_recipients(server, recipients)
            if len(refusals) < len(recipients):
                _transfer(server, _letter(cluster, receiver, message))
            with suppress(OSError):  # it has the message
                server.quit()
    except smtplib.SMTPResponseException as error:
        reply = (error.smtp_code, error.smtp_error)
        raise Refused(_cause(error.smtp_code, "denied"), _reason(*reply)) from error
    return refusals


def _connect(receiver: Receiver) -> smtplib.SMTP:
    if urlsplit(receiver.url).scheme == "smtps":
        context = tls.outside_context()
        return smtplib.SMTP_SSL(*server_of(receiver), timeout=CONNECT_TIMEOUT, context=context)
    return smtplib.SMTP(*server_of(receiver), timeout=CONNECT_TIMEOUT)


def _secure(server: smtplib.SMTP, receiver: Receiver) -> None:
    """Start TLS if the server offers it, and log in if the URL has a user."""
    url = urlsplit(receiver.url)
    assert server.sock
    server.sock.settimeout(None)  # the caller limits the whole delivery
    server.ehlo_or_helo_if_needed()

    if url.scheme == "smtp" and server.has_extn("starttls"):
        context = tls.outside_context()
        if url.username is None:
            # As between mail servers, which mostly sign their own certificates: RFC 7435.
            context.check_hostname = False
            context.verify_mode = ssl.CERT_NONE
        server.starttls(context=context)
        server.ehlo_or_helo_if_needed()
    elif url.scheme == "smtp" and url.username is not None:
        raise Refused("denied", "the server offers no STARTTLS, so it does not get the password")

    if url.username is not None:
        _log_in(server, url.username, url.password or "")


def _log_in(server: smtplib.SMTP, user: str, password: str) -> None:
    """Both are encoded as in a URL.

    smtplib's login() takes only ASCII, although RFC 4616 has UTF-8, and tries a wrong password with every
    mechanism.
    """
    mechanisms = server.esmtp_features.get("auth", "").upper().split()
    if "PLAIN" in mechanisms:
        _require(server.docmd("AUTH PLAIN", _base64(f"\0{user}\0{password}")), "denied")
    elif "LOGIN" in mechanisms:
        reply = server.docmd("AUTH LOGIN")
        for answer in (user, password):
            if reply[0] == _CONTINUE:
                reply = server.docmd(_base64(answer))
        _require(reply, "denied")
    elif unquote(user + password).isascii():
        server.login(unquote(user), unquote(password))
    else:
        raise Refused("denied", "the server offers neither AUTH PLAIN nor AUTH LOGIN, which this login needs")


def _base64(quoted: str) -> str:
    return base64.b64encode(unquote_to_bytes(quoted)).decode()


def _name_recipients(server: smtplib.SMTP, recipients: Sequence[str]) -> list[Refusal]:
    refusals = []
    for recipient in recipients:
        code, text = server.rcpt(recipient)
        if code == _LOGIN_REQUIRED:
            raise Refused("denied", _reason(code, text))
        if not 200 <= code < 300:
            reason = f"{recipient}: {_reason(code, text)}"
            refusals.append(Refusal(_cause(code, "rejected"), reason, recipient=recipient))
    return refusals


def _transfer(server: smtplib.SMTP, letter: EmailMessage) -> None:
    try:
        reply = server.data(letter.as_bytes())
    except smtplib.SMTPServerDisconnected as error:
        raise Refused("unanswered", str(error)) from error
    _require(reply, "rejected")


def _require(reply: _Reply, if_permanent: Cause) -> None:
    code, text = reply
    if not 200 <= code < 300:
        raise Refused(_cause(code, if_permanent), _reason(code, text))


def _cause(code: int, if_permanent: Cause) -> Cause:
    return if_permanent if code >= 500 else "unavailable"


def _reason(code: int, text: bytes | str) -> str:
    return f"SMTP {code} {text.decode(errors='replace') if isinstance(text, bytes) else text}"


def _sender(receiver: Receiver) -> str:
    return receiver.sender or receiver.mail[0]


def _letter(cluster: str, receiver: Receiver, message: Message) -> EmailMessage:
    sender = _sender(receiver)
    thread = f"{message.id}.{receiver.id}.{cluster}@{sender.rpartition('@')[2]}"
    # The longest lines that RFC 5322 allows: Python would encode a longer In-Reply-To, and break the thread.
    letter = EmailMessage(SMTP.clone(cte_type="7bit", max_line_length=998))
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

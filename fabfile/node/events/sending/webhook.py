"""Requests to webhooks, and the meaning of their answers: RFC 9110."""

import base64
import http.client
import json
import time
from contextlib import closing, suppress
from email.utils import parsedate_to_datetime
from urllib.parse import unquote_to_bytes, urlsplit

from ... import tls
from ...shared.alerts import Receiver
from ..settings import CONNECT_TIMEOUT, server_of
from .refusals import Cause, Refused

# These concern one message.  Other errors of a client concern the URL or the login, so all messages.
_REJECTED = (400, 409, 413, 422)
_TEMPORARY = (408, 425, 429)
_LONGEST_BODY = 10_000  # bytes


def request(receiver: Receiver, payload: object = None) -> None:
    """POST a payload, or GET without one.  Raises Refused, OSError, HTTPException.

    A redirection is a failure: it would lose the payload.  The caller limits the time for the answer.
    """
    url = urlsplit(receiver.url)
    headers = {"User-Agent": "sirikata-cluster"}
    if url.username is not None:
        login = unquote_to_bytes(f"{url.username}:{url.password or ''}")
        headers["Authorization"] = f"Basic {base64.b64encode(login).decode()}"
    path = (url.path or "/") + (f"?{url.query}" if url.query else "")

    with closing(_connection(receiver)) as connection:
        if payload is None:
            connection.request("GET", path, headers=headers)
        else:
            headers["Content-Type"] = "application/json"
            connection.request("POST", path, json.dumps(payload), headers)

        connection.sock.settimeout(None)
        try:
            response = connection.getresponse()
        except TimeoutError as error:
            raise Refused("unanswered", str(error)) from error
        with response:
            if not 200 <= response.status < 300:
                raise Refused(_cause(response.status), _reason(response), _retry_after(response))


def _cause(status: int) -> Cause:
    if status in _REJECTED:
        return "rejected"
    return "unavailable" if status >= 500 or status in _TEMPORARY else "denied"


def _reason(response: http.client.HTTPResponse) -> str:
    """The status with the body, unless that is a page for browsers."""
    status = f"HTTP {response.status} {response.reason}"
    body = ""
    if response.headers.get_content_type() != "text/html":
        with suppress(OSError, http.client.HTTPException):
            body = response.read(_LONGEST_BODY).decode(errors="replace").strip()
    return f"{status}: {body}" if body else status


def _retry_after(response: http.client.HTTPResponse) -> float:
    """The header Retry-After, which has seconds or a date, in seconds; 0 without a valid one."""
    value = response.headers.get("Retry-After", "").strip()
    if value.isdecimal():
        return float(value)
    try:
        return max(parsedate_to_datetime(value).timestamp() - time.time(), 0)
    except (ValueError, OverflowError):
        return 0


def _connection(receiver: Receiver) -> http.client.HTTPConnection:
    if urlsplit(receiver.url).scheme == "https":
        context = tls.outside_context()
        return http.client.HTTPSConnection(*server_of(receiver), timeout=CONNECT_TIMEOUT, context=context)
    return http.client.HTTPConnection(*server_of(receiver), timeout=CONNECT_TIMEOUT)

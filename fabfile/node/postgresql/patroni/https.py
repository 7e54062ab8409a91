"""Requests to etcd and Patroni, which both require this node's certificate."""

import http.client
import json
import select
import threading
from pathlib import Path

from ... import tls
from ...shared.contract import ETCD_FOLDER

FOLDER = Path(ETCD_FOLDER)


class Unavailable(Exception):
    """A server does not answer, or cannot do what was requested."""


class _Connections(threading.local):
    """The open connections of a thread, by address: a handshake costs more than all else in a request."""

    def __init__(self) -> None:
        self.idle: dict[str, http.client.HTTPSConnection] = {}


_connections = _Connections()


def request(address: str, method: str, path: str, body: object = None, *, timeout: float) -> tuple[int, str]:
    """The status and the text of a response from HOST:PORT.  Raises Unavailable."""
    connection = _connection(address, timeout)
    try:
        connection.request(method, path, None if body is None else json.dumps(body))
        response = connection.getresponse()
        text = response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        connection.close()
        raise Unavailable(f"{address}: {error}") from error
    # Patroni closes each connection; etcd keeps it.
    if connection.sock:
        _connections.idle[address] = connection
    return response.status, text


def _connection(address: str, timeout: float) -> http.client.HTTPSConnection:
    """The connection of the last request, unless the server has closed it; otherwise a new one."""
    if connection := _connections.idle.pop(address, None):
        is_closed, _, _ = select.select([connection.sock], [], [], 0)
        if not is_closed:
            connection.sock.settimeout(timeout)
            return connection
        connection.close()
    return http.client.HTTPSConnection(address, timeout=timeout, context=tls.client_context(str(FOLDER)))

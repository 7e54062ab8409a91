"""Requests to etcd and Patroni, which both require this node's certificate."""

import functools
import http.client
import json
import ssl
from pathlib import Path

FOLDER = Path("/etc/sirikata-cluster/etcd")


class Unavailable(Exception):
    """A server does not answer, or cannot do what was requested."""


def request(address: str, method: str, path: str, body: object = None, *, timeout: float) -> tuple[int, str]:
    """The status and the text of a response from HOST:PORT.  Raises Unavailable."""
    connection = http.client.HTTPSConnection(address, timeout=timeout, context=_context())
    try:
        connection.request(method, path, None if body is None else json.dumps(body))
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        raise Unavailable(f"{address}: {error}") from error
    finally:
        connection.close()


@functools.cache
def _context() -> ssl.SSLContext:
    context = ssl.create_default_context(cafile=FOLDER / "ca.crt")
    context.load_cert_chain(FOLDER / "node.pem")
    return context

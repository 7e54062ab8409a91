"""One HTTP request."""

import http.client
import urllib.error
import urllib.request
from typing import NamedTuple


class Response(NamedTuple):
    status: int
    body: bytes


def send(
    method: str,
    url: str,
    headers: dict[str, str],
    timeout: float,
    body: bytes | None = None,
    use_proxy: bool = False,
) -> Response:
    """The response, whatever its status.  Raises OSError if there is none, or only a part of it.

    use_proxy   whether variables such as `https_proxy` apply
    """
    opener = urllib.request.build_opener(urllib.request.ProxyHandler(None if use_proxy else {}))
    try:
        try:
            reply = opener.open(urllib.request.Request(url, body, headers, method=method), timeout=timeout)
        except urllib.error.HTTPError as refusal:
            reply = refusal
        with reply:
            return Response(reply.status, reply.read())
    except (http.client.HTTPException, ValueError) as error:
        raise OSError(f"{type(error).__name__}: {error}") from error

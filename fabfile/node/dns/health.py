"""Asks the proxies as a load balancer would."""

from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection, HTTPException

from ..shared.contract import HEALTH_PATH

_TIMEOUT = 2  # seconds


def _status(address: str) -> int:
    try:
        with closing(HTTPConnection(address, 80, timeout=_TIMEOUT)) as connection:
            connection.request("GET", HEALTH_PATH)
            return connection.getresponse().status
    except (OSError, HTTPException):
        return 0


def answering(addresses: Collection[str]) -> set[str]:
    """The addresses whose proxy reaches a service.  While none does, those whose proxy says so."""
    with ThreadPoolExecutor(len(addresses) or 1) as pool:
        statuses = dict(zip(addresses, pool.map(_status, addresses), strict=True))
    best = 200 if 200 in statuses.values() else 503
    return {address for address, status in statuses.items() if status == best}

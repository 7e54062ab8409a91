"""What the providers with a JSON API share."""

from abc import abstractmethod
from collections.abc import Sequence
from contextlib import suppress
from itertools import count
from typing import Any

import requests

from .provider import TIMEOUT, Account, DnsError, Provider, Record, Throttled, of_type, types_of


class RestProvider(Provider):
    title: str
    origin: str
    prefix: str

    def __init__(self, account: Account, patience: float) -> None:
        super().__init__(patience)
        self._url = (account.server or self.origin) + self.prefix
        self._token = account.token

    @abstractmethod
    def has_next_page(self, page: Any) -> bool:
        """Whether a listing goes on after this response."""

    def is_busy(self, failure: Any) -> bool:
        """Whether the body of an error says that the request may work later."""
        return False

    def listing(self, path: str, key: str, **filters: str) -> list[Any]:
        """The items under that key on all pages."""
        items = []
        for number in count(1):
            page = self.request("GET", path, page=str(number), per_page="50", **filters)
            items += page[key]
            if not self.has_next_page(page):
                break
        return items

    def request(self, method: str, path: str, body: Any = None, **query: str) -> Any:
        return self.patiently(lambda: self._send(method, path, body, query))

    def _send(self, method: str, path: str, body: Any, query: dict[str, str]) -> Any:
        try:
            response = requests.request(
                method, self._url + path, params=query, json=body, auth=self._sign, timeout=TIMEOUT
            )
        except requests.RequestException as error:
            raise DnsError(f"{self.title} does not answer at {self._url}: {type(error).__name__}") from error

        if response.status_code == 429:
            seconds = response.headers.get("Retry-After", "")
            pause = int(seconds) if seconds.isdecimal() else 0
            raise Throttled(f"{self.title} throttles the requests", pause)
        if not response.ok:
            with suppress(KeyError, TypeError, ValueError):
                if self.is_busy(response.json()):
                    raise Throttled(f"{self.title} is busy with another change")
            verb = "refuses the token" if response.status_code in (401, 403) else "answers"
            reason = response.text.replace(self._token, "***")[:200]
            raise DnsError(f"{self.title} {verb} with status {response.status_code}: {reason}")
        return response.json() if response.content else None

    def _sign(self, request: requests.PreparedRequest) -> requests.PreparedRequest:
        """An entry in ~/.netrc would replace a plain header."""
        request.headers["Authorization"] = f"Bearer {self._token}"
        return request


class StepwiseProvider(RestProvider):
    """An API that cannot change several types of records atomically."""

    @abstractmethod
    def put(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """Like replace(), for records of one type.  Additions come first."""

    def replace(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """A failure never leaves a name without an address."""
        aliases = of_type(old, "CNAME")
        if not aliases:
            for record_type in types_of([*new, *old]):
                self.put(zone, name, of_type(old, record_type), of_type(new, record_type))
            return

        # No address may exist beside a CNAME (RFC 1034, 3.6.2).
        self.put(zone, name, aliases, [])
        try:
            self.replace(zone, name, [], new)
        except DnsError:
            # The provider refuses this if it has taken an address.
            with suppress(DnsError):
                self.put(zone, name, [], aliases)
            raise

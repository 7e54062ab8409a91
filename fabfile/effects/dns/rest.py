"""What the providers with a JSON API share.  None of these APIs changes several records atomically."""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from itertools import count
from typing import Any

import requests

from .provider import TIMEOUT, Account, DnsError, Record, of_type


class RestProvider(ABC):
    title: str
    origin: str
    prefix: str

    def __init__(self, account: Account) -> None:
        self._url = (account.server or self.origin) + self.prefix
        self._token = account.token

    @abstractmethod
    def has_next_page(self, page: Any) -> bool:
        """Whether a listing goes on after this response."""

    @abstractmethod
    def add(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """Create the new records that are not among the old ones, and correct the TTL of the others."""

    @abstractmethod
    def delete(self, zone: str, name: str, record: Record) -> None:
        """Delete a record that was read."""

    def replace(self, zone: str, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """Additions come first, so that a failure never leaves a name without an address."""
        if aliases := of_type(old, "CNAME"):
            self._replace_alias(zone, name, aliases[0], new)
            return
        self.add(zone, name, old, new)
        for record in old:
            if record not in new:
                self.delete(zone, name, record)

    def _replace_alias(self, zone: str, name: str, alias: Record, new: Sequence[Record]) -> None:
        """No address may exist beside a CNAME (RFC 1034, 3.6.2)."""
        self.delete(zone, name, alias)
        try:
            self.add(zone, name, [alias], new[:1])
        except DnsError:
            self.add(zone, name, [], [alias])
            raise
        self.add(zone, name, [alias], new[1:])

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
        try:
            response = requests.request(
                method, self._url + path, params=query, json=body, auth=self._sign, timeout=TIMEOUT
            )
        except requests.RequestException as error:
            raise DnsError(f"{self.title} does not answer at {self._url}: {type(error).__name__}") from error

        if response.status_code == 429:
            seconds = response.headers.get("Retry-After", "")
            raise DnsError(f"{self.title} throttles the requests", int(seconds) if seconds.isdecimal() else 0)
        if not response.ok:
            verb = "refuses the token" if response.status_code in (401, 403) else "answers"
            reason = response.text.replace(self._token, "***")[:200]
            raise DnsError(f"{self.title} {verb} with status {response.status_code}: {reason}")
        return response.json() if response.content else None

    def _sign(self, request: requests.PreparedRequest) -> requests.PreparedRequest:
        """An entry in ~/.netrc would replace a plain header."""
        request.headers["Authorization"] = f"Bearer {self._token}"
        return request

"""Reads and writes the records of names, in whichever zone of an account they are."""

import re
import time
from collections.abc import Collection, Iterator, Sequence
from contextlib import contextmanager

from .domain import ADDRESS_TYPES, Domain, marker_name
from .provider import PATIENCE, Account, DnsError, Provider, Record, of_type, types_of

AT_ONCE = 4  # names
_POLL = 2  # seconds
# Resolvers count in whole seconds, so Unbound serves a record for up to a second longer than its TTL.
_ROUNDING = 1
_LONGEST_NAME = 253  # RFC 1035, 2.3.4


class UnknownZone(DnsError):
    """The account has no zone for a name."""


def _provider(account: Account, patience: float) -> Provider:
    """A node has only the library that its provider needs."""
    if account.provider == "rfc2136":
        from .rfc2136 import NameServer

        return NameServer(account, patience)
    if account.provider == "route53":
        from .route53 import Route53

        return Route53(account, patience)
    from .cloudflare import Cloudflare
    from .digitalocean import DigitalOcean
    from .hetzner import Hetzner

    if account.provider == "cloudflare":
        return Cloudflare(account, patience)
    return Hetzner(account, patience) if account.provider == "hetzner" else DigitalOcean(account, patience)


class Zones:
    """The constructor and all methods raise DnsError.

    patience  the seconds for which a throttled request is repeated
    lag       the seconds that a change may need to reach all name servers
    """

    def __init__(self, account: Account, patience: float = PATIENCE) -> None:
        # The error of an HTTP library would quote such a token.
        if not re.fullmatch(r"[!-~]+", account.token):
            raise DnsError("the token must be one word of ASCII characters")
        self.account = account
        self._provider = _provider(account, patience)
        self.lag = self._provider.lag
        self._zones: dict[str, str] = {}

    def zone_of(self, name: str) -> str:
        if len(name) > _LONGEST_NAME:
            raise DnsError(f"a name in DNS has at most {_LONGEST_NAME} characters, unlike {name}")
        if name not in self._zones:
            with self._parsing():
                zone = self._provider.zone_of(name)
            if not zone:
                provider = self.account.server or self.account.provider
                raise UnknownZone(f"{provider} has no zone for {name} that the token may use")
            self._zones[name] = zone
        return self._zones[name]

    def domain(self, name: str) -> Domain:
        records = self.read(name, ADDRESS_TYPES)
        return Domain(name, records, self.texts(marker_name(name)))

    def texts(self, name: str) -> list[Record]:
        return self.read(name, ["TXT"])

    def name_servers(self, name: str) -> list[str]:
        """Those of a name's zone, as the provider has them.  A resolver may know a private zone instead."""
        with self._parsing():
            return self._provider.name_servers(self.zone_of(name))

    def set_texts(self, name: str, old: Sequence[Record], texts: Collection[str]) -> None:
        self.replace(name, old, [Record("TXT", text, self.account.ttl) for text in texts])

    def point(self, domain: Domain, addresses: Collection[str], own_addresses: Collection[str]) -> None:
        """Give a name exactly those addresses, and mark it and all `own_addresses` as this cluster's."""
        if not addresses:
            raise DnsError(f"{domain.name} would have no address")
        records = [Record("AAAA" if ":" in ip else "A", ip, self.account.ttl) for ip in sorted(addresses)]
        marker = domain.marker_for(self.account.cluster, own_addresses)
        if domain.records:
            # The marker stops a former owner.
            self.set_texts(marker_name(domain.name), domain.marker, marker)
            self.replace(domain.name, domain.records, records)
        else:
            # A marker alone would hide the name from a wildcard (RFC 4592, 2.2.2).
            self.replace(domain.name, [], records)
            self.set_texts(marker_name(domain.name), domain.marker, marker)

    def give_up(self, domain: Domain) -> None:
        """Delete what this cluster has written for a name, unless another has it now.  May be repeated.

        The marker first loses its owner, since the keeper would write the records again.  It goes last,
        since it says which addresses are this cluster's.
        """
        cluster = self.account.cluster
        if cluster not in ([domain.owner] if domain.owner else domain.noted("leaving")):
            return
        marker = marker_name(domain.name)
        addresses = domain.noted("address")
        self.set_texts(marker, domain.marker, [*(f"address={ip}" for ip in addresses), f"leaving={cluster}"])
        self.await_publication()

        records = self.read(domain.name, ADDRESS_TYPES)
        for record_type in types_of([record for record in records if record.value in addresses]):
            old = of_type(records, record_type)
            foreign = [Record(one.type, one.value, one.ttl) for one in old if one.value not in addresses]
            self.replace(domain.name, old, foreign)
        self.await_publication()
        self.replace(marker, self.texts(marker), [])

    def cached_for(self, ttl: int) -> int:
        """The seconds after a change for which a resolver may still serve the former record."""
        return self.lag + ttl + _ROUNDING

    def is_publishing(self) -> bool:
        """Whether the provider says that it still works on a change.  Raises Unpublished."""
        with self._parsing():
            return self._provider.is_publishing()

    def await_publication(self) -> None:
        while self.is_publishing():
            time.sleep(_POLL)

    def read(self, name: str, types: Collection[str]) -> list[Record]:
        with self._parsing():
            return self._provider.read(self.zone_of(name), name, types)

    def replace(self, name: str, old: Sequence[Record], new: Sequence[Record]) -> None:
        """`old` is a result of read().  `new` may be that of another name."""
        if set(old) != set(new) or any(record.ttl not in (None, new[0].ttl) for record in old):
            with self._parsing():
                self._provider.replace(self.zone_of(name), name, old, new)

    @contextmanager
    def _parsing(self) -> Iterator[None]:
        try:
            yield
        except (KeyError, TypeError, ValueError) as error:
            raise DnsError(f"{self.account.provider} has sent an unexpected response: {error}") from error

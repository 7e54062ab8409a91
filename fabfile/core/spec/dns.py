"""The DNS provider at which a cluster keeps the records of its domains."""

import re
from dataclasses import dataclass
from typing import Final

from ..errors import Problem, named, shown
from ..report import listed
from . import amounts
from .options import declared, option, value_problems
from .proxy import SECRET_NAME

# The shortest TTL that each provider accepts, in seconds.
_LEAST_TTL: Final = {"cloudflare": 60, "digitalocean": 30, "hetzner": 60, "rfc2136": 1, "route53": 1}
_USUAL_TTL: Final = 30
_LONGEST_TTL: Final = 600
_HOST_AND_PORT: Final = r"(?P<host>[A-Za-z0-9.-]{1,253}|\[[0-9a-fA-F:]+\])(:(?P<port>[0-9]{1,5}))?"


@dataclass(frozen=True, kw_only=True)
class Dns:
    """The key `dns` of a cluster file.  It is false if the file has none."""

    provider: str = option("", "who serves the zone of your domains", choices=tuple(_LEAST_TTL))
    token: str = option(
        "",
        "the secret that may change the zone",
        pattern=SECRET_NAME,
        expected="the name of a secret, such as DNS_TOKEN",
        secret=True,
    )
    zone: str = option(
        "",
        "keep only the domains in this zone",
        unset="all domains, each in the closest zone that the provider has",
        pattern=r"([a-z0-9-]{1,63}\.)*[a-z0-9-]{1,63}",
        expected="a name in lower case, such as example.org",
    )
    server: str = option(
        "",
        "for rfc2136, the primary name server as HOST or HOST:PORT; otherwise another URL of the API",
    )
    ttl: int = option(
        0,
        "the seconds for which resolvers may cache a record",
        unset=f"{_USUAL_TTL}, or the provider's minimum",
        convert=amounts.seconds,
        valid=lambda ttl: 1 <= ttl <= _LONGEST_TTL,
        expected=f"a number of seconds from 1 to {_LONGEST_TTL}",
    )

    def __bool__(self) -> bool:
        return bool(self.provider)

    @property
    def seconds(self) -> int:
        """The TTL of the records."""
        return self.ttl or max(_USUAL_TTL, _LEAST_TTL[self.provider])

    def covers(self, name: str) -> bool:
        """Whether the records of a domain are kept at this provider."""
        return bool(self) and (not self.zone or f".{name}".endswith(f".{self.zone}"))


DNS_OPTIONS: Final = tuple(declared(Dns))


def problems(dns: Dns) -> list[Problem]:
    if dns == Dns():
        return []
    found = value_problems(dns, DNS_OPTIONS)
    if not dns.provider:
        found.append(
            Problem("", "provider", f"add {named('provider')}. There are {listed(list(_LEAST_TTL))}")
        )
    if not dns.token:
        found.append(Problem("", "token", f"add {named('token')}, the name of a secret such as DNS_TOKEN"))
    if dns.provider in _LEAST_TTL:
        found += _provider_problems(dns)
    return [located(problem.field, problem.text) for problem in found]


def _provider_problems(dns: Dns) -> list[Problem]:
    found = []
    least = _LEAST_TTL[dns.provider]
    if 0 < dns.ttl < least:
        text = f"{named('ttl')} must be at least {least} at {dns.provider}, got {dns.ttl}"
        found.append(Problem("", "ttl", text))

    if dns.provider == "rfc2136":
        pattern = _HOST_AND_PORT
        expected = "the primary name server, such as ns1.example.org or 192.0.2.53:5353"
    elif dns.server:
        pattern = rf"https?://{_HOST_AND_PORT}"
        expected = "a URL without a path, such as https://dns.example.org"
    else:
        return found
    match = re.fullmatch(pattern, dns.server)
    if not match or not 0 < int(match["port"] or 53) < 2**16:
        found.append(Problem("", "server", f"{named('server')} must be {expected}, got {shown(dns.server)}"))
    return found


def located(field: str, text: str) -> Problem:
    """The problem of a field of Dns, which a file can give its line."""
    return Problem("", f"dns/{field}", f"dns: {text}")

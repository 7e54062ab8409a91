"""The values of `password`, `allow-from`, `rate-limit` and `error-page`.

The checks return predicates of their option.
"""

import re
from collections import Counter
from collections.abc import Iterable
from ipaddress import ip_network
from typing import Final, NamedTuple

from ..errors import shown
from ..limits import is_line
from .service_checks import secret_names

# A response must fit into one of the proxy's buffers, with its headers.
LARGEST_PAGE: Final = 48_000  # bytes
_SECONDS: Final = {"s": 1, "m": 60, "h": 3600}
# Each part becomes a word of HAProxy's configuration.
_PATH: Final = r"(?:/[A-Za-z0-9_~-][A-Za-z0-9._~-]{0,99}){1,10}/?"
_LIMIT: Final = re.compile(rf"(?:({_PATH})=)?([1-9][0-9]{{0,5}})/([smh])")


class Limit(NamedTuple):
    """So many `requests` of one client in so many `seconds`, for the paths that start with `path`."""

    path: str
    requests: int
    seconds: int


def limits(texts: Iterable[str]) -> tuple[Limit, ...]:
    """The valid items of `rate-limit`, with paths in lower case.  The longest path comes first."""
    matches = filter(None, map(_LIMIT.fullmatch, texts))
    parsed = [Limit((match[1] or "").lower(), int(match[2]), _SECONDS[match[3]]) for match in matches]
    return tuple(sorted(parsed, key=lambda limit: (-len(limit.path), limit.path)))


def limit_problems(texts: tuple[str, ...]) -> list[str]:
    expected = "requests per s, m or h, as in 10/s, or with a path, as in /login=5/m"
    problems = [f"must be {expected}, got {shown(text)}" for text in texts if not limits([text])]
    for path, count in Counter(limit.path for limit in limits(texts)).items():
        if count > 1:
            problems.append(f"has {count} limits for {path or 'all paths'}: keep one of them")
    return problems


def networks(texts: Iterable[str]) -> tuple[str, ...]:
    """The valid items of `allow-from`, in the notation that HAProxy reads."""
    return tuple(sorted(str(ip_network(text)) for text in texts if _is_network(text)))


def _is_network(text: str) -> bool:
    try:
        ip_network(text)
    except ValueError:
        return False
    return "%" not in text


def network_problems(texts: tuple[str, ...]) -> list[str]:
    expected = "an IP address or a network, such as 203.0.113.0/24"
    return [f"must be {expected}, got {shown(text)}" for text in texts if not _is_network(text)]


def password_problems(name: str) -> list[str]:
    """The value is not shown: it may be the password itself."""
    if secret_names((name,)):
        return ["must be the name of a secret, such as STAGING_LOGIN. That secret holds USER:PASSWORD"]
    return []


def page_problems(path: str) -> list[str]:
    return [] if is_line(path) else [f"must be the path of a file, got {shown(path)}"]


def login_problem(value: str) -> str:
    """The predicate of a secret that is no login (RFC 7617, 2); empty if it is one."""
    if re.fullmatch(r"[^:\x00-\x1f\x7f]{1,200}:[^\x00-\x1f\x7f]{1,500}", value):
        return ""
    return "must hold USER:PASSWORD on one line, since the proxy asks visitors for it"

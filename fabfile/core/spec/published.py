"""The values of `publish`, `expose` and `links`.  The checks return predicates of their option."""

import re

from ..errors import shown

_PORT = "[1-9][0-9]{0,4}"
_HIGHEST = 65535


def pairs(texts: tuple[str, ...]) -> list[tuple[int, int]]:
    """The port of the nodes and the port of the service, for each valid item of `publish`."""
    matches = [re.fullmatch(f"({_PORT}):({_PORT})(/tcp)?", text) for text in texts]
    numbers = [(int(match[1]), int(match[2])) for match in matches if match]
    return [pair for pair in numbers if max(pair) <= _HIGHEST]


def problems(texts: tuple[str, ...]) -> list[str]:
    found = []
    for text in texts:
        if text.endswith("/udp"):
            found.append(f"cannot have {shown(text)}, since the proxy carries only TCP: leave it out")
        elif not pairs((text,)):
            found.append(f"must be the nodes' port and the service's, as in 2222:22, got {shown(text)}")
    return found


def exposed(texts: tuple[str, ...]) -> list[int]:
    """The valid ports of `expose`."""
    return [int(text) for text in texts if re.fullmatch(_PORT, text) and int(text) <= _HIGHEST]


def port_problems(texts: tuple[str, ...]) -> list[str]:
    return [f"must be from 1 to {_HIGHEST}, got {shown(text)}" for text in texts if not exposed((text,))]


def links(texts: tuple[str, ...]) -> list[tuple[str, str]]:
    """The id and its further host name, for each valid item of `links`."""
    matches = [re.fullmatch(r"([\w-]+):(\w[\w.-]{0,200})", text, re.ASCII) for text in texts]
    return [(match[1], match[2]) for match in matches if match]


def link_problems(texts: tuple[str, ...]) -> list[str]:
    return [f"must be ID:NAME, as in db:wiki-db, got {shown(text)}" for text in texts if not links((text,))]

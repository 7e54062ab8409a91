"""Operators: people and CI jobs whose SSH keys the machines accept."""

import base64
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from ..errors import Problem, shown

# Stands for the key that the home which created a cluster has generated.
CREATOR: Final = "creator"
_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9@._-]{0,63}")
_KEY = re.compile(r"((?:ssh|ecdsa|sk)-[a-z0-9@.-]+) (AAAA[A-Za-z0-9+/]{40,2800}={0,2})")


@dataclass(frozen=True, order=True)
class Operator:
    """A name, and a public key as `TYPE BASE64`."""

    name: str
    key: str


def public_key(text: str) -> str:
    """The `TYPE BASE64` of a line of a .pub file, without its comment; empty if the text is no such line."""
    match = _KEY.fullmatch(" ".join(text.split()[:2]))
    if match is None or "\n" in text.strip():
        return ""
    kind = match[1].encode()
    try:
        content = base64.b64decode(match[2])
    except ValueError:
        return ""
    # A key starts with its type (RFC 4253, 6.6).
    return match[0] if content.startswith(len(kind).to_bytes(4) + kind) else ""


def problems(operators: Sequence[Operator]) -> list[Problem]:
    """Every problem of names and keys.  A value is never repeated, since it may be a private key."""
    found = []
    owners: dict[str, str] = {}
    for operator in operators:
        if not _NAME.fullmatch(operator.name) or operator.name == CREATOR:
            rule = f"use letters, digits and @._-, and not {CREATOR!r}"
            found.append(f"{shown(operator.name)} is not the name of an operator: {rule}")
        if not operator.key or public_key(operator.key) != operator.key:
            example = "one line, as in ~/.ssh/id_ed25519.pub"
            found.append(f"the key of {shown(operator.name)} is not a public SSH key: give {example}")
        elif owners.setdefault(operator.key, operator.name) != operator.name:
            found.append(f"{owners[operator.key]} and {operator.name} have the same key: keep one of them")
    return [Problem("", "operators", text) for text in found]

"""The record of the files that HAProxy has loaded."""

import hashlib
import json
from typing import TypedDict, cast

from .. import files
from . import layout


class Loaded(TypedDict):
    """bundle        the checksum of the bundle: fabfile/core/proxy/bundle.py
    files         the checksum of each file, by its name
    routes        what it routes: `shop.example.org/api api`
    hosts         the first name of each service, by its id
    certificates  the file that it serves for each name; the programs of version 1.1.0 need this key
    lifetimes     the start and the end of those certificates in seconds since 1970, by name
    """

    bundle: str
    files: dict[str, str]
    routes: list[str]
    hosts: dict[str, str]
    certificates: dict[str, str]
    lifetimes: dict[str, list[float]]


def read() -> Loaded | None:
    """None if this node has no proxy."""
    text = files.read_text(layout.LOADED)
    return cast(Loaded, json.loads(text)) if text else None


def write(loaded: Loaded) -> None:
    files.replace(layout.LOADED, json.dumps(loaded).encode())


def checksum(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def is_intact(loaded: Loaded) -> bool:
    """Whether all files are as they were loaded."""
    for name, expected in loaded["files"].items():
        if checksum(files.read_bytes(f"{layout.FOLDER}/{name}")) != expected:
            return False
    return True

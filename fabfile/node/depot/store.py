"""The files of this node's depot.  templates/depot/put.sh writes them in the same way.

A document, such as the manifest, has a second file with its serial.  The content is written before the
serial and read after it, so it is never older than its serial says.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager

from .. import files, locks
from ..shared.contract import DEPOT_FOLDER

FOLDER = DEPOT_FOLDER


def path(name: str) -> str:
    return f"{FOLDER}/{name}"


def read(name: str) -> bytes:
    """The content of a file; empty if the depot lacks it."""
    return files.read_bytes(path(name))


def serial_name(document: str) -> str:
    return f"{document}.serial"


def parse_serial(text: bytes) -> int:
    """0 for a document without a serial, as earlier versions of the tool publish it."""
    return int(text) if text.strip().isdigit() else 0


def serial(document: str) -> int:
    return parse_serial(read(serial_name(document)))


def write(name: str, content: bytes) -> None:
    files.replace(path(name), content, 0o600)


def update(document: str, content: bytes, offered_serial: int) -> None:
    """Store a document, unless a newer one is here."""
    with _locked():
        if offered_serial >= serial(document):
            write(document, content)
            write(serial_name(document), b"%d\n" % offered_serial)


@contextmanager
def _locked() -> Iterator[None]:
    os.makedirs(FOLDER, mode=0o700, exist_ok=True)
    with locks.held(path(".lock")):
        yield

"""Conversion of documents to dataclasses."""

from collections.abc import Iterator
from dataclasses import asdict
from typing import TYPE_CHECKING, cast

import msgspec

if TYPE_CHECKING:
    from _typeshed import DataclassInstance


def instance[T](kind: type[T], document: object) -> T:
    """The dataclass in a document.  Raises ValueError for a value of a wrong type and an unknown key."""
    found = msgspec.convert(document, kind)
    if unknown := list(_unknown(document, asdict(cast("DataclassInstance", found)))):
        raise ValueError(f"no such key: {', '.join(unknown)}")
    return found


def _unknown(document: object, known: object, place: str = "") -> Iterator[str]:
    if isinstance(document, dict) and isinstance(known, dict):
        for key, value in document.items():
            if key in known:
                yield from _unknown(value, known[key], f"{place}{key}.")
            else:
                yield place + key
    elif isinstance(document, list) and isinstance(known, list | tuple):
        for number, (value, taken) in enumerate(zip(document, known, strict=True)):
            yield from _unknown(value, taken, f"{place}{number}.")

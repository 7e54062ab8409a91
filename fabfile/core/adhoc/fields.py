"""Conversion of the fields of a host to their types."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any, Final, get_type_hints

import msgspec

from ..errors import Problem, named, shown
from ..spec.fence import Fence, fence_of
from ..spec.host import Host

_TYPES: Final = get_type_hints(Host)
# Descriptions of valid values, by the type of their field.
_MUST_BE: Final[Mapping[Any, str]] = {
    str: "text",
    int: "an integer",
    tuple[str, ...]: "a list of words",
    Fence | None: "keys and values, such as 'agent: fence_ipmilan'",
}


def as_host(given: Mapping[str, Any], defaults: Host, subject: str = "") -> tuple[Host, list[Problem]]:
    """The host of these fields, from a file, a program or options, with defaults for the rest.

    A field of another type is a problem of `subject`, and keeps its default.
    """
    values: dict[str, Any] = {}
    problems = []
    for field, value in given.items():
        try:
            if field == "fence" and isinstance(value, dict):
                value = fence_of(msgspec.convert(value, dict[str, str]))
            text = value.strip() if isinstance(value, str) else value
            values[field] = msgspec.convert(text, _TYPES[field], strict=False)
        except msgspec.ValidationError, UnicodeEncodeError:
            text = f"{named(field)} must be {_MUST_BE[_TYPES[field]]}, got {shown(value)}"
            problems.append(Problem(subject, field, text))
    if "jump" in values:  # ssh(1) accepts no spaces there
        values["jump"] = ",".join(hop.strip() for hop in values["jump"].split(","))
    return replace(defaults, **values), problems

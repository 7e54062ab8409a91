"""The meta-data of resource agents (OCF, ra-api-1.dtd) and fence agents; whether values suit them."""

import difflib
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Final
from xml.etree import ElementTree

from ..errors import shown

_BOOLEANS: Final = ("0", "1", "on", "off", "true", "false", "yes", "no")
_SECONDS: Final = {"": 1, "s": 1, "sec": 1, "m": 60, "min": 60, "h": 3600, "hr": 3600}


@dataclass(frozen=True)
class Parameter:
    """A parameter of an agent.

    kind       `string`, `integer`, `boolean`, `select` (one of its `choices`) …
    required   whether the agent requires it, and has no default or an empty one
    obsoletes  its former name, which the agent still accepts; `former`: this is such a name
    about      what it is, in a few words
    """

    kind: str = "string"
    required: bool = False
    obsoletes: str = ""
    former: bool = False
    choices: tuple[str, ...] = ()
    default: str = ""
    about: str = ""


@dataclass(frozen=True)
class Metadata:
    """The meta-data of an agent: its parameters by their names, and its actions.

    unfences  whether a node has to be switched on before it joins, as storage and networks need it
    about     what the agent does, in a few words
    timeouts  the seconds that it recommends for an action
    """

    parameters: Mapping[str, Parameter] = field(default_factory=dict)
    actions: frozenset[str] = frozenset()
    unfences: bool = False
    about: str = ""
    timeouts: Mapping[str, int] = field(default_factory=dict)


def parse_metadata(xml: str) -> Metadata | None:
    """An agent's meta-data; None if the agent printed something else."""
    try:
        root = ElementTree.fromstring(xml)
    except ElementTree.ParseError:
        return None
    if root.tag != "resource-agent":
        return None
    parameters = {}
    for each in root.iter("parameter"):
        content = each.find("content")
        values = ElementTree.Element("content") if content is None else content
        parameters[each.get("name", "")] = Parameter(
            kind=values.get("type", "string"),
            required=each.get("required") == "1" and not values.get("default"),
            obsoletes=each.get("obsoletes", ""),
            former=each.get("deprecated") == "1",
            choices=tuple(option.get("value", "") for option in values.iter("option")),
            default=values.get("default", ""),
            about=_line(each.findtext("shortdesc")),
        )
    actions = list(root.iter("action"))
    return Metadata(
        parameters,
        frozenset(each.get("name", "") for each in actions),
        any(each.get("name") == "on" and each.get("automatic") == "1" for each in actions),
        _line(root.findtext("shortdesc")),
        _timeouts(actions),
    )


def _timeouts(actions: list[ElementTree.Element]) -> dict[str, int]:
    """The longest timeout of each action, in seconds: `monitor` is listed for each role and depth."""
    timeouts: dict[str, int] = {}
    for action in actions:
        name = action.get("name", "")
        time = re.fullmatch(r"(\d+) *([a-z]*)", action.get("timeout", ""))
        if time and time[2] in _SECONDS:
            timeouts[name] = max(timeouts.get(name, 0), int(time[1]) * _SECONDS[time[2]])
    return timeouts


def _line(text: str | None) -> str:
    return " ".join((text or "").split())


def value_problem(
    agent: str,
    name: str,
    value: str,
    parameters: Mapping[str, Parameter],
    typed: Callable[[str], str] = str,
) -> str:
    """The problem of a parameter; empty if there is none.  `typed` is how the user spells a name."""
    parameter = parameters.get(name)
    if parameter is None:
        known = [typed(each) for each, of in parameters.items() if not of.former]
        near = difflib.get_close_matches(typed(name), known, n=1)
        hint = f"Did you mean {near[0]!r}?" if near else f"Known: {', '.join(known) or 'none'}"
        return f"{agent} has no parameter {typed(name)!r}. {hint}"
    if parameter.kind == "select" and parameter.choices and value not in parameter.choices:
        return f"{typed(name)} must be one of {', '.join(parameter.choices)}, got {shown(value)}"
    if parameter.kind == "integer" and not value.removeprefix("-").isdecimal():
        return f"{typed(name)} must be an integer, got {shown(value)}"
    if parameter.kind == "boolean" and value.lower() not in _BOOLEANS:
        return f"{typed(name)} must be one of {', '.join(_BOOLEANS)}, got {shown(value)}"
    return ""

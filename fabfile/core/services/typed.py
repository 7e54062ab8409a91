"""Typed options of a service, from commands and files, as a Service.

Amounts and names are accepted as people write them.  Texts that are invalid, or have the format of Service
already, stay as they are: service_checks.py reports the problems.
"""

import difflib
import re
from collections.abc import Iterable, Mapping
from typing import Any, Final

from ...node.shared import words
from ..errors import Problem, named, shown
from ..files.yaml import inside
from ..spec.options import Option
from ..spec.service import Ids, Service, Variables
from ..spec.service_checks import AUTO
from ..spec.service_options import OPTIONS, WORDS, flag
from ..spec.types import CAPABILITY, place

# A valid command, so that the other options can be checked.
COMMAND: Final = "/bin/true"

# The names of options in Compose and systemd; `true` is how programs that read YAML 1.1 spell `on`.
_ALSO = {
    "command": "cmd ExecStart",
    "on": "node true",
    "cwd": "working_dir WorkingDirectory",
    "env": "environment",
    "timezone": "tz",
    "open_files": "LimitNOFILE",
    "start_timeout": "TimeoutStartSec",
    "stop_timeout": "stop_grace_period TimeoutStopSec",
    "stop_signal": "KillSignal",
    "kill_mode": "KillMode",
    "memory": "mem_limit MemoryMax",
    "cpu": "cpus CPUQuota",
}
TRUTH = {
    **dict.fromkeys(("yes", "true", "on", "y", "1"), True),
    **dict.fromkeys(("no", "false", "off", "n", "0"), False),
}
_MUST_BE = {
    str: "a single text",
    int: "an integer",
    bool: "yes or no",
    Ids: "an id or a list of ids",
}
_PLACE = f"the index of a node, 'any' or {CAPABILITY}WORD"
# The conditions of Compose; `after` waits until a service runs and is ready.
_CONDITIONS = (None, "service_started", "service_healthy")


def _folded(name: str) -> str:
    return re.sub("[^a-z0-9]", "", name.lower())


_NAMES: Final = {
    _folded(name): field
    for field in OPTIONS.values()
    if field.name != "id"
    for name in (field.name, field.word, flag(field), *_ALSO.get(field.name, "").split())
}


def option(name: str) -> Option | None:
    """The option of that name, in any spelling: `stop-timeout`, `stop_timeout`, `StopTimeout`."""
    return _NAMES.get(_folded(name))


def turns_off(name: str) -> bool:
    """Whether an option of that name turns off a default: `no-failover`."""
    field = option(name)
    return field is not None and field.default is True and _folded(name) == _folded(flag(field))


def similar(name: str) -> Option | None:
    """The option with the most similar name, if there is one."""
    near = difflib.get_close_matches(name.lower(), WORDS.values(), n=1)
    return option(near[0]) if near else None


def service(service_id: str, given: Mapping[str, Any]) -> tuple[Service, list[Problem]]:
    """The service of typed values, by field, without invalid ones; and their problems."""
    problems: list[Problem] = []
    has_default_command = "image" in given or "extends" in given
    if has_default_command and not given.get("command"):
        given = {name: value for name, value in given.items() if name != "command"}
    values = {name: _value(OPTIONS[name], value, problems) for name, value in given.items()}
    if any(problem.field == "on" for problem in problems):
        values.pop("failover", None)  # which requires a node
    if "image" in given and values.get("stop_signal") == Service.stop_signal:
        values["stop_signal"] = "SIGTERM"  # the default would leave the choice to the image
    command = "" if values.get("image") or values.get("extends") else COMMAND
    return Service(service_id, **{"command": command, **values}), problems


def pair(item: Any) -> tuple[str, Any]:
    """The key and value of `{name: KEY, …}`, `{KEY: …}` or `KEY=…`.  Raises ValueError for others."""
    if isinstance(item, str) and "=" in item:
        key, _, text = item.partition("=")
        return key, text
    if not isinstance(item, dict):
        raise ValueError(item)
    if len(item) == 1:
        return next(iter(item.items()))
    key = next((key for key in ("id", "name") if isinstance(item.get(key), str)), "")
    rest = {name: each for name, each in item.items() if name != key}
    if not key:
        raise ValueError(item)
    return item[key], rest["value"] if list(rest) == ["value"] else rest


def empty_option(field: Option) -> str:
    """The problem of an option without a value, as a predicate of its name."""
    if field.required:
        return "is empty"
    default = f", {field.shown_default}" if field.shown_default else ""
    return f"is empty. Write its value, or leave it out for the default{default}"


def _value(field: Option, given: Any, problems: list[Problem]) -> Any:
    """The typed value, converted; if it is invalid, the default, with an entry in `problems`."""
    if field.type == Variables and given not in (None, ""):
        return _variables(field.name, given, problems)
    if field.name == "port" and given == AUTO:
        return AUTO
    try:
        if given is not None and given != "" and not str(given).isspace():
            return _single(field, given)
        text = empty_option(field)
    except AttributeError, KeyError, TypeError, ValueError:
        is_path_list = field.type == Ids and field.metavar.endswith(("PATH", "PORT"))
        wanted = f"a list of {field.metavar}" if is_path_list else _MUST_BE.get(field.type, _PLACE)
        text = f"must be {wanted}" + (f" or {AUTO}" if field.name == "port" else "")
        text += f", got {shown(given)}" if isinstance(given, str) else ""
    problems.append(Problem("", field.name, f"{named(field.name)} {text}"))
    return COMMAND if field.required else field.default


def _single(field: Option, given: Any) -> Any:
    """The value, converted; raises an exception if it is invalid."""
    if field.type == Ids:
        if isinstance(given, dict) and any(
            each.get("condition") not in _CONDITIONS for each in given.values()
        ):
            raise ValueError(given)
        return _ids(given)
    if field.name == "redis" and not isinstance(given, dict):
        given = ",".join(_ids(given))
    if field.split and isinstance(given, list) and all(isinstance(word, str) for word in given):
        return words.join(given)
    text: str = given.strip()
    if field.type is bool:
        return TRUTH[text.lower()]
    if field.type is not str:
        return int(field.converted(text)) if field.type is int else place(text)
    if text == field.unset and field.check(text):
        return field.default  # `the journal`, as the documentation has it
    return field.converted(given if field.split else text)


def _ids(given: Any) -> tuple[str, ...]:
    """The distinct words of a text, or of several, with commas or spaces between them."""
    texts = [given] if isinstance(given, str) else given
    return tuple(dict.fromkeys(word for text in texts for word in re.split(r"[\s,]+", text.strip())))


def _variables(field: str, given: Any, problems: list[Problem]) -> tuple[tuple[str, str], ...]:
    """The variables of a mapping, or of a list of KEY=VALUE, without those that have no value."""
    found: list[tuple[str, str]] = []
    items: Iterable[tuple[Any, Any]] = (
        given.items() if isinstance(given, dict) else enumerate([given] if isinstance(given, str) else given)
    )
    for key, item in items:
        try:
            name, value = (key, item) if isinstance(given, dict) else pair(item)
            if isinstance(value, str):
                found.append((name, value))
                continue
            text = (
                f"has no value for {name}: an empty value is ''"
                if value is None
                else f"must have a single text for {name}"
            )
        except ValueError:
            got = f", got {shown(item)}" if isinstance(item, str) and item.isidentifier() else ""
            text = f"expects KEY=VALUE{got}"
        problems.append(Problem("", inside(field, str(key)), f"{named(field)} {text}"))
    return tuple(found)

"""The flags of `postgresql.add`, which follow from the declared options of a database."""

from collections.abc import Mapping
from functools import partial
from typing import Any

from ...core.errors import shown
from ...core.spec.database import DATABASE_OPTIONS, Database, is_script_path
from ...core.spec.options import Option
from ...core.spec.service_checks import AUTO
from ...effects.files import text
lazy from .parse import Typed

# By parameter; the other options have a command of their own.
_OPTIONS = {option.flag or option.name: option for option in DATABASE_OPTIONS if not option.command}
_FOLDER = "conf"

REPEATABLE = [flag for flag, option in _OPTIONS.items() if option.is_list and flag != _FOLDER]
DEFAULTS = {flag: [] if flag in REPEATABLE else "" for flag in _OPTIONS}


def helps() -> dict[str, str]:
    """The help texts, by parameter."""
    texts = {}
    for flag, option in _OPTIONS.items():
        texts[flag] = f"a folder of {option.help}" if flag == _FOLDER else option.help
        if default := option.unset or option.default:
            texts[flag] += f" (default: {default})"
        if flag in REPEATABLE:
            texts[flag] += "; may be repeated"
    return texts


def parse(database_id: str, arguments: Mapping[str, Any], typed: Typed) -> Database:
    """The database that a task's parameters describe; `typed` gets the problems of their form."""
    given: dict[str, Any] = {"address": AUTO}
    for flag, option in _OPTIONS.items():
        if arguments[flag]:
            given[option.name] = _value(flag, option, arguments[flag], typed)
    return Database(id=database_id, **given)


def _value(flag: str, option: Option, argument: Any, typed: Typed) -> Any:
    if flag == _FOLDER:
        return _files(argument, typed)
    if option.name == "init" and is_script_path(argument):
        return typed.value(partial(text.read_text, argument), instead="").strip()
    if option.is_mapping:
        return tuple(_pair(flag, word, typed) for word in argument)
    if option.is_list:
        return tuple(argument)
    if option.type is int:
        return typed.number(argument, flag, instead=option.default)
    return argument


def _pair(flag: str, word: str, typed: Typed) -> tuple[str, str]:
    name, equals, value = word.partition("=")
    if not equals:
        typed.problem(flag, f"must be NAME=VALUE, got {shown(word)}")
    return name.strip(), value.strip()


def _files(folder: str, typed: Typed) -> tuple[tuple[str, str], ...]:
    paths = sorted(text.expanded(folder).glob("*.conf"))
    if not paths:
        typed.problem(_FOLDER, f"must be a folder with files *.conf, got {shown(folder)}")
    return tuple((path.name, typed.value(partial(text.read_text, str(path)), instead="")) for path in paths)

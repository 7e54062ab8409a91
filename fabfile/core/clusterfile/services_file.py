"""A services file is a cluster file that states only `services`.  This module rewrites its other forms.

The services may stand at the top, and may be a list.  Without `services:` above them, no variable is
replaced.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ...node.shared import words
from ..files.yaml import Document, Path
from ..postgresql.file import DATABASE
from ..services import typed
from . import advice, keys
from .services import is_database, is_redis, is_shared
from .values import Values, is_empty
from .variables import escape

# What a Compose file has beside its services.
_IGNORED = ("version", "name")


@dataclass(frozen=True)
class _Entry:
    """A service or a database, with its path in the file as it was written."""

    id: str
    value: Any
    path: Path


def as_cluster_file(document: Document) -> Document:
    """The document with its entries by id below `services`, on their lines and with their problems."""
    values = Values(document)
    top = document.value
    section = top.get("services") if isinstance(top, dict) else None
    has_section = isinstance(section, (dict, list)) and "command" not in section
    if has_section:
        _refuse_other_sections(values, top)
        entries = _entries(values, ("services",), section)
    else:
        entries = _entries(values, (), top)

    services = {}
    for entry in entries:
        if entry.id in services:
            values.refuse(entry.path, f"{entry.id}: the id is used twice. Give each service its own")
        if isinstance(entry.value, dict) and not (is_shared(entry.id, entry.value) or is_redis(entry.value)):
            _refuse_empty_options(values, entry)
            _keep_empty_variables(document, entry)
        services[entry.id] = _with_literal_parts(entry) if has_section else escape(entry.value)

    ids = {entry.path: entry.id for entry in entries}
    return Document(
        value={"services": services},
        lines={("services",): document.line(("services",)), **_moved(document.lines, ids)},
        styles=_moved(document.styles, ids),
        problems=document.problems,
    )


def _refuse_other_sections(values: Values, top: Mapping[str, Any]) -> None:
    for key in top:
        if key == "services" or key in _IGNORED or key.startswith("x-"):
            continue
        if key in keys.TOP:
            values.refuse((key,), f"{key} belongs in a cluster file. To apply one: fab up --file=FILE")
        else:
            values.refuse((key,), advice.unknown_key(key, ("services",), at_the_top=True))


def _entries(values: Values, path: Path, section: Any) -> list[_Entry]:
    if isinstance(section, dict) and _are_options(section):
        text = "these options need the id of their service above them: 'web:', then each option indented"
        values.refuse(path, text)
        return []
    if isinstance(section, dict):
        return [_Entry(key, value, (*path, key)) for key, value in section.items()]

    if section is None:
        if not values.document.problems:
            values.refuse(path, "the file is empty. To run no services, write {}")
        return []
    try:
        return _listed_entries(path, section)
    except ValueError:
        values.refuse(path, f"expected service ids and their options, such as 'web: {typed.COMMAND}'")
        return []


def _are_options(section: Mapping[str, Any]) -> bool:
    """Whether a mapping is one service without its id."""
    has_command = isinstance(section.get("command"), str)
    return has_command and len(section) > 1 and all(key == "name" or typed.option(key) for key in section)


def _listed_entries(path: Path, items: Any) -> list[_Entry]:
    """The entries of `- {name: ID, …}` and `- {ID: …}`.  Raises ValueError for anything else."""
    if not isinstance(items, list) or not all(isinstance(item, dict) for item in items):
        raise ValueError(items)
    entries = []
    for index, item in enumerate(items):
        entry_id, value = typed.pair(item)
        if isinstance(value, list) and all(isinstance(word, str) for word in value):
            value = words.join(value)  # a command, even if the id starts with x-
        entries.append(
            _Entry(entry_id, value, (*path, index, entry_id) if len(item) == 1 else (*path, index))
        )
    return entries


def _refuse_empty_options(values: Values, entry: _Entry) -> None:
    """Services files are often made from templates, where an unset variable leaves an option empty."""
    for key, value in entry.value.items():
        field = typed.option(key)
        if field and not field.required and is_empty(value):
            values.refuse((*entry.path, key), f"{entry.id}: {field.word} {typed.empty_option(field)}")

    for key, value in _database_options(entry).items():
        option = keys.DATABASE_OPTIONS.get(key)
        if option and option.type is not str and is_empty(value):
            text = f"{entry.id}: {key} is empty. Write its value, or leave it out"
            values.refuse((*entry.path, DATABASE, key), text)


def _keep_empty_variables(document: Document, entry: _Entry) -> None:
    """`NAME:` in `env` has always been an empty value here.  In Compose's `environment` it never is."""
    variables = entry.value.get("env")
    places: list[Path] = []
    if isinstance(variables, dict):
        places = [(name,) for name in variables]
    elif isinstance(variables, list):
        places = [(n, name) for n, item in enumerate(variables) if isinstance(item, dict) for name in item]
    for place in places:
        document.styles.pop((*entry.path, "env", *place), None)


def _with_literal_parts(entry: _Entry) -> Any:
    """An entry of a section `services`, in which a short command and the settings of a database keep `$`."""
    if not isinstance(entry.value, dict) or is_shared(entry.id, entry.value):
        return escape(entry.value)
    options = _database_options(entry)
    if isinstance(options.get("settings"), dict):
        return {**entry.value, DATABASE: {**options, "settings": escape(options["settings"])}}
    return {key: escape(value) if key.startswith("x-") else value for key, value in entry.value.items()}


def _database_options(entry: _Entry) -> dict[str, Any]:
    options = entry.value[DATABASE] if is_database(entry.value) else None
    return options if isinstance(options, dict) else {}


def _moved[T](by_path: Mapping[Path, T], ids: Mapping[Path, str]) -> dict[Path, T]:
    """What is known of the paths below entries, by the paths that they have in a cluster file."""
    depths = {len(path) for path in ids}
    moved = {}
    for path, known in by_path.items():
        for depth in depths:
            if len(path) >= depth and path[:depth] in ids:
                moved["services", ids[path[:depth]], *path[depth:]] = known
    return moved

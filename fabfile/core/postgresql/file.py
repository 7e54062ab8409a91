"""The databases of a services file: its entries with the key `postgresql`.

shop:
  postgresql:
    databases: [shop]                     # the options of `fab postgresql.add`
    roles: [reader]
    settings: {work_mem: 64MB}
"""

import difflib
from collections.abc import Mapping, Sequence
from typing import Any

from ..errors import Problem, UsageError, shown
from ..files.yaml import Document, dump, load, located
from ..services.file import DATABASE
from ..spec.database import PORT, Database, problems
from . import settings

LISTS = ("databases", "roles", "clients")
KEYS = {
    **dict.fromkeys(LISTS, "a text or a list"),
    "settings": "a mapping",
    "address": "an address or auto",
    "port": "a number",
    "locale": "a text",
}
# A cluster file describes all of a database.
ALL_KEYS = {**KEYS, "backup": "a text", "conf": "a mapping from file names to their texts"}
# The keys by the fields that problems name.
WORDS = {"database": "databases", "role": "roles", "client": "clients", "setting": "settings", "to": "backup"}


def read(name: str, text: str) -> list[Database]:
    """The databases that a file describes.  Raises UsageError with every problem, each with its line."""
    document = load(text)
    found: list[Problem] = []
    databases = [_database(id, entry, found, KEYS) for id, entry in _entries(document).items()]
    found += problems(databases, ())
    for database in databases:
        found += settings.problems(database)
    if found:
        raise UsageError(with_lines(name, text, found))
    return databases


def entries(section: Mapping[str, Any]) -> tuple[list[Database], list[Problem]]:
    """The unchecked databases among the services of a cluster file, and the problems of their form."""
    found: list[Problem] = []
    databases = [
        _database(id, entry, found, ALL_KEYS)
        for id, entry in section.items()
        if isinstance(entry, dict) and DATABASE in entry
    ]
    return databases, found


def with_lines(name: str, text: str, found: Sequence[Problem]) -> list[Problem]:
    """Problems of the databases of a file, each with its line."""
    document = load(text)
    start = ("services",) if _is_compose(document) else ()
    lines = {}
    for path, line in document.lines.items():
        if path[: len(start)] == start:
            keys = path[len(start) :]
            # Problems name neither the key `postgresql` nor the case of a setting.
            lines[*keys[:1], *keys[2:3], *(str(key).lower() for key in keys[3:])] = line
    lines |= {(id,): document.line((*start, id)) for id in _entries(document)}
    return located(name, Document(document.value, lines), found, WORDS)


def _is_compose(document: Document) -> bool:
    return isinstance(document.value, dict) and isinstance(document.value.get("services"), dict)


def _entries(document: Document) -> dict[str, dict[str, Any]]:
    top = document.value["services"] if _is_compose(document) else document.value
    if not isinstance(top, dict):
        return {}
    return {id: entry for id, entry in top.items() if isinstance(entry, dict) and DATABASE in entry}


def _database(id: str, entry: dict[str, Any], found: list[Problem], keys: Mapping[str, str]) -> Database:
    """The database of an entry, without its invalid options, which go to `found`."""
    given, valid = entry[DATABASE] or {}, dict[str, Any]()
    if others := [key for key in entry if key != DATABASE]:
        found.append(Problem(id, "", f"is a database, which has no {shown(others[0])}"))
    if not isinstance(given, dict):
        found.append(
            Problem(id, "", f"expected options of a database ({', '.join(keys)}), got {shown(given)}")
        )
        given = {}
    for key, value in given.items():
        if key not in keys:
            text = f"{shown(key)} is not one of {', '.join(keys)}"
            if near := difflib.get_close_matches(key, keys, n=1):
                text += f". Did you mean {near[0]!r}?"
            found.append(Problem(id, key, text))
        elif key in LISTS and (isinstance(value, str) or _texts(value)):
            valid[key] = (value,) if isinstance(value, str) else tuple(value)
        elif key == "settings" and isinstance(value, dict) and _texts(list(value.values())):
            valid[key] = tuple(value.items())
        elif key == "conf" and isinstance(value, dict) and _texts(list(value.values())):
            valid["files"] = tuple(value.items())
        elif key == "port" and isinstance(value, str) and value.isdecimal():
            valid[key] = int(value)
        elif key in ("address", "locale") and isinstance(value, str):
            valid[key] = value
        elif key == "backup" and isinstance(value, str):
            valid[key] = value.rstrip("/")
        else:
            found.append(Problem(id, key, f"{key} must be {keys[key]}, got {shown(value)}"))
    return Database(id=id, **{"address": "auto", **valid})


def _texts(value: Any) -> bool:
    return isinstance(value, list) and all(isinstance(each, str) for each in value)


def write(databases: Sequence[Database]) -> str:
    """The entries of these databases; `read` returns the same ones, without the files of `--conf`."""
    return "\n".join(dump({database.id: entry(database, KEYS)}) for database in databases)


def entry(database: Database, keys: Mapping[str, str]) -> dict[str, Any]:
    """The value of a database in a file that has those keys, without defaults."""
    options = {
        **{key: list(getattr(database, key)) for key in LISTS},
        "settings": dict(database.settings),
        "address": database.address,
        "port": database.port,
        "locale": database.locale,
        "backup": database.backup,
        "conf": dict(database.files),
    }
    return {
        DATABASE: {key: value for key, value in options.items() if key in keys and value and value != PORT}
    }

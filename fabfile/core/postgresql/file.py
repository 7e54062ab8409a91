"""The databases of a services file: its entries with the key `postgresql`.

shop:
  postgresql:
    databases: [shop]                     # the options of `fab postgresql.add`
    roles: [reader]
    settings: {work_mem: 64MB}
"""

from collections.abc import Sequence
from typing import Any

from ..errors import Problem, UsageError, shown
from ..files.yaml import Document, dump, load, located
from ..services.file import DATABASE
from ..spec.database import PORT, Database, problems
from . import settings

_LISTS = ("databases", "roles", "clients")
_KEYS = {
    **dict.fromkeys(_LISTS, "a text or a list"),
    "settings": "a mapping",
    "address": "an address or auto",
    "port": "a number",
    "locale": "a text",
}
# The keys by the fields that problems name.
_WORDS = {"database": "databases", "role": "roles", "client": "clients", "setting": "settings"}


def read(name: str, text: str) -> list[Database]:
    """The databases that a file describes.  Raises UsageError with every problem, each with its line."""
    document = load(text)
    top = document.value if isinstance(document.value, dict) else {}
    inner = top.get("services")
    entries, start = (inner, ("services",)) if isinstance(inner, dict) else (top, ())
    databases, found = [], list[Problem]()
    for id, value in entries.items():
        if isinstance(value, dict) and DATABASE in value:
            document.lines[id,] = document.line((*start, id))
            for key in value[DATABASE] if isinstance(value[DATABASE], dict) else ():
                document.lines[id, key] = document.line((*start, id, DATABASE, key))
            databases.append(_database(id, value, found))
    found += problems(databases, ())
    for database in databases:
        found += settings.problems(database)
    if found:
        # Other problems of the document are those of its services.
        only = Document(document.value, document.lines)
        raise UsageError(located(name, only, found, _WORDS))
    return databases


def _database(id: str, entry: dict[str, Any], found: list[Problem]) -> Database:
    """The database of an entry, without its invalid options, which go to `found`."""
    given, valid = entry[DATABASE] or {}, dict[str, Any]()
    if others := [key for key in entry if key != DATABASE]:
        found.append(Problem(id, "", f"is a database, which has no {shown(others[0])}"))
    if not isinstance(given, dict):
        found.append(
            Problem(id, "", f"expected options of a database ({', '.join(_KEYS)}), got {shown(given)}")
        )
        given = {}
    for key, value in given.items():
        if key in _LISTS and (isinstance(value, str) or _texts(value)):
            valid[key] = (value,) if isinstance(value, str) else tuple(value)
        elif key == "settings" and isinstance(value, dict) and _texts(list(value.values())):
            valid[key] = tuple(value.items())
        elif key == "port" and isinstance(value, str) and value.isdecimal():
            valid[key] = int(value)
        elif key in ("address", "locale") and isinstance(value, str):
            valid[key] = value
        elif key in _KEYS:
            found.append(Problem(id, key, f"{key} must be {_KEYS[key]}, got {shown(value)}"))
        else:
            found.append(Problem(id, key, f"{shown(key)} is not one of {', '.join(_KEYS)}"))
    return Database(id=id, **{"address": "auto", **valid})


def _texts(value: Any) -> bool:
    return isinstance(value, list) and all(isinstance(each, str) for each in value)


def write(databases: Sequence[Database]) -> str:
    """The entries of these databases; `read` returns the same ones, without the files of `--conf`."""
    parts = []
    for each in databases:
        options = {key: list(getattr(each, key)) for key in _LISTS if getattr(each, key)}
        rest = {
            "settings": dict(each.settings),
            "address": each.address,
            "port": each.port,
            "locale": each.locale,
        }
        given = options | {key: value for key, value in rest.items() if value and value != PORT}
        parts.append(dump({each.id: {DATABASE: given}}))
    return "\n".join(parts)

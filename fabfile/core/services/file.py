"""The file of a cluster's services, in YAML: docs/services.md has the format.

The keys are those that Service declares, with the same defaults.  Unambiguous variants are accepted, too: a
list of services with names, and the `services` of a Compose file.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Any

from .. import words
from ..errors import Problem, UsageError, shown
from ..files.yaml import Document, Path, dump, load, located
from ..spec.database import Database
from ..spec.service import Service, shell_problems, validate
from ..spec.service_options import OPTIONS, WORDS
from ..spec.types import Holders
from . import typed
from .capacity import wish_problems

# The key of entries that are databases: core/postgresql/file.py reads them.
DATABASE = "postgresql"
# The services of a file: more than Pacemaker can schedule, and few enough to be checked in seconds.
MOST_SERVICES = 5000
# Variables that Compose replaces from its environment; `$$` stands for a dollar sign.
_VARIABLE = re.compile(r"\$(?:\{[^}]*\}|[A-Za-z_]\w*)")
_ON_THE_NODES = "a service is a program on the nodes, not in a container. Leave it out"
_OPPOSITE = {"yes": "no", "true": "no", "no": "yes", "false": "yes"}


def read(
    name: str,
    text: str,
    nodes: Collection[int],
    others: Sequence[Service | Database] = (),
    holders: Holders | None = None,
    stored: Sequence[Service] = (),
) -> list[Service]:
    """The services that a file describes, in its order.

    `name`: what messages call the file; `nodes`: the indexes of the cluster's nodes; `others`: services and
    databases that are kept beside those of the file; `stored`: services whose command lines are not checked
    again.  Raises UsageError with every problem, each with its line.
    """
    document = load(text)
    reader = _Reader(document)
    services = reader.services()
    problems = reader.problems
    known = {service.id: service for service in stored}
    for service in services:
        problems += validate(service, nodes, holders) + shell_problems(service, known.get(service.id))
    ids = {service.id for service in services}
    kept = [other for other in others if isinstance(other, Service) and other.id not in ids]
    databases = [other.id for other in others if isinstance(other, Database)]
    problems += wish_problems([*kept, *services], nodes, holders, databases)
    if problems or document.problems:
        raise UsageError(located(name, document, problems, WORDS))
    return services


def entries(document: Document) -> tuple[list[Service], list[Problem]]:
    """The unchecked services of a mapping by id, and the problems of their values' types."""
    reader = _Reader(document)
    return reader.by_id(document.value, ()), reader.problems


def write(services: Sequence[Service], comments: Sequence[str] = ()) -> str:
    """The file of services, by id, without defaults: read() returns the same.  `comments`: its top lines."""
    parts = ["".join(f"# {' '.join(comment.split())}\n" for comment in comments)]
    for service in sorted(services, key=lambda service: service.id):
        parts.append(with_plain_on(dump({service.id: entry(service)})))
    return "\n".join(part for part in parts if part) if services else parts[0] + "{}\n"


def entry(service: Service) -> Any:
    """The value of a service in a file: its options, or its command if it has no other one."""
    # Earlier versions stored words that read() would take for shell syntax: quotes protect them.
    quoted: dict[str, Any] = {
        name: words.join(words.split(getattr(service, name)))
        for name, field in OPTIONS.items()
        if field.option.split and words.shell_syntax(getattr(service, name))
    }
    given = plain(replace(service, **quoted))
    return given["command"] if list(given) == ["command"] else given


def with_plain_on(text: str) -> str:
    """The result of dump() without quotes around the key `on`, which only YAML 1.1 reads as a boolean."""
    return re.sub(r"(?m)^( +)'on': ", r"\1on: ", text)


def plain(service: Service) -> dict[str, Any]:
    """The options of a service that are set, by their keys in the file."""
    given = {}
    for field, word in WORDS.items():
        value = getattr(service, field)
        if value != OPTIONS[field].default:
            listed = list(value) if isinstance(value, tuple) else value
            given[word] = dict(value) if field == "env" else listed
    return given


class _Reader:
    """Reads one document.

    Problems of its form go to the document's `problems`, those of values to `problems`.

    `document.lines` gets the lines of values also by the service's id and the option's word.
    """

    def __init__(self, document: Document) -> None:
        self._document, self._compose, self.problems = document, False, list[Problem]()

    def services(self) -> list[Service]:
        top, path = self._document.value, Path()
        inner = top.get("services") if isinstance(top, dict) else None
        if isinstance(inner, (dict, list)) and "command" not in inner:
            for key in top:
                if key not in ("services", "version", "name") and not key.startswith("x-"):
                    self._add((key,), f"{shown(key)} has no meaning here: {_ON_THE_NODES}")
            top, path, self._compose = inner, ("services",), True
        if isinstance(top, (dict, list)) and len(top) > MOST_SERVICES:
            self._add(path, f"the file has {len(top):,} entries, but the limit is {MOST_SERVICES:,} services")
            return []
        if (
            isinstance(top, dict)
            and len(top) > 1
            and isinstance(top.get("command"), str)
            and all(key == "name" or typed.option(key) for key in top)
        ):
            self._add(
                (), "these options need the id of their service above them: 'web:', then each option indented"
            )
            return []
        if isinstance(top, dict):
            return self.by_id(top, path)
        if isinstance(top, list) and all(isinstance(each, dict) for each in top):
            with suppress(ValueError):
                return [self._service(*typed.pair(each), (*path, index)) for index, each in enumerate(top)]
        if top is not None:
            self._add(path, f"expected service ids and their options, such as 'web: {typed.COMMAND}'")
        elif not self._document.problems:
            self._add(path, "the file is empty. To run no services, write {}")
        return []

    def by_id(self, section: Mapping[str, Any], path: Path) -> list[Service]:
        services = []
        for key, value in section.items():
            is_database = isinstance(value, dict) and DATABASE in value
            if not (is_database or _is_shared(key, value)):
                services.append(self._service(key, value, (*path, key)))
        return services

    def _service(self, service_id: str, value: Any, path: Path) -> Service:
        self._document.lines[service_id,] = self._document.line(path)
        if isinstance(value, dict):
            given = self._options(service_id, value, path)
        else:
            given = {"command": self._unfolded(value, path)}
        if "command" not in given:
            self._add(path, f"{service_id}: has no command")
        service, problems = typed.service(service_id, given)
        self.problems += [replace(problem, subject=service_id) for problem in problems]
        return service

    def _options(self, service_id: str, value: Mapping[str, Any], path: Path) -> dict[str, Any]:
        given: dict[str, Any] = {}
        for key, each in value.items():
            field, place = typed.option(key), (*path, key)
            if key.startswith("x-") or (key.lower() == "restart" and each in ("always", "unless-stopped")):
                continue
            if field is None:
                self._add(place, f"{service_id}: {self._unknown(key)}")
            elif field.name in given:
                self._add(place, f"{service_id}: {shown(key)} sets {field.word} again. Keep one of them")
            elif typed.turns_off(key):
                given[field.name] = _OPPOSITE.get(str(each).lower(), each)
            elif field.option.split:
                given[field.name] = self._unfolded(self._literal(service_id, each, place), place)
            else:
                given[field.name] = self._literal(service_id, each, place)
            if field is not None:
                # The lines of the value and of its items
                self._document.lines[service_id, field.word] = self._document.line(place)
                listed = range(len(each)) if isinstance(each, list) else ()
                for item in each if isinstance(each, dict) else listed:
                    line = self._document.line((*place, item))
                    self._document.lines[service_id, field.word, str(item)] = line
        return given

    def _unfolded(self, command: Any, place: Path) -> Any:
        """A command line after `>` as one line: YAML keeps the line breaks around further indented lines."""
        if place not in self._document.folded or not words.shell_syntax(command):
            return command
        if words.shell_syntax(command.replace("\n", " ")):
            return command  # quoting would hide the shell syntax from its check
        return words.join(words.split(command))

    def _literal(self, service_id: str, value: Any, place: Path) -> Any:
        """A value of a Compose file with `$` for `$$`, which has no variables that Compose would fill in."""
        if not self._compose:
            return value
        if isinstance(value, dict):
            return {key: self._literal(service_id, each, (*place, key)) for key, each in value.items()}
        if isinstance(value, list):
            return [self._literal(service_id, each, (*place, index)) for index, each in enumerate(value)]
        for found in dict.fromkeys(_VARIABLE.findall((value or "").replace("$$", ""))):
            self._add(
                place,
                f"{service_id}: Compose would replace {found}. Write its value, or ${found} for a variable of"
                " the service's own shell",
            )
        return value and value.replace("$$", "$")

    def _unknown(self, word: str) -> str:
        near = typed.similar(word)
        if word.lower() == "restart":
            return "a service that ends is always started again. Leave restart out"
        hint = f"Did you mean {near.word!r}?" if near else f"Known: {', '.join(WORDS.values())}"
        if self._compose and not near:
            hint = f"{_ON_THE_NODES[0].upper()}{_ON_THE_NODES[1:]}"
        return f"{shown(word)} is not an option of a service. {hint}"

    def _add(self, path: Path, text: str) -> None:
        self._document.problems.append((self._document.line(path), text))


def _is_shared(key: str, value: Any) -> bool:
    """Whether an entry contains shared options instead of a service: `x-common: &common {monitor: 5}`."""
    if not key.startswith("x-") or not isinstance(value, (dict, list)):
        return False
    return all(
        (typed.option(each) or typed.similar(each)) is not OPTIONS["command"] for each in map(str, value)
    )

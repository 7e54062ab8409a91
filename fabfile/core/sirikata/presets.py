"""Presets: known services, defined as data (data/sirikata/presets.yaml), and services planned from them."""

import math
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

import msgspec
lazy from jinja2 import TemplateError

from ...node.shared import words
from ..errors import Problem, UsageError, named, shown
from ..printable import is_printable
from ..schema import instance
from ..spec.service import Service
from ..spec.types import CAPABILITY
from ..spec.types import place as parse_place
from ..templates import fill, render
from .arguments import extra_problems, with_extra
from .arguments import setting as setting

# Options of every preset's task.
_COMMON = ("on", "number", "dry_run")


@dataclass(frozen=True, kw_only=True)
class Option:
    """An option of a preset.

    help     its description, a noun phrase
    default  its default, a template
    choices  its possible values; none: any
    like     the regular expression that it must match; empty: none
    shared   the preset whose running services determine the value for all later ones
    """

    help: str
    default: str = ""
    choices: tuple[str, ...] = ()
    like: str = ""
    shared: str = ""


@dataclass(frozen=True, kw_only=True)
class Check:
    """An impossible or unwise combination: its condition, and the message; both are templates."""

    when: str
    say: str


@dataclass(frozen=True, kw_only=True)
class Preset:
    """A known service; the table explains the fields."""

    summary: str
    id: str
    program: str
    ports: dict[str, int | tuple[int, int]] = field(default_factory=dict)
    port_option: str = "port"
    options: dict[str, Option] = field(default_factory=dict)
    checks: tuple[Check, ...] = ()
    warnings: tuple[Check, ...] = ()
    after: str = ""
    after_all: str = ""
    node: str = "any"
    pinned: str = ""
    private: str = ""
    map: str = ""
    health: str = ""
    log: str = ""
    monitor: int = 4
    start_timeout: int = 90
    stop_timeout: int | None = None

    @property
    def numbered(self) -> bool:
        """Whether a cluster can have several."""
        return "{n}" in self.id

    def service_id(self, number: int) -> str:
        """The id of the service of that number."""
        return self.id.replace("{n}", str(number))

    def number(self, service_id: str) -> int | None:
        """The number in a service's id; None if the service belongs to another preset."""
        match = re.fullmatch(re.escape(self.id).replace(r"\{n\}", "([1-9][0-9]{0,5})"), service_id)
        if match is None:
            return None
        return int(match.group(1)) if self.numbered else 1


@dataclass(frozen=True, kw_only=True)
class World:
    """A whole world: its options, and the number of services of each preset, in the order of their start.

    removable  the presets whose surplus services are removed, each with the option that has to ask for that
    """

    options: dict[str, Option]
    start: dict[str, str]
    removable: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True, kw_only=True)
class Presets:
    """The whole table."""

    settings: dict[str, str]
    presets: dict[str, Preset]
    world: World


@dataclass(frozen=True, kw_only=True)
class MapEntry:
    """A server's line in a map, a file on every node: the map's name, the server's number, its ports."""

    map: str
    number: int
    internal: int
    external: int


@dataclass(frozen=True, kw_only=True)
class Planned:
    """A service of a preset.

    `program` is required on its nodes, `entry` must be installed on all nodes beforehand; `private`: whether
    it must not listen on a public address; `removes`: the ids of services that must be gone before it starts.
    """

    service: Service
    program: str
    entry: MapEntry | None = None
    private: bool = False
    warnings: tuple[str, ...] = ()
    removes: tuple[str, ...] = ()


@dataclass(frozen=True, kw_only=True)
class Place:
    """The cluster for which services are planned: its name, size, services and its nodes' capabilities."""

    cluster: str
    size: int
    known: tuple[Service, ...] = ()
    capabilities: frozenset[str] = frozenset()

    def with_(self, services: Sequence[Service]) -> Place:
        """The same with more services, which replace those with the same ids."""
        new = {service.id for service in services}
        return replace(self, known=(*(service for service in self.known if service.id not in new), *services))

    def without(self, ids: Collection[str]) -> Place:
        """The same without those services."""
        return replace(self, known=tuple(service for service in self.known if service.id not in ids))

    def name(self, service_id: str) -> str:
        """The host name by which all nodes reach the service."""
        return f"{service_id}.service.{self.cluster}"


def parse_presets(text: str, where: str) -> Presets:
    """The table.  Raises UsageError with every problem in it; `where` is the name of its file."""
    faults = []
    try:
        document = msgspec.yaml.decode(text, type=dict[str, dict[str, Any]])
        for name, preset in document.get("presets", {}).items():
            try:
                instance(Preset, preset)
            except ValueError as error:  # otherwise the message would not name the preset
                faults.append(f"presets.{name}: {error}")
        table = instance(Presets, document) if not faults else None
    except ValueError as error:
        raise UsageError(Problem(where, "", str(error))) from error
    if table:
        faults = [fault for name in table.presets for fault in _faults(table, name)]
        faults += [f"world: no preset {name!r}" for name in table.world.start if name not in table.presets]
        faults += _pattern_faults("world", table.world.options)
    if faults or not table:
        raise UsageError(Problem(where, "", fault) for fault in faults)
    return table


def _faults(table: Presets, name: str) -> Iterator[str]:
    preset = table.presets[name]
    valid_name = re.compile(r"[a-z][a-z0-9_]*")
    if not valid_name.fullmatch(name):
        yield f"{shown(name)} is not a valid name: lower-case letters, digits and '_'"
    if not 0 < len(preset.summary) <= 59:
        yield f"{name}: the summary has {len(preset.summary)} characters, the limit is 59"
    for key in {*preset.ports} & {*preset.options}:
        yield f"{name}: {key!r} is both a port and an option"
    # Names that templates define themselves.
    given = _Planner(table, name, Place(cluster="", size=1), 1).values
    for key in (*preset.ports, *preset.options):
        if key in (*_COMMON, "program", *table.settings, *given):
            yield f"{name}: the name {shown(key)} is reserved"
        if not valid_name.fullmatch(key):
            yield f"{name}: {key!r} is not a valid name: lower-case letters, digits and '_'"
    for key, option in preset.options.items():
        if option.shared and option.shared not in table.presets:
            yield f"{name}: {key}: no preset {option.shared!r}"
    if preset.after_all and preset.after_all not in table.presets:
        yield f"{name}: after_all: no preset {preset.after_all!r}"
    yield from _pattern_faults(name, preset.options)


def _pattern_faults(name: str, options: Mapping[str, Option]) -> Iterator[str]:
    for key, option in options.items():
        try:
            re.compile(option.like)
        except re.error as error:
            yield f"{name}: {key}: {option.like!r} is not a valid regular expression: {error}"


def plan(
    table: Presets, name: str, given: Mapping[str, str], place: Place, *, number: int = 0, on: str = ""
) -> Planned:
    """The service of a preset; its number is the next free one unless it is given, or there can be only one.

    `given` are the user's options, by name; empty ones take their defaults.  Raises UsageError with every
    problem: of the options, and of missing services.
    """
    preset = table.presets[name]
    taken = {preset.number(service.id) for service in place.known}
    number = number or (next(n for n in range(1, len(taken) + 2) if n not in taken) if preset.numbered else 1)
    if not preset.numbered and number != 1:
        text = f"a cluster can have only one {name}: leave {named('number')} out"
        raise UsageError(Problem("", "number", text))
    try:
        planner = _Planner(table, name, place, number)
        planner.choose(given, on)
        return planner.planned(on)
    except (TemplateError, ValueError) as error:
        raise UsageError(Problem("", "", f"the preset {name} cannot be rendered: {error}")) from error


def followers(table: Presets, name: str, service_id: str, place: Place) -> list[Planned]:
    """The existing services that have to start after a new service of a preset, with that order added."""
    planned = []
    for follower, preset in table.presets.items():
        if preset.after_all != name:
            continue
        for service in _services_of(table, follower, place):
            if service_id not in service.after:
                ordered = replace(service, after=(*service.after, service_id))
                planned.append(Planned(service=ordered, program=words.split(service.command)[0]))
    return planned


def plan_world(table: Presets, given: Mapping[str, str], place: Place) -> list[Planned]:
    """The services of a whole world, in the order of their start; the first one `removes` the surplus.

    Existing services of the world are planned again.  Raises UsageError with every problem, also if the
    cluster has more services of a preset than the world, and they may not be removed.
    """
    preferred = {name: value for name, value in given.items() if value}
    for name, option in table.world.options.items():
        if option.shared and name not in preferred:
            preferred[name] = _setting_of(table, option.shared, name, place)
    values = {"size": place.size, "cluster": place.cluster}
    chosen, problems = _choose("world", table.world.options, preferred, values)
    if problems:
        raise UsageError(problems)

    counts = {name: int(fill(text, **chosen)) for name, text in table.world.start.items()}
    surplus = _surplus(table, counts, given, place)
    ids = {table.presets[name].service_id(n) for name, count in counts.items() for n in range(1, count + 1)}
    here = place.without({*ids, *surplus})

    planned: list[Planned] = []
    for name, count in counts.items():
        options = {key: chosen[key] for key in table.presets[name].options if chosen.get(key)}
        for n in range(1, count + 1):
            planned.append(plan(table, name, options, here, number=n))
            here = here.with_([planned[-1].service])
    return [replace(planned[0], removes=surplus), *planned[1:]]


def _surplus(
    table: Presets, counts: Mapping[str, int], given: Mapping[str, str], place: Place
) -> tuple[str, ...]:
    """The ids of the services beyond those counts.  Raises UsageError for those that may not be removed."""
    ids = []
    problems = []
    for name, count in counts.items():
        option = table.world.removable.get(name, "")
        for service in _services_of(table, name, place):
            if (table.presets[name].number(service.id) or 0) <= count:
                continue
            if given.get(option):
                ids.append(service.id)
                continue
            remedy = f"To remove it: fab service.remove {place.cluster} {service.id}"
            if option:
                remedy = f"To keep or remove it, state {named(option)}"
            problems.append(Problem("", "", f"{service.id} exists, but is not part of this world. {remedy}"))
    if problems:
        raise UsageError(problems)
    return tuple(ids)


def _services_of(table: Presets, name: str, place: Place) -> list[Service]:
    """The existing services of a preset, by number."""
    numbers = {service.id: table.presets[name].number(service.id) for service in place.known}
    services = [service for service in place.known if numbers[service.id]]
    return sorted(services, key=lambda service: numbers[service.id] or 0)


def _setting_of(table: Presets, name: str, option: str, place: Place) -> str:
    """An option of the first service of a preset; empty without one."""
    services = _services_of(table, name, place)
    return setting(services[0].command, option) if services else ""


class _Planner:
    """A planned service; its values are available in templates."""

    def __init__(self, table: Presets, name: str, place: Place, number: int) -> None:
        self.table, self.place, self.number = table, place, number
        self.preset = table.presets[name]
        self.id = self.preset.service_id(number)
        ids = {place.name(service.id): service.id for service in place.known}
        self.values: dict[str, Any] = {
            "name": name,
            "cluster": place.cluster,
            "size": place.size,
            "capabilities": place.capabilities,
            "id": self.id,
            "n": number,
            "count": len({service.id for service in self._services(name)} | {self.id}),
            "end": self._end,
            "serving": lambda end: ids.get(end.rpartition(":")[0], ""),
            "running": lambda preset: len(self._services(preset)),
            "setting_of": lambda preset, option: _setting_of(table, preset, option, place),
            "host": lambda end: end.rpartition(":")[0],
            "port_of": lambda end: end.rpartition(":")[2],
            "layout_of": layout,
            "region_of": region,
            "cells": lambda grid: math.prod(_sides(grid)),
            "words": _words,
        }

    def choose(self, given: Mapping[str, str], on: str) -> None:
        """Set the value of each port and option.  Raises UsageError with every problem."""
        for name, text in self.table.settings.items():
            self.values[name] = self._fill(text)
        self.values["program"] = self._fill(self.preset.program)
        problems = []
        for name, port in self.preset.ports.items():
            first, step = (port, 0) if isinstance(port, int) else port
            self.values[name] = text = given.get(name) or str(first + step * (self.number - 1))
            if not text.isdecimal() or not 0 < int(text) < 65536:
                wanted = f"{named(name)} must be a port from 1 to 65535, got {shown(text)}"
                problems.append(Problem(self.id, name, wanted))
        if on not in ("", "any") and not on.isdecimal() and not on.startswith(CAPABILITY):
            text = f"{named('on')} must be the index of a node, any, or {CAPABILITY}WORD, got {shown(on)}"
            problems.append(Problem(self.id, "on", text))
        # Existing services of a preset have decided some options.
        decided = {}
        for name, option in self.preset.options.items():
            others = self._services(option.shared) if option.shared else []
            if others := [service for service in others if service.id != self.id]:
                decided[name] = setting(others[0].command, name)
        preferred = decided | {name: value for name, value in given.items() if value}
        chosen, wrong = _choose(self.id, self.preset.options, preferred, self.values)
        self.values |= chosen
        if not problems + wrong:
            problems = [Problem("", "", text) for text in self._messages(self.preset.checks)]
            problems += extra_problems(self.id, self._extra())
        if problems + wrong:
            raise UsageError(problems + wrong)

    def planned(self, on: str) -> Planned:
        """The service with the chosen values."""
        preset = self.preset
        lines = render(f"sirikata/{self.values['name']}.j2", **self.values).splitlines()
        command = ["" if line == "''" else line for line in lines if line]
        after = self._fill(preset.after).split()
        if preset.after_all:
            after += [service.id for service in self._services(preset.after_all)]
        wanted = on or self._fill(preset.node)
        pinned = self._holds(preset.pinned)
        if pinned and not wanted.isdecimal():
            text = f"it must be bound to a node: set {named('on')} to the node's index"
            raise UsageError(Problem(self.id, "on", text))
        service = Service(
            id=self.id,
            command=words.join(with_extra(command, self._extra())),
            on=parse_place(wanted),
            failover=not pinned,
            health=self._fill(preset.health),
            log=self._fill(preset.log),
            after=tuple(dict.fromkeys(after)),
            monitor=preset.monitor,
            start_timeout=preset.start_timeout,
            stop_timeout=preset.stop_timeout,
        )
        entry = None
        if preset.map and (line := self._fill(preset.map)):
            name, number, internal, external = line.split()
            entry = MapEntry(map=name, number=int(number), internal=int(internal), external=int(external))
        return Planned(
            service=service,
            program=self._fill(preset.program),
            entry=entry,
            private=self._holds(preset.private),
            warnings=self._messages(preset.warnings),
        )

    def _extra(self) -> list[str]:
        return _words(self.values.get("extra", ""))

    def _messages(self, checks: Sequence[Check]) -> tuple[str, ...]:
        return tuple(self._fill(check.say) for check in checks if self._holds(check.when))

    def _services(self, name: str) -> list[Service]:
        return _services_of(self.table, name, self.place)

    def _end(self, name: str) -> str:
        """HOST:PORT of the only service of a preset.  Raises UsageError if it does not exist."""
        preset = self.table.presets[name]
        found = self._services(name)
        if not found:
            text = (
                f"{self.id} needs {name}, which does not run. To start it: fab sirikata.{name}"
                f" {self.place.cluster}"
            )
            raise UsageError(Problem("", "", text))
        return f"{self.place.name(found[0].id)}:{setting(found[0].command, preset.port_option)}"

    def _fill(self, text: str) -> str:
        return fill(text, **self.values).strip()

    def _holds(self, condition: str) -> bool:
        return self._fill(condition).lower() in ("true", "1", "yes")


def _choose(
    subject: str, options: Mapping[str, Option], given: Mapping[str, str], values: Mapping[str, object]
) -> tuple[dict[str, str], list[Problem]]:
    """The value of each option, the user's or its default, which may refer to earlier ones; the problems."""
    chosen: dict[str, str] = {}
    problems = []
    for name, option in options.items():
        try:
            value = given.get(name) or fill(option.default, **{**values, **chosen}).strip()
        except UsageError as error:
            address = f"; or use its address: {named(name)}=HOST:PORT"
            problems += [
                replace(problem, field=name, text=problem.text + address) for problem in error.problems
            ]
            value = ""
        if name in ("layout", "region", "plugins"):  # lists, which Sirikata reads without spaces
            value = re.sub(" *, *", ",", value)
        wanted = ""
        if option.choices and value and value not in option.choices:
            wanted = " or ".join(option.choices)
        elif option.like and value and not re.fullmatch(option.like, value):
            wanted = option.help
        elif not is_printable(value):
            wanted = "printable ASCII"
        if wanted:
            problems.append(Problem(subject, name, f"{named(name)} must be {wanted}, got {shown(value)}"))
        chosen[name] = value
    return chosen, problems


def _words(text: str) -> list[str]:
    try:
        return words.split(text)
    except ValueError as error:
        raise UsageError(Problem("", "extra", f"{named('extra')} {error}, got {shown(text)}")) from error


def layout(servers: str | int) -> str:
    """A grid of that many regions, as close to a square as possible: <3,2,1> for 6."""
    count = int(servers)
    short = next(side for side in range(math.isqrt(count), 0, -1) if count % side == 0)
    return f"<{count // short},{short},1>"


def region(grid: str) -> str:
    """The part of space that a grid divides, around its origin; each server has 1000 m along each side."""
    halves = [side * 500 for side in _sides(grid)]
    low, high = ",".join(str(-half) for half in halves), ",".join(str(half) for half in halves)
    return f"<<{low}>,<{high}>>"


def _sides(grid: str) -> list[int]:
    return [int(side) for side in re.findall("[0-9]+", grid)]

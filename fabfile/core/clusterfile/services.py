"""The section `services`: its services and databases, with the options that their classes declare."""

import re
from dataclasses import dataclass, replace
from dataclasses import field as dataclass_field
from typing import Any

from ...node.shared import words
from ...node.shared.placeholders import PORT
from ..errors import Problem, UsageError, shown
from ..files.yaml import Path
from ..postgresql.file import DATABASE
from ..services import typed
from ..spec.configs import TEMPLATE
from ..spec.database import Database, is_script_path
from ..spec.env_files import EnvFiles
from ..spec.images import is_path
from ..spec.options import Option
from ..spec.redis import Redis
from ..spec.routes import GUARDS
from ..spec.service import DATABASE_URL, Service, Variables, redis_variables, relocated
from ..spec.service_checks import AUTO, is_switch
from ..spec.service_options import OPTIONS
from . import advice, compose, dotenv, keys
from .surroundings import Surroundings
from .values import Values, is_empty

# More than Pacemaker can schedule, and few enough to be checked in seconds.
MOST_SERVICES = 5000
_OPPOSITE = {"yes": "no", "true": "no", "no": "yes", "false": "yes"}
# The start of a second variable in one text.  On one line it needs capitals: `DSN=host=db user=app` is one.
_NEXT_VARIABLE = re.compile(r"\s[A-Za-z_]\w*=")
_NEXT_CAPITALS = re.compile(r"\s[A-Z_][A-Z0-9_]*=")


@dataclass(frozen=True)
class Entries:
    """The entries of the section, each kind in the order of the file.

    env_paths  the absolute paths in all keys `env-file`
    """

    services: list[Service] = dataclass_field(default_factory=list)
    databases: list[Database] = dataclass_field(default_factory=list)
    redis: list[Redis] = dataclass_field(default_factory=list)
    env_paths: list[str] = dataclass_field(default_factory=list)
    env_files: list[EnvFiles] = dataclass_field(default_factory=list)


class ServicesReader:
    """Reads the entries of the section.  Problems of their form go to the document, others to `problems`."""

    def __init__(self, values: Values, surroundings: Surroundings) -> None:
        self.problems: list[Problem] = []
        self._values = values
        self._document = values.document
        self._surroundings = surroundings
        self._env_paths: list[str] = []
        self._read_paths: dict[str, list[str]] = {}
        self._sources: list[EnvFiles] = []

    def read(self, value: Any) -> Entries:
        """The unchecked entries."""
        section = self._values.mapping(("services",), value, "web: /usr/bin/app")
        if len(section) > MOST_SERVICES:
            text = f"the file has {len(section):,} entries, but the limit is {MOST_SERVICES:,} services"
            self._values.refuse(("services",), text)
            return Entries()

        entries = Entries()
        for entry_id, entry in section.items():
            if is_database(entry):
                entries.databases.append(self._database(entry_id, entry))
            elif is_redis(entry):
                entries.redis.append(self._redis(entry_id, entry))
            elif not is_shared(entry_id, entry):
                entries.services.append(self._service(entry_id, entry))
        return replace(entries, env_paths=self._env_paths, env_files=self._sources)

    def _redis(self, redis_id: str, entry: dict[str, Any]) -> Redis:
        for key, value in entry.items():
            if key != keys.REDIS and not compose.is_idle_in_entry(key, value):
                self._refuse(redis_id, (key,), f"is a Redis, which has no {shown(key)} beside {keys.REDIS}")
        path = ("services", redis_id, keys.REDIS)
        given = self._values.options(path, entry[keys.REDIS], keys.REDIS_OPTIONS, "memory: 512M")
        return Redis(id=redis_id, **given)

    def _database(self, database_id: str, entry: dict[str, Any]) -> Database:
        for key, value in entry.items():
            if key != DATABASE and not compose.is_idle_in_entry(key, value):
                self._refuse(database_id, (key,), f"is a database, which has no {shown(key)}")

        path = ("services", database_id, DATABASE)
        given = self._values.options(path, entry[DATABASE], keys.DATABASE_OPTIONS, "databases: [shop]")
        if is_script_path(given.get("init", "")):
            try:
                given["init"] = self._surroundings.read(self._surroundings.absolute(given["init"])).strip()
            except UsageError as error:
                self._refuse(database_id, (DATABASE, "init"), f"init: {error}")
        database = Database(id=database_id, **{"address": AUTO, **given})

        # Problems name a setting in lower case.
        for name, _ in database.settings:
            line = self._document.line((*path, "settings", name))
            self._document.lines[*path, "settings", name.lower()] = line
        return replace(database, backup=database.backup.rstrip("/"))

    def _service(self, service_id: str, entry: Any) -> Service:
        from_files: dict[str, str] = {}
        if isinstance(entry, dict):
            given, from_files = self._options(service_id, entry)
        else:
            given = {"command": self._unfolded(("services", service_id), entry)}
        if given.keys().isdisjoint(("command", "image", "extends")):
            self._refuse(service_id, (), "has no command")

        service, problems = typed.service(service_id, given)
        self.problems += [replace(problem, subject=service_id) for problem in problems]
        stated = dict(service.env)
        service = _with_defaults(service, from_files)
        if variables := tuple(name for name, _ in service.env if name not in stated):
            paths = tuple(self._read_paths[service_id])
            self._sources.append(EnvFiles(service=service_id, paths=paths, variables=variables))
        return relocated(service, self._surroundings.absolute)

    def _options(self, service_id: str, entry: dict[str, Any]) -> tuple[dict[str, Any], dict[str, str]]:
        """The values of the options that are not empty, by field; and the variables of its `env-file`."""
        given = {}
        seen = set()
        from_files: dict[str, str] = {}
        for key, value in entry.items():
            field = typed.option(key)
            if keys.word(key.lower()) == keys.ENV_FILE:
                from_files |= self._env_files(service_id, key, value)
                continue
            if compose.is_idle_in_entry(key, value):
                continue
            if field is None:
                self._refuse(service_id, (key,), advice.unknown_option(key))
            elif field.name in seen:
                self._refuse(service_id, (key,), f"{shown(key)} sets {field.word} again. Keep one of them")
            else:
                seen.add(field.name)
                self._values.respell(("services", service_id), key, field.word, value)
                if field.name in GUARDS and (is_empty(value) or not value):
                    # A variable without a value must not open a site.
                    self._refuse(service_id, (key,), f"{key} {typed.empty_option(field)}")
                elif field.required or not is_empty(value):
                    given[field.name] = self._value(service_id, key, field, value)
        return given, from_files

    def _env_files(self, service_id: str, key: str, value: Any) -> dict[str, str]:
        """The variables of the files; as in Compose, those of later ones win."""
        variables: dict[str, str] = {}
        for item in value if isinstance(value, list) else [value]:
            entry = item if isinstance(item, dict) else {"path": item}
            path = entry.get("path")
            is_required = typed.TRUTH.get(str(entry.get("required", "true")).lower())
            if (
                not (isinstance(path, str) and path)
                or is_required is None
                or entry.keys() - {"path", "required"}
            ):
                forms = "a path, or a list of paths or of {path: PATH, required: false}"
                self._refuse(service_id, (key,), f"{key} must be {forms}")
                continue
            written, path = path, self._surroundings.absolute(path)
            self._env_paths.append(path)
            if not (is_required or self._surroundings.exists(path)):
                continue
            self._read_paths.setdefault(service_id, []).append(written)
            try:
                parsed = dotenv.parse(path, self._surroundings.read(path), self._surroundings.environment)
                problems = list(dict.fromkeys(parsed.problems.values()))
                variables |= parsed.values
            except UsageError as error:
                problems = list(error.problems)
            for problem in problems:
                self._refuse(service_id, (key,), f"{key}: {problem}")
        return variables

    def _value(self, service_id: str, key: str, field: Option, value: Any) -> Any:
        if typed.turns_off(key):
            return _OPPOSITE.get(str(value).lower(), value)
        if field.split:
            return self._unfolded(("services", service_id, key), value)
        if field.name == "image" and isinstance(value, dict):
            value = self._folder_to_build(service_id, key, value)
        if field.name == "configs" and isinstance(value, dict):
            value = {path: _config_file(file) for path, file in value.items()}
        if field.type == Variables:
            return self._variables(service_id, key, value)
        if field.name == "volumes" and isinstance(value, (list, dict)):
            items = value if isinstance(value, list) else [{name: path} for name, path in value.items()]
            return [compose.short_mount(item) for item in items if not is_empty(item)]
        if isinstance(value, list):
            return [item for item in value if not is_empty(item)]
        return value

    def _folder_to_build(self, service_id: str, key: str, value: dict[str, Any]) -> str:
        folder = value.get("build")
        if len(value) == 1 and folder and isinstance(folder, str):
            return self._surroundings.absolute(folder if is_path(folder) else f"./{folder}")
        text = "must be a name, a path or {build: FOLDER}. Write dockerfile and build-env beside it"
        self._refuse(service_id, (key,), f"{key} {text}")
        return "."

    def _unfolded(self, path: Path, command: Any) -> Any:
        """A command line after `>` as one line: YAML keeps the line breaks around further indented lines."""
        if self._document.styles.get(path) != "folded" or not words.shell_syntax(command):
            return command
        if words.shell_syntax(command.replace("\n", " ")):
            return command  # quoting would hide the shell syntax from its check
        return words.join(words.split(command))

    def _variables(self, service_id: str, key: str, value: Any) -> Any:
        """The variables of a service.  As in Compose, one without a value has that of this host."""
        if isinstance(value, dict):
            return self._filled(service_id, (key,), value)

        items: dict[Path, Any] = {(key,): value}
        if isinstance(value, list):
            items = {(key, index): item for index, item in enumerate(value)}
        variables = []
        for place, item in items.items():
            if isinstance(item, dict) and len(item) == 1:
                item = self._filled(service_id, place, item)
            elif isinstance(item, str) and item.isidentifier():
                item = self._filled(service_id, place, {item: None})
            elif isinstance(item, str):
                self._require_one_variable(service_id, place, item)
            if not is_empty(item):
                variables.append(item)
        return variables

    def _filled(self, service_id: str, place: Path, variables: dict[str, Any]) -> dict[str, Any]:
        filled = dict(variables)
        for name, value in variables.items():
            is_blank = self._document.styles.get(("services", service_id, *place, name)) == "blank"
            if not (name.isidentifier() and (value is None or is_blank)):
                continue
            of_this_host = self._surroundings.variable(name)
            if of_this_host is None:
                remedy = f"Export {name}, or write its value; an empty value is ''"
                self._refuse(service_id, (*place, name), f"{place[0]} has no value for {name}. {remedy}")
            filled[name] = of_this_host or ""
        return filled

    def _require_one_variable(self, service_id: str, place: Path, text: str) -> None:
        """YAML joins lines that lack their dashes into one text."""
        is_item = isinstance(place[-1], int)
        is_wrapped = self._document.styles.get(("services", service_id, *place)) == "wrapped"
        if is_wrapped or (not is_item and "\n" in text):
            has_several = _NEXT_VARIABLE.search(text)
        else:
            has_several = None if is_item else _NEXT_CAPITALS.search(text)
        if has_several:
            remedy = "Put each on a line of its own, as '- NAME=VALUE' or 'NAME: VALUE'"
            self._refuse(service_id, place, f"{place[0]} has several variables in one string. {remedy}")

    def _refuse(self, entry_id: str, place: Path, text: str) -> None:
        self._values.refuse(("services", entry_id, *place), f"{entry_id}: {text}")


def _config_file(value: Any) -> Any:
    """`{template: FILE}` as `template:FILE`."""
    if isinstance(value, dict) and list(value) == ["template"] and isinstance(value["template"], str):
        return TEMPLATE + value["template"]
    return value


def _with_defaults(service: Service, variables: dict[str, str]) -> Service:
    """The service with those variables, except the ones that its other options set."""
    own = {*dict(service.env), *dict(service.env_from), *service.secrets}
    if service.database:
        own.add(DATABASE_URL)
    if service.auto_port:
        own.add(PORT)
    own.update(redis_variables(service).values())
    defaults = [(name, value) for name, value in variables.items() if name not in own]
    return replace(service, env=(*defaults, *service.env))


def is_database(entry: Any) -> bool:
    return isinstance(entry, dict) and DATABASE in entry


def is_redis(entry: Any) -> bool:
    """Whether an entry has the options of a Redis; a service has the id of one under that key."""
    if not isinstance(entry, dict) or keys.REDIS not in entry:
        return False
    value = entry[keys.REDIS]
    return isinstance(value, dict) or (len(entry) == 1 and (is_empty(value) or is_switch(str(value))))


def is_shared(entry_id: str, entry: Any) -> bool:
    """Whether an entry contains shared options instead of a service: `x-common: &common {monitor: 5}`."""
    if not entry_id.startswith("x-") or not isinstance(entry, (dict, list)):
        return False
    return all((typed.option(key) or typed.similar(key)) is not OPTIONS["command"] for key in map(str, entry))

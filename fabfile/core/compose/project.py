"""Reads Compose files as Compose does: variables, merging, `env_file` and profiles.

Compose's own library is in Go, and those for Python fail on common files.
"""

import posixpath
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from ..clusterfile import dotenv, variables
from ..clusterfile.surroundings import Surroundings
from ..errors import Problem, UsageError
from ..files.yaml import Document, Path, load
from . import syntax

# In the order in which Compose looks for them.
NAMES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
OVERRIDES = tuple(name.replace(".y", ".override.y") for name in NAMES)
# Lists that a later file replaces.  It adds to all others.
_REPLACED = ("command", "entrypoint", "test")

Heading = Literal["replaced", "left out", "does not survive a machine", "to-do"]


@dataclass
class Project:
    """The merged files, and what is found out about them.

    services  the active ones.  Their keys have the forms of syntax.py, and `environment` has all variables
    places    the file and the line of each key
    """

    surroundings: Surroundings
    environment: dict[str, str] = field(default_factory=dict, repr=False)
    top: dict[str, Any] = field(default_factory=dict, repr=False)
    services: dict[str, dict[str, Any]] = field(default_factory=dict, repr=False)
    places: dict[Path, str] = field(default_factory=dict)
    notes: list[tuple[Heading, str]] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)

    def note(self, heading: Heading, text: str) -> None:
        if (heading, text) not in self.notes:
            self.notes.append((heading, text))

    def refuse(self, service: str, key: str, text: str) -> None:
        place = self.places.get(("services", service, key)) or self.places["services", service]
        self.problems.append(Problem(place, "", f"{service}: {text}"))

    def read_variables(self, path: str) -> dict[str, str]:
        """The variables in a file.  Raises UsageError if it cannot be read."""
        text = self.surroundings.read(self.surroundings.absolute(path))
        parsed = dotenv.parse(path, text, self.environment, allows_unset=True)
        self.problems += parsed.problems.values()
        return parsed.values

    def has_file(self, path: str) -> bool:
        absolute = self.surroundings.absolute(path)
        return self.surroundings.exists(absolute) and self.surroundings.files(absolute) is None

    def declaration(self, section: str, name: str) -> dict[str, Any]:
        """The options of a volume, a secret or a config at the top of the file."""
        declarations = self.top.get(section)
        declaration = declarations.get(name) if isinstance(declarations, dict) else None
        return declaration if isinstance(declaration, dict) else {}

    def granted_files(self, service: str) -> dict[str, str]:
        """The files of a service's `secrets` and `configs`, by their paths in the container."""
        files = {}
        for key, folder in (("secrets", "/run/secrets"), ("configs", "/")):
            for source, target in self.services[service].get(key, {}).items():
                file = self.declaration(key, source).get("file")
                if isinstance(file, str):
                    files[posixpath.join(folder, target)] = file
                else:
                    self.refuse(service, key, f"{source} needs a 'file' in the section {key}")
        return files

    def resolved(self, stated: dict[str, str | None]) -> dict[str, str]:
        """A variable without a value has that of the environment, or is left out."""
        values = {
            name: self.environment.get(name) if value is None else value for name, value in stated.items()
        }
        return {name: value for name, value in values.items() if value is not None}


def read(files: Sequence[tuple[str, str]], surroundings: Surroundings) -> Project:
    """The project of those paths and texts, with its problems.  Raises UsageError for invalid YAML."""
    project = Project(surroundings, dict(surroundings.environment))
    if project.has_file(".env"):
        project.environment = project.read_variables(".env") | project.environment
    for path, text in files:
        project.top = _merged(project.top, _content(project, path, load(text)))

    active = {name.strip() for name in project.environment.get("COMPOSE_PROFILES", "").split(",")}
    for name, service in project.top["services"].items():
        profiles = service.pop("profiles", [])
        if profiles and active.isdisjoint([*profiles, "*"]):
            project.note("left out", f"{name}, unless you export COMPOSE_PROFILES={profiles[0]}")
            continue
        stated = _filed_variables(project, name, service) | service.get("environment", {})
        project.services[name] = service | {"environment": project.resolved(stated)}
    return project


def _content(project: Project, path: str, document: Document) -> dict[str, Any]:
    if document.problems:
        raise UsageError(Problem(f"{path}:{line}", "", text) for line, text in document.problems)
    if not isinstance(document.value, dict) or not isinstance(document.value.get("services") or {}, dict):
        raise UsageError(Problem(f"{path}:1", "", "expected a Compose file, with the key 'services'"))
    project.places |= {key: f"{path}:{line}" for key, line in document.lines.items()}

    for line, error in variables.substitute(document, project.environment.get):
        if isinstance(error, variables.Unset):
            project.note("to-do", f"{path}:{line}: {error.partition('. ')[0]}, so it counts as empty")
        else:
            project.problems.append(Problem(f"{path}:{line}", "", error))
    services = document.value.get("services") or {}
    return {**document.value, "services": {name: _service(project, document, name) for name in services}}


def _service(project: Project, document: Document, name: str) -> dict[str, Any]:
    entry = document.value["services"][name]
    if not isinstance(entry, dict):
        project.refuse(name, "", "must have keys and values, such as 'image: example/wiki'")
        return {}
    service = {}
    for key, value in entry.items():
        if value is None or document.styles.get(("services", name, key)) == "blank":
            continue
        try:
            service[key] = syntax.FORMS[key](value) if key in syntax.FORMS else value
        except ValueError as error:
            project.refuse(name, key, f"{key} {error}")
    for variable in service.get("environment", ()):
        if document.styles.get(("services", name, "environment", variable)) == "blank":
            service["environment"][variable] = None
    return service


def _merged(earlier: Any, later: Any, key: str = "") -> Any:
    if isinstance(earlier, dict) and isinstance(later, dict):
        return earlier | {name: _merged(earlier.get(name), value, name) for name, value in later.items()}
    if isinstance(earlier, list) and isinstance(later, list) and key not in _REPLACED:
        return earlier + [item for item in later if item not in earlier]
    return later


def _filed_variables(project: Project, name: str, service: dict[str, Any]) -> dict[str, str | None]:
    values: dict[str, str | None] = {}
    for path, is_required in service.get("env_file", {}).items():
        if project.has_file(path):
            values |= project.read_variables(path)
        elif is_required:
            project.refuse(
                name, "env_file", f"there is no file {path}. Create it as the application's manual says"
            )
    return values

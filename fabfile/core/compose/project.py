"""A Compose project, and what the conversion finds out about it."""

import posixpath
from collections.abc import Callable, Hashable
from dataclasses import dataclass, field
from functools import wraps
from typing import Any, Literal

from ..clusterfile.surroundings import Surroundings
from ..errors import Problem, UsageError
from ..files.yaml import Path

Heading = Literal["replaced", "left out", "does not survive a machine", "to-do"]


@dataclass
class Project:
    """The merged files.  All paths in them start at the folder of the first file.

    services     the active ones.  Their keys have the forms of syntax.py, and `environment` has all variables
    places       the file and the line of each key
    substituted  the names and values of the variables that were taken from the environment or from `.env`
    readings     how often a Compose file has been read
    notes        as an ordered set
    answers      those of the functions that are `remembered`.  Whoever changes `services` clears them
    """

    surroundings: Surroundings
    environment: dict[str, str] = field(default_factory=dict, repr=False)
    top: dict[str, Any] = field(default_factory=dict, repr=False)
    services: dict[str, dict[str, Any]] = field(default_factory=dict, repr=False)
    places: dict[Path, str] = field(default_factory=dict)
    substituted: set[tuple[str, str]] = field(default_factory=set, repr=False)
    readings: int = 0
    notes: dict[tuple[Heading, str], None] = field(default_factory=dict)
    problems: list[Problem] = field(default_factory=list)
    answers: dict[Hashable, Any] = field(default_factory=dict, repr=False)

    def note(self, heading: Heading, text: str) -> None:
        self.notes[heading, text] = None

    def refuse(self, service: str, key: str, text: str) -> None:
        place = self.places.get(("services", service, key)) or self.places["services", service]
        self.problems.append(Problem(place, "", f"{service}: {text}"))

    def has_file(self, path: str) -> bool:
        absolute = self.surroundings.absolute(path)
        return self.surroundings.exists(absolute) and _files(self, absolute) is None

    def files_in(self, folder: str) -> list[str]:
        """The paths of the files below a folder, relative to it."""
        return _files(self, self.surroundings.absolute(folder)) or []

    def text(self, path: str) -> str | None:
        """The text of a file; None if it is missing, or is no text."""
        if not self.has_file(path):
            return None
        try:
            return self.surroundings.read(self.surroundings.absolute(path))
        except UsageError:
            return None

    def declaration(self, section: str, name: str) -> dict[str, Any]:
        """The options of a volume, a secret or a config at the top of the file."""
        declarations = self.top.get(section)
        declaration = declarations.get(name) if isinstance(declarations, dict) else None
        return declaration if isinstance(declaration, dict) else {}

    def grants(self, service: str) -> dict[str, dict[str, Any]]:
        """The declarations of a service's `secrets` and `configs`, by their paths in the container."""
        grants = {}
        for key, folder in (("secrets", "/run/secrets"), ("configs", "/")):
            for source, target in self.services[service].get(key, {}).items():
                declaration = self.declaration(key, source)
                if any(isinstance(declaration.get(kind), str) for kind in ("file", "environment", "content")):
                    grants[posixpath.join(folder, target)] = declaration
                else:
                    self.refuse(service, key, f"{source} needs 'file' or 'environment' in the section {key}")
        return grants

    def granted_text(self, declaration: dict[str, Any]) -> str:
        """The content of a secret or a config; empty if it cannot be read."""
        if "file" in declaration:
            return self.text(str(declaration["file"])) or ""
        if "environment" in declaration:
            return self.environment.get(str(declaration["environment"]), "")
        return str(declaration["content"])

    def resolved(self, stated: dict[str, str | None]) -> dict[str, str]:
        """A variable without a value has that of the environment, or is left out."""
        values = {}
        for name, value in stated.items():
            if value is not None:
                values[name] = value
            elif name in self.environment:
                values[name] = self.environment[name]
                self.substituted.add((name, values[name]))
        return values


def remembered[*Arguments, Answer](
    function: Callable[[Project, *Arguments], Answer],
) -> Callable[[Project, *Arguments], Answer]:
    """Call a function once for a project and its further arguments.  Nobody may change its answer.

    A look at all services, for each service, would take quadratic time.
    """

    @wraps(function)
    def answer(project: Project, *arguments: *Arguments) -> Answer:
        key = (function, *arguments)
        if key not in project.answers:
            project.answers[key] = function(project, *arguments)
        result: Answer = project.answers[key]
        return result

    return answer


@remembered
def _files(project: Project, folder: str) -> list[str] | None:
    return project.surroundings.files(folder)

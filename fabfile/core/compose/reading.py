"""Reads Compose files as Compose does: variables, merging, `include`, `extends`, `env_file` and profiles.

Compose's own library is in Go, and those for Python fail on common files.
"""

import posixpath
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any

from ..clusterfile import dotenv, variables
from ..clusterfile.surroundings import Surroundings
from ..errors import Problem, UsageError
from ..files.yaml import Document, Path, load
from . import syntax
from .project import Project, remembered

# In the order in which Compose looks for them.
NAMES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
OVERRIDES = tuple(name.replace(".y", ".override.y") for name in NAMES)
# Lists that a later file replaces.  It adds to all others.
_REPLACED = ("command", "entrypoint", "test")
_RESET = "!reset"
_OVERRIDE = "!override"
# Files that include or extend each other; more must be a circle.
_DEEPEST = 10
_MOST_SERVICES = 1000
_MOST_READINGS = 1000


@dataclass(frozen=True)
class _Origin:
    """Where a file comes from.

    folder  at which its paths start, relative to the project's; empty for the project's own
    depth   the number of files that lead to it
    """

    environment: Mapping[str, str] = field(hash=False)
    folder: str = ""
    depth: int = 0

    def path(self, stated: str) -> str:
        """A path of that file, as the project has it."""
        if not self.folder or stated.startswith(("/", "~")) or "://" in stated:
            return stated
        return f"./{posixpath.normpath(posixpath.join(self.folder, stated))}"


def read(files: Sequence[tuple[str, str]], surroundings: Surroundings) -> Project:
    """The project of those paths and texts, with its problems.  Raises UsageError for invalid YAML."""
    project = Project(surroundings, dict(surroundings.environment))
    if project.has_file(".env"):
        project.environment = read_variables(project, ".env") | project.environment
    project.top = _merged_files(project, files, _Origin(project.environment))
    if len(project.top["services"]) > _MOST_SERVICES:
        reason = f"the project exceeds the limit of {_MOST_SERVICES:,} services. Convert it in parts"
        raise UsageError(Problem(f"{files[0][0]}:1", "", reason))

    active = {name.strip() for name in project.environment.get("COMPOSE_PROFILES", "").split(",")}
    for name, service in project.top["services"].items():
        profiles = service.get("profiles", [])
        if profiles and active.isdisjoint([*profiles, "*"]):
            project.note("left out", f"{name}, unless you export COMPOSE_PROFILES={profiles[0]}")
            continue
        stated = _filed_variables(project, name, service) | service.get("environment", {})
        project.services[name] = service | {"environment": project.resolved(stated)}
    for name in project.services:
        _take_volumes(project, name)
    project.answers.clear()
    return project


def read_variables(project: Project, path: str) -> dict[str, str]:
    """The variables in a file.  Raises UsageError if it cannot be read."""
    text = project.surroundings.read(project.surroundings.absolute(path))
    parsed = dotenv.parse(path, text, project.environment, allows_unset=True)
    project.problems += parsed.problems.values()
    for place, error in parsed.unset:
        project.note("to-do", f"{place}: {error.partition('. ')[0]}, so it counts as empty")
    return parsed.values


def _merged_files(project: Project, files: Sequence[tuple[str, str]], origin: _Origin) -> dict[str, Any]:
    top: dict[str, Any] = {"services": {}}
    for path, text in files:
        document = _document(project, path, text, origin)
        project.places |= {key: f"{path}:{line}" for key, line in document.lines.items()}
        content = _content(project, document, origin)
        services = {name: _extended(project, name, content, origin) for name in content["services"]}

        for included in _includes(project, content.pop("include", None), origin):
            top = _merged(top, included)
        for place in document.tags:
            _delete(top, place)
        top = _merged(top, content | {"services": services})
        for place, tag in document.tags.items():
            if tag == _RESET:
                _delete(top, place)
    return top


def _document(project: Project, path: str, text: str, origin: _Origin) -> Document:
    """The file with the values of its variables."""
    document = load(text, tags=(_RESET, _OVERRIDE))
    if document.problems:
        raise UsageError(Problem(f"{path}:{line}", "", text) for line, text in document.problems)
    if not isinstance(document.value, dict) or not isinstance(document.value.get("services") or {}, dict):
        raise UsageError(Problem(f"{path}:1", "", "expected a Compose file, with the key 'services'"))
    if origin.depth > _DEEPEST:
        raise UsageError(Problem(f"{path}:1", "", "it includes or extends itself. Break that circle"))
    project.readings += 1
    if project.readings > _MOST_READINGS:
        reason = f"the files include or extend each other more than {_MOST_READINGS} times"
        raise UsageError(Problem(f"{path}:1", "", f"{reason}. Include each file once"))

    def lookup(name: str) -> str | None:
        if name in origin.environment:
            project.substituted.add((name, origin.environment[name]))
        return origin.environment.get(name)

    for line, error in variables.substitute(document, lookup):
        if isinstance(error, variables.Unset):
            project.note("to-do", f"{path}:{line}: {error.partition('. ')[0]}, so it counts as empty")
        else:
            project.problems.append(Problem(f"{path}:{line}", "", error))
    for key, line in document.lines.items():
        project.places.setdefault(key, f"{path}:{line}")
    return document


def _content(project: Project, document: Document, origin: _Origin) -> dict[str, Any]:
    names = document.value.get("services") or {}
    services = {name: _with_paths(_service(project, document, name), origin) for name in names}
    for section in ("secrets", "configs"):
        declarations = document.value.get(section)
        for declaration in declarations.values() if isinstance(declarations, dict) else ():
            if isinstance(declaration, dict) and isinstance(declaration.get("file"), str):
                declaration["file"] = origin.path(declaration["file"])
    return {**document.value, "services": services}


def _service(project: Project, document: Document, name: str) -> dict[str, Any]:
    entry = document.value["services"][name]
    if document.tags.get(("services", name)) == _RESET:
        return {}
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


def _with_paths(service: dict[str, Any], origin: _Origin) -> dict[str, Any]:
    if origin.folder and "build" in service:
        service["build"]["context"] = origin.path(service["build"].get("context", "."))
    if "env_file" in service:
        service["env_file"] = {origin.path(path): file for path, file in service["env_file"].items()}
    for target, mount in service.get("volumes", {}).items():
        if mount.kind == "bind":
            service["volumes"][target] = replace(mount, source=origin.path(mount.source))
    return service


def _extended(project: Project, name: str, content: dict[str, Any], origin: _Origin) -> dict[str, Any]:
    """A service of a file, merged into the one that it extends."""
    service: dict[str, Any] = dict(content["services"][name])
    base = service.pop("extends", None)
    if base is None:
        return service
    origin = replace(origin, depth=origin.depth + 1)
    if base["file"]:
        path = origin.path(base["file"])
        if project.text(path) is None:
            project.refuse(name, "extends", f"there is no file {path}")
            return service
        origin = replace(origin, folder=posixpath.dirname(path))
        content = _base_content(project, path, origin)

    if base["service"] not in content["services"] or origin.depth > _DEEPEST:
        project.refuse(name, "extends", f"{base['service']} is no service, or extends this one")
        return service
    merged: dict[str, Any] = _merged(_extended(project, base["service"], content, origin), service)
    return merged


@remembered
def _base_content(project: Project, path: str, origin: _Origin) -> dict[str, Any]:
    """Many services may extend those of one file."""
    return _content(project, _document(project, path, project.text(path) or "", origin), origin)


def _includes(project: Project, stated: Any, origin: _Origin) -> list[dict[str, Any]]:
    """The contents of the projects that a file includes."""
    contents = []
    try:
        for item in syntax.items(stated):
            options = item if isinstance(item, dict) else {"path": item}
            contents.append(_included(project, options, origin))
    except ValueError as error:
        project.problems.append(Problem(project.places["include",], "", f"include {error}"))
    return contents


def _included(project: Project, options: dict[str, Any], origin: _Origin) -> dict[str, Any]:
    """Raises ValueError."""
    paths = [origin.path(path) for path in syntax.texts(options.get("path"))]
    variable_files = [origin.path(path) for path in syntax.texts(options.get("env_file"))]
    for path in (*paths, *variable_files):
        if project.text(path) is None:
            raise ValueError(f"names {path}, which is no file")
    if not paths:
        raise ValueError("must have paths")

    folder = posixpath.dirname(paths[0])
    if "project_directory" in options:
        folder = origin.path(syntax.text(options["project_directory"]))
    environment: dict[str, str] = {}
    for path in filter(project.has_file, variable_files or [posixpath.join(folder, ".env")]):
        environment |= read_variables(project, path)
    own = _Origin({**environment, **origin.environment}, folder, origin.depth + 1)
    content = _merged_files(project, [(path, project.text(path) or "") for path in paths], own)
    content.pop("name", None)
    return content


def _merged(earlier: Any, later: Any, key: str = "") -> Any:
    if isinstance(earlier, dict) and isinstance(later, dict):
        return earlier | {name: _merged(earlier.get(name), value, name) for name, value in later.items()}
    if isinstance(earlier, list) and isinstance(later, list) and key not in _REPLACED:
        known = set(map(repr, earlier))
        return earlier + [item for item in later if repr(item) not in known]
    return later


def _delete(value: Any, path: Path) -> None:
    with suppress(LookupError, TypeError):
        for key in path[:-1]:
            value = value[key]
        del value[path[-1]]


def _filed_variables(project: Project, name: str, service: dict[str, Any]) -> dict[str, str | None]:
    values: dict[str, str | None] = {}
    for path, file in service.get("env_file", {}).items():
        if project.has_file(path):
            values |= _raw_variables(project, path) if file.is_raw else read_variables(project, path)
        elif file.is_required:
            text = f"there is no file {path}. Create it as the application's manual says"
            project.refuse(name, "env_file", text)
    return values


def _raw_variables(project: Project, path: str) -> dict[str, str | None]:
    """As `docker run --env-file` reads them: without quotes and variables."""
    lines = [line.lstrip() for line in (project.text(path) or "").split("\n")]
    return syntax.variables([line for line in lines if line and not line.startswith("#")])


def _take_volumes(project: Project, name: str) -> None:
    """Give a service the mounts of those in its `volumes_from`."""
    service = project.services[name]
    for item in service.get("volumes_from", ()):
        other, _, mode = item.partition(":")
        if other not in project.services:
            project.refuse(name, "volumes_from", f"{other} is not an active service")
            continue
        taken = {}
        for target, mount in project.services[other].get("volumes", {}).items():
            source = mount.source or syntax.anonymous_name(other, target)
            taken[target] = replace(mount, source=source, is_read_only=mount.is_read_only or mode == "ro")
        service["volumes"] = taken | service.get("volumes", {})
        project.note(
            "to-do", f"{name} shares only the mounts that {other} declares, not a VOLUME of its image"
        )

"""The variables and the configs of a container: which servers they name, and which of them are secret."""

import re
from typing import Any

from ..clusterfile import dotenv
from ..errors import UsageError
from ..files import dockerignore
from ..services.typed import TRUTH
from ..spec import placeholders
from . import names
from .draft import Draft
from .logins import Login
from .project import Project

_SECRET_NAME = re.compile(r"pass(w|phrase|$|_)|pwd|secret|token|key(s?$|_)|salt|pepper|credential|dsn", re.I)
_ABOUT_A_SECRET = re.compile(r"_(file|path|length|lifetime|timeout|ttl)$", re.IGNORECASE)
_WITH_PASSWORD = re.compile(r"://[^\s/:]*:[^\s/]+@|password=\S", re.IGNORECASE)


def is_secret(name: str, value: str) -> bool:
    is_switch = value.lower() in TRUTH
    has_secret_name = _SECRET_NAME.search(name) and not _ABOUT_A_SECRET.search(name)
    return bool(value and not is_switch and (has_secret_name or _WITH_PASSWORD.search(value)))


def convert(draft: Draft, name: str, configs: dict[str, str]) -> dict[str, Any]:
    """The keys of a service.  `configs`: the file in the project for each path in the container."""
    project = draft.project
    service = project.services[name]
    files = [*_copied_dotenv(project, name), *filter(project.has_file, service.get("env_file", ()))]
    variables: dict[str, str] = {}
    for path in _copied_dotenv(project, name):
        variables |= project.read_variables(path)
    variables |= service["environment"]
    texts = {path: _text(project, name, file) for path, file in configs.items()}

    lines = [f"{variable}={value}" for variable, value in variables.items()]
    everything = "\n".join([*lines, *texts.values(), " ".join(service.get("command", ()))])
    logins = _logins(draft, name, everything)
    references: dict[str, str] = {}
    for login in logins:
        references |= login.in_variables(variables | references)

    keys: dict[str, Any] = {"links": _links(draft, name, everything)}
    keys["configs"] = {
        path: _config(draft, name, configs[path], text, logins) for path, text in texts.items()
    }
    keys |= _server_keys(project, name, logins)
    plain = {variable: value for variable, value in variables.items() if variable not in references}
    keys |= _variable_keys(draft, name, plain, files)
    keys["env-from"] = references
    return keys


def _copied_dotenv(project: Project, name: str) -> list[str]:
    """The `.env` that `COPY . .` would put into the image.  Builds on the nodes do not get it."""
    build = project.services[name].get("build")
    if build is None:
        return []
    context = build.get("context", ".")
    recipe, ignored = (
        _text(project, name, f"{context}/{file}") if project.has_file(f"{context}/{file}") else ""
        for file in (build.get("dockerfile", "Dockerfile"), ".dockerignore")
    )
    is_copied = re.search(r"(?im)^(COPY|ADD)\s+(--\S+\s+)*\.(/|env)?\s", recipe)
    if not (is_copied and project.has_file(f"{context}/.env")):
        return []
    if dockerignore.excludes(dockerignore.parse(ignored), ".env"):
        return []
    project.note("replaced", f"{name}: the .env in its image by variables")
    return [f"{context}/.env"]


def _text(project: Project, name: str, file: str) -> str:
    try:
        return project.surroundings.read(project.surroundings.absolute(file))
    except UsageError as error:
        project.refuse(name, "volumes", f"{error}. Only text can be a config; mount a folder for other files")
        return ""


def _logins(draft: Draft, name: str, everything: str) -> list[Login]:
    """One for each server on which the service depends, or that it names as a host."""
    service = draft.project.services[name]
    needed = {*service.get("depends_on", ()), *(link.partition(":")[0] for link in service.get("links", ()))}
    return [
        Login(server)
        for other, server in draft.servers.items()
        if other in needed or any(names.mentions(everything, host) for host in server.hosts)
    ]


def _links(draft: Draft, name: str, everything: str) -> list[str]:
    """The further names of the services that it depends on, and those that it mentions."""
    service = draft.project.services[name]
    links = []
    for other, other_id in draft.ids.items():
        for host in names.host_names(draft.project, other):
            is_needed = other in service.get("depends_on", ()) or f"{other}:{host}" in service.get(
                "links", ()
            )
            if other != name and host != other_id and (is_needed or names.mentions(everything, host)):
                links.append(f"{other_id}:{host}")
    return links


def _config(draft: Draft, name: str, file: str, text: str, logins: list[Login]) -> Any:
    template = text
    for login in logins:
        template = login.in_text(template)
    if template == text:
        return draft.path(file)
    # Beside a mounted folder's files, a second conversion would take it for one of them.
    path = f"{draft.folder}/{draft.ids[name]}-{file.rpartition('/')[2]}.template"
    while draft.files.setdefault(path, template) != template:
        path += "2"
    draft.project.note("replaced", f"{name}: {file} by {draft.path(path)}, which gets the new login")
    return {"template": draft.path(path)}


def _server_keys(project: Project, name: str, logins: list[Login]) -> dict[str, Any]:
    databases = [login for login in logins if login.server.kind == "postgresql"]
    if len(databases) > 1:
        project.refuse(name, "depends_on", "a service can have only one PostgreSQL server: remove the others")
    keys: dict[str, Any] = {}
    for login in databases:
        server = login.server
        has_several = len(server.options["databases"]) > 1
        keys["database"] = f"{server.id}/{login.database or server.owner}" if has_several else server.id
        if login.missing:
            example = ", ".join(f"ITS_VARIABLE: {reference}" for reference in login.missing)
            text = f"{name} has no setting with its login to {server.id}. Unless it reads DATABASE_URL,"
            project.note("to-do", f"{text} add 'env-from: {{{example}}}'")
    # References to `redis` mean the first one.
    redis_ids = [login.server.id for login in logins if login.server.kind == "redis"]
    keys["redis"] = ",".join(sorted(redis_ids, key=lambda redis_id: redis_id != "redis"))
    return keys


def _variable_keys(draft: Draft, name: str, variables: dict[str, str], files: list[str]) -> dict[str, Any]:
    project = draft.project
    filed = _as_cluster_file_reads(project, files)
    keys: dict[str, Any] = {"env-file": list(dict.fromkeys(map(draft.path, files))) if filed else []}
    keys |= {"env": {}, "secret": []}
    for variable, value in variables.items():
        if is_secret(variable, value):
            keys["secret"].append(variable)
            if draft.secrets.setdefault(variable, value) != value:
                text = f"the secret {variable} has another value in another service. Give both the same"
                project.refuse(name, "environment", text)
            continue
        if filed.get(variable) != value:
            keys["env"][variable] = value
        if re.search("url|domain|origin|root|hosts", variable, re.IGNORECASE) and "localhost" in value:
            project.note(
                "to-do", f"{name}: {variable} names localhost. If it means the site, set your domain"
            )
        for word in placeholders.used(value):
            project.note("to-do", f"{name}: {variable} has the word {word}, which the nodes replace")
    return keys


def _as_cluster_file_reads(project: Project, files: list[str]) -> dict[str, str]:
    """The variables of those files; none if one depends on the variables of this computer."""
    values: dict[str, str] = {}
    for file in files:
        parsed = dotenv.parse(file, project.surroundings.read(project.surroundings.absolute(file)), {})
        if parsed.problems:
            return {}
        values |= parsed.values
    return values

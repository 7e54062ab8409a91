"""The variables of a container, and the files of its `secrets` and `configs`."""

import posixpath
import re
from typing import Any

from ...node.shared.contract import CONTAINERS_GATEWAY
from ..clusterfile import dotenv
from ..files import dockerignore
from . import images, secrets
from .draft import Draft
from .project import Project, remembered
from .reading import read_variables

_TRUSTED_PROXIES = re.compile("trust(ed)?_?prox|forwarded_allow_ips|real_ip_from", re.IGNORECASE)


@remembered
def variables(project: Project, name: str) -> dict[str, str]:
    """All variables of a service."""
    values: dict[str, str] = {}
    for path in _copied_dotenv(project, name):
        values |= read_variables(project, path)
    values |= project.services[name]["environment"]
    return values


def convert(draft: Draft, name: str) -> dict[str, Any]:
    """The keys of a service."""
    project = draft.project
    env_files = project.services[name].get("env_file", {})
    files = [*_copied_dotenv(project, name), *filter(project.has_file, env_files)]
    has_raw_file = any(file.is_raw for file in env_files.values())
    filed = {} if has_raw_file else _as_cluster_file_reads(project, files)
    stated = project.top["services"][name].get("environment", {})

    keys: dict[str, Any] = {"env-file": list(dict.fromkeys(map(draft.path, files))) if filed else []}
    keys |= {"env": {}, "secret": [], "env-from": {}}
    for variable, value in variables(project, name).items():
        if _TRUSTED_PROXIES.search(variable) and "." in value and CONTAINERS_GATEWAY not in value:
            project.note("to-do", f"{name}: requests come from {CONTAINERS_GATEWAY}. Add that to {variable}")

        # In an env-file, the URL of a Redis would give way to the cluster's own.
        stays_in_file = filed.get(variable) == value and not value.startswith("redis")
        is_private = secrets.is_secret(variable, value) or draft.passwords.occur_in(value)
        if not (is_private or stays_in_file):
            is_private = draft.private.occur_in(value)
            is_private |= variable not in stated and not filed and secrets.may_be_private(variable, value)
        if is_private:
            _add_secret(draft, name, keys, variable, value)
        elif not stays_in_file:
            keys["env"][variable] = value

    keys["configs"] = _granted_files(draft, name, keys)
    return keys


def _add_secret(draft: Draft, name: str, keys: dict[str, Any], variable: str, value: str) -> None:
    secret = draft.add_secret(name, variable, value)
    keys["secret"].append(secret)
    if secret != variable:
        keys["env-from"][variable] = f"secret.{secret}"


def _granted_files(draft: Draft, name: str, keys: dict[str, Any]) -> dict[str, Any]:
    """The configs for its `secrets` and `configs`.  `keys` gets the secrets that they need."""
    project = draft.project
    configs: dict[str, Any] = {}
    for path, declaration in project.grants(name).items():
        file_name = f"{draft.ids[name]}-{posixpath.basename(path)}"
        text = project.granted_text(declaration)
        if "file" in declaration:
            if project.text(declaration["file"]) is None:
                project.refuse(name, "secrets", f"{declaration['file']} is missing, or is no text")
            configs[path] = draft.path(declaration["file"])
        elif "content" in declaration:
            is_secret = draft.private.occur_in(text)
            configs[path] = draft.add_file(f"{file_name}.txt", text, is_secret=is_secret)
        elif text:
            variable = declaration["environment"]
            # The container also gets a secret as a variable, and many refuse NAME beside NAME_FILE.
            if not {variable, f"{variable}_FILE"}.isdisjoint(project.services[name]["environment"]):
                variable += "_CONTENT"
            secret = draft.add_secret(name, variable, text)
            keys["secret"] = list(dict.fromkeys([*keys["secret"], secret]))
            configs[path] = {"template": draft.add_file(f"{file_name}.template", f"{{secret.{secret}}}")}
        else:
            project.refuse(
                name, "secrets", f"the variable {declaration['environment']} is not set. Export it"
            )
    return configs


def _copied_dotenv(project: Project, name: str) -> list[str]:
    """The `.env` that `COPY . .` would put into the image.  Builds on the nodes do not get it."""
    build = images.build_of(project, name)
    if build is None or not project.has_file(f"{build['context']}/.env"):
        return []
    context = build["context"]
    recipe = project.text(f"{context}/{build['dockerfile']}") or ""
    ignored = project.text(f"{context}/.dockerignore") or ""
    is_copied = re.search(r"(?im)^(COPY|ADD)\s+(--\S+\s+)*\.(/|env)?\s", recipe)
    if not is_copied or dockerignore.excludes(dockerignore.parse(ignored), ".env"):
        return []
    project.note("replaced", f"{name}: the .env in its image by variables")
    return [f"{context}/.env"]


def _as_cluster_file_reads(project: Project, files: list[str]) -> dict[str, str]:
    """The variables of those files; none if one depends on the variables of this computer."""
    values: dict[str, str] = {}
    for file in files:
        parsed = dotenv.parse(file, project.text(file) or "", {})
        if parsed.problems:
            return {}
        values |= parsed.values
    return values

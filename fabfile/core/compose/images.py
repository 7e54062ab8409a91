"""What a project reveals about the image of a service: its program, and the files that it gets."""

import posixpath
import re
from typing import Any

from ..spec.mounts import contains
from .project import Project, remembered


def is_pulled(service: dict[str, Any]) -> bool:
    """Compose tries `image` before `build`.  A name without a namespace is only a tag for the build."""
    if "build" not in service:
        return True
    return "/" in service.get("image", "") and service.get("pull_policy") not in ("build", "never")


def build_of(project: Project, name: str) -> dict[str, Any] | None:
    """The build that makes the image of a service, which may be another service's; None if it is pulled."""
    service = project.services[name]
    builder = service if "build" in service else _builders(project).get(service.get("image"))
    if builder is None or is_pulled(builder):
        return None
    return {"context": ".", "dockerfile": "Dockerfile", **builder["build"]}


@remembered
def _builders(project: Project) -> dict[str | None, dict[str, Any]]:
    """The first service that builds each image."""
    builders = [service for service in project.services.values() if not is_pulled(service)]
    return {builder.get("image"): builder for builder in reversed(builders)}


@remembered
def stage(project: Project, name: str) -> list[tuple[str, list[str]]]:
    """The instructions of the stage that is built, and of those that it starts from, each with its words."""
    build = build_of(project, name)
    recipe = project.text(posixpath.join(build["context"], build["dockerfile"])) if build else None
    stages: dict[str, list[tuple[str, list[str]]]] = {}
    current: list[tuple[str, list[str]]] = []
    for line in (recipe or "").replace("\\\n", " ").splitlines():
        instruction, *words = re.sub(r'[\[\]",]', " ", line).split() or [""]
        if instruction.upper() == "FROM":
            base, *rest = [word for word in words if not word.startswith("--")] or [""]
            current = list(stages.get(base.lower(), [("FROM", [base])]))
            stages[rest[-1].lower() if rest else ""] = current
        else:
            current.append((instruction.upper(), words))
    return stages.get(build.get("target", "").lower(), current) if build else []


def origin(project: Project, name: str) -> str:
    """The name of the image that a service pulls, or from which it is built; empty if that is unknown."""
    if build_of(project, name) is None:
        return str(project.services[name].get("image", ""))
    return next((words[0] for instruction, words in stage(project, name) if instruction == "FROM"), "")


def program(project: Project, name: str) -> str:
    """The last part of the name of that image, without the tag."""
    return origin(project, name).partition("@")[0].rpartition("/")[2].partition(":")[0]


def command_line(project: Project, name: str) -> list[str]:
    """The words of its entrypoint and its command, as far as the project states them."""
    service = project.services[name]
    own = dict(stage(project, name))
    if "entrypoint" in service:
        return [*service["entrypoint"], *service.get("command", ())]
    return [*own.get("ENTRYPOINT", ()), *service.get("command", own.get("CMD", ()))]


def declared_volumes(project: Project, name: str) -> list[str]:
    """The paths in the VOLUME instructions of its own Dockerfile."""
    paths = [path for instruction, words in stage(project, name) if instruction == "VOLUME" for path in words]
    return [path.rstrip("/") for path in paths if path.startswith("/") and "$" not in path]


def keeps_argument(project: Project, name: str, argument: str) -> bool:
    """Whether its Dockerfile makes a variable of a build argument, which the service does not replace."""
    reference = re.compile(rf"\$\{{?{re.escape(argument)}\b")
    lines = [" ".join(words) for instruction, words in stage(project, name) if instruction == "ENV"]
    return any(map(reference.search, lines)) and argument not in project.services[name]["environment"]


def own_files(project: Project, name: str, folder: str) -> dict[str, str]:
    """The files of the project that a container has below a folder, by their paths in the container."""
    sources = [*_copies(project, name)]
    for mount in project.services[name].get("volumes", {}).values():
        if mount.kind == "bind":
            sources.append((mount.source, mount.target))

    files: dict[str, str] = {}
    for source, target in sources:
        if not contains(folder, target):
            continue
        if not project.has_file(source):
            files |= {posixpath.join(target, file): f"{source}/{file}" for file in project.files_in(source)}
        elif target.rstrip("/") == folder or target.endswith("/"):
            files[posixpath.join(target, posixpath.basename(source))] = source
        else:
            files[target] = source
    return files


def _copies(project: Project, name: str) -> list[tuple[str, str]]:
    """The source and the target of each COPY from the project."""
    build = build_of(project, name)
    copies = []
    for instruction, words in stage(project, name):
        paths = [word for word in words if not word.startswith("--")]
        is_from_stage = any(word.startswith("--from") for word in words)
        if build and instruction in ("COPY", "ADD") and not is_from_stage:
            copies += [(posixpath.join(build["context"], source), paths[-1]) for source in paths[:-1]]
    return copies

"""The names of a project: that of its cluster, its ids, and its host names."""

import posixpath
import re
from collections.abc import Collection

from .project import Project, remembered

_LONGEST = 28  # of 31 characters, which leaves room for a number


def identifier(name: str, taken: Collection[str] = ()) -> str:
    """A valid id for a service, a server or a volume."""
    stem = re.sub("[^a-z0-9_-]+", "-", name.lower()).strip("-_")
    stem = (stem if stem[:1].isalpha() else f"v{stem}")[:_LONGEST]
    candidate = stem
    number = 1
    while candidate in taken:
        number += 1
        candidate = f"{stem}{number}"
    return candidate


def ids(project: Project) -> dict[str, str]:
    """The id of each service, by its name in Compose."""
    chosen: dict[str, str] = {}
    taken: set[str] = set()
    for name in project.services:
        chosen[name] = identifier(name, taken)
        taken.add(chosen[name])
    return chosen


def host_names(project: Project, name: str) -> list[str]:
    """All names under which other containers find a service."""
    service = project.services[name]
    names = [name, service.get("container_name"), service.get("hostname")]
    for network in service.get("networks", {}).values():
        names += map(str, network.get("aliases") or ())
    names += _link_names(project).get(name, ())
    names += _names_with_network(project, name)
    return list(dict.fromkeys(filter(None, names)))


@remembered
def _link_names(project: Project) -> dict[str, list[str]]:
    aliases: dict[str, list[str]] = {}
    for service in project.services.values():
        for link in service.get("links", ()):
            target, _, alias = link.partition(":")
            aliases.setdefault(target, []).append(alias)
    return aliases


@remembered
def _words_of_variables(project: Project) -> set[str]:
    values = [value for service in project.services.values() for value in service["environment"].values()]
    return set(re.findall(r"[\w.-]+", "\n".join(values)))


def _names_with_network(project: Project, name: str) -> list[str]:
    """Docker also resolves SERVICE.NETWORK.  Only the names that a variable uses are worth a link."""
    used = []
    for key in project.services[name].get("networks") or ["default"]:
        if network := project.declaration("networks", key).get("name"):
            host = f"{name}.{network}"
            if host in _words_of_variables(project):
                used.append(host)
    return used


def owner(project: Project, host: str) -> str:
    """The first service that has that host name; empty if none has."""
    return _owners(project).get(host, "")


@remembered
def _owners(project: Project) -> dict[str, str]:
    return {host: name for name in reversed(project.services) for host in host_names(project, name)}


def mentions(text: str, host: str) -> bool:
    """Whether a text has that name where a host stands: in a URL, before a port, or after a key for hosts."""
    name = re.escape(host)
    before = r"(//|@|/dev/tcp/|(?i:host|server|addr)\w*['\"]?[ \t]*[=: ][ \t]*['\"]?)"
    return bool(re.search(rf"{before}{name}(?![\w.-])(?!:[^\s/@]*@)|(?<![\w.-]){name}:[0-9]+\b", text))


def cluster(project: Project) -> str:
    """A valid name for the cluster, from the one that Compose gives the project."""
    folder = posixpath.basename(project.surroundings.absolute("."))
    stated = project.environment.get("COMPOSE_PROJECT_NAME") or project.top.get("name") or folder
    return identifier(str(stated).replace("_", "-")).rstrip("-")

"""How a container depends on the other services, and by which names it finds them."""

import json
from typing import Any

from . import images, names, roles, settings, syntax
from .draft import Draft
from .project import Project, remembered


def convert(draft: Draft, name: str) -> dict[str, Any]:
    """The keys of a service."""
    used = [server for other, server in draft.servers.items() if name in draft.clients[other]]
    databases = [server.id for server in used if server.kind == "postgresql"]
    # REDIS_URL leads to the first one.
    redis_ids = sorted((server.id for server in used if server.kind == "redis"), key=lambda id: id != "redis")

    links = [link for server in used for link in _links(draft, server.id, server.hosts)]
    if not runs_once(draft, name):
        links += _links(draft, draft.ids[name], names.host_names(draft.project, name))
    return {
        "depends-on": [*databases, *_earlier_services(draft, name)],
        "redis": ",".join(redis_ids),
        "links": links,
    }


def runs_once(draft: Draft, name: str) -> bool:
    return roles.is_awaited_to_complete(draft.project, name) or roles.seems_to_run_once(draft.project, name)


def _links(draft: Draft, target: str, hosts: list[str]) -> list[str]:
    """A name that several services have leads to the first of them."""
    links = []
    for host in hosts:
        if draft.ids[names.owner(draft.project, host)] == target and host not in draft.taken_ids:
            links.append(f"{target}:{host}")
    return links


def clients(draft: Draft, server: str) -> set[str]:
    """The containers that may use a server.  If none names it, its name is a default in their images."""
    project = draft.project
    neighbours = [name for name in draft.containers if share_a_network(project, name, server)]
    naming = {name for name in neighbours if _names(draft, name, server)}
    if not naming:
        return {name for name in neighbours if roles.is_application(project, name)}

    def image(name: str) -> str:
        return json.dumps(
            images.build_of(project, name) or project.services[name].get("image"), sort_keys=True
        )

    naming_images = set(map(image, naming))
    return {name for name in neighbours if image(name) in naming_images}


def share_a_network(project: Project, name: str, server: str) -> bool:
    """With `network_mode`, a container has the networks of its host or of another one, so it may."""
    return _overlap(networks_of(project, name), networks_of(project, server))


def networks_of(project: Project, name: str) -> frozenset[str]:
    """Empty with a `network_mode`."""
    service = project.services[name]
    return frozenset(() if service.get("network_mode") else service.get("networks") or ["default"])


def _overlap(networks: frozenset[str], others: frozenset[str]) -> bool:
    return not (networks and others and networks.isdisjoint(others))


@remembered
def members(project: Project, networks: frozenset[str]) -> list[str]:
    """The services in any of those networks."""
    return [name for name in project.services if _overlap(networks, networks_of(project, name))]


def _names(draft: Draft, name: str, server: str) -> bool:
    project = draft.project
    service = project.services[name]
    linked = [link.partition(":")[0] for link in service.get("links", ())]
    if server in (*service.get("depends_on", ()), *linked):
        return True

    text = _all_settings(project, name)
    return any(host in text and names.mentions(text, host) for host in draft.servers[server].hosts)


@remembered
def _all_settings(project: Project, name: str) -> str:
    service = project.services[name]
    values = settings.variables(project, name)
    texts = [f"{variable}={value}" for variable, value in values.items()]
    texts += [" ".join(service.get(key, ())) for key in ("entrypoint", "command")]
    texts += [project.text(mount.source) or "" for mount in service.get("volumes", {}).values()]
    texts += map(project.granted_text, project.grants(name).values())
    return "\n".join(texts)


def _earlier_services(draft: Draft, name: str) -> list[str]:
    project = draft.project
    ids = []
    for other, options in project.services[name].get("depends_on", {}).items():
        if other in draft.containers:
            ids.append(draft.ids[other])
        elif other not in project.services and syntax.is_true(options.get("required", "true")):
            project.refuse(
                name, "depends_on", f"{other} is not an active service: check its name and profile"
            )
    return ids

"""The routes of Traefik, from labels and from files.  "Routing & Load Balancing" in its manual."""

import re
from typing import Any

from ..files.yaml import load
from . import images, names
from .project import Project
from .routes import Route, Routing

# Middlewares that neither restrict a request nor change its path.
_HARMLESS = {"redirectscheme", "compress", "headers", "retry"}
_MATCHER = re.compile(r"(\w+)\(([^)]*)\)")
_WEB_PORTS = ("80", "443", "8000", "8443")


def routing(project: Project, proxy: str) -> Routing:
    """`proxy` is the name of Traefik's service; empty if it runs outside the project."""
    settings: dict[str, str] = {}
    for path in images.own_files(project, proxy, "/").values() if proxy else ():
        if path.endswith((".yml", ".yaml")):
            settings |= _flattened(load(project.text(path) or "").value)
    for word in project.services[proxy].get("command", ()) if proxy else ():
        key, _, value = word.lstrip("-").partition("=")
        settings[key.lower()] = value

    routers = dict.fromkeys(_children(settings, "http.routers"), "")
    for name, service in project.services.items():
        labels = {key.lower(): value or "" for key, value in service.get("labels", {}).items()}
        if labels.get("traefik.enable") != "false":
            own = {key.removeprefix("traefik."): value for key, value in labels.items()}
            routers |= dict.fromkeys(_children(own, "http.routers"), name)
            settings |= own

    result = Routing()
    result.obstacles += [f"the TCP router {router}" for router in _children(settings, "tcp.routers")]
    for router, owner in routers.items():
        if owner != proxy or not owner:
            _add(result, project, settings, router, owner)
    return result


def _flattened(value: Any, prefix: str = "") -> dict[str, str]:
    """A file as labels have it: keys in lower case with dots, and lists of texts with commas."""
    if isinstance(value, list) and all(isinstance(item, str) for item in value):
        value = ",".join(value)
    if not isinstance(value, dict | list) or not value:
        return {prefix.rstrip("."): value or ""}
    flat: dict[str, str] = {}
    for key, item in value.items() if isinstance(value, dict) else enumerate(value):
        flat |= _flattened(item, f"{prefix}{str(key).lower()}.")
    return flat


def _children(settings: dict[str, str], parent: str) -> list[str]:
    keys = [key.removeprefix(f"{parent}.") for key in settings if key.startswith(f"{parent}.")]
    return list(dict.fromkeys(key.partition(".")[0] for key in keys))


def _listed(settings: dict[str, str], key: str) -> list[str]:
    """The names in a value, without their providers."""
    return [
        item.strip().partition("@")[0].lower() for item in settings.get(key, "").split(",") if item.strip()
    ]


def _add(result: Routing, project: Project, settings: dict[str, str], router: str, owner: str) -> None:
    """`owner`: the service that has the router in its labels; empty for one of a file."""
    prefix = f"http.routers.{router}"
    entrances = _listed(settings, f"{prefix}.entrypoints")
    ports = [settings.get(f"entrypoints.{name}.address", ":80").rpartition(":")[2] for name in entrances]
    if ports and set(ports).isdisjoint(_WEB_PORTS):
        result.omissions.append(f"the router {router} on port {ports[0]}")
        return

    domains = _domains(settings.get(f"{prefix}.rule", ""))
    result.hosts += [domain.partition("/")[0] for domain in domains]
    middlewares = _listed(settings, f"{prefix}.middlewares")
    for entrance in entrances:
        middlewares += _listed(settings, f"entrypoints.{entrance}.http.middlewares")
    kinds = {name: set(_children(settings, f"http.middlewares.{name}")) for name in middlewares}
    # Such a router only leads to the one with TLS, often by a middleware that is defined elsewhere.
    if any(kind == {"redirectscheme"} or (not kind and "redirect" in name) for name, kind in kinds.items()):
        return
    if others := [name for name, kind in kinds.items() if not (kind and kind <= _HARMLESS)]:
        result.obstacles.append(f"the router {router}, with its middleware {others[0]}")
        return
    result.omissions += [f"the middleware {name}" for name in kinds]

    service, port = _target(project, settings, prefix, owner)
    if domains and service:
        result.routes += [Route(domain, service, port) for domain in domains]
    else:
        result.obstacles.append(f"the router {router}, with its rule")


def _domains(rule: str) -> list[str]:
    """Empty unless the rule is some hosts, each with each of some prefixes."""
    values: dict[str, list[str]] = {"Host": [], "PathPrefix": []}
    for matcher, arguments in _MATCHER.findall(rule):
        if matcher not in values:
            return []
        values[matcher] += re.findall(r"[`\"]([^`\"]+)", arguments)
    shape = re.sub(r"\s", "", _MATCHER.sub(lambda match: match[1][0], rule))
    if not re.fullmatch(r"\(?H(\|\|H)*\)?|(H|\(H(\|\|H)*\))&&(P|\(P(\|\|P)*\))|P(\|\|P)*", shape):
        return []
    prefixes = [prefix.rstrip("/") for prefix in values["PathPrefix"]] or [""]
    return [host + prefix for host in values["Host"] or ["localhost"] for prefix in prefixes]


def _target(project: Project, settings: dict[str, str], router: str, owner: str) -> tuple[str, int]:
    """The service of Compose and the port that get the requests of a router."""
    stated = _listed(settings, f"{router}.service")
    if owner:
        labels = {key.lower(): value or "" for key, value in project.services[owner]["labels"].items()}
        balancers = stated or _children(labels, "traefik.http.services") or [""]
        port = settings.get(f"http.services.{balancers[0]}.loadbalancer.server.port", "")
        return owner, int(port) if port.isdecimal() else 0

    url = settings.get(f"http.services.{''.join(stated)}.loadbalancer.servers.0.url", "")
    match = re.fullmatch(r"http://([\w.-]+)(?::([0-9]{1,5}))?/?", url)
    return (names.owner(project, match[1]), int(match[2] or 80)) if match else ("", 0)

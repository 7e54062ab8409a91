"""A project's own front proxy: the cluster's proxy replaces it, or stands before it."""

import re
from dataclasses import replace

from . import caddy, images, roles, traefik
from .project import Project
from .routes import Route, Routing

_OTHERS = ("nginx", "nginx-proxy", "nginx-unprivileged", "openresty", "httpd", "haproxy")
_WITH_TLS = re.compile(r"(?mi)^\s*(listen\s[^;#]*\b(ssl|443)\b|SSLEngine\s+on|bind\s.*\sssl\b)")
# The address of a site for which Caddy orders a certificate.
_CADDY_SITE = re.compile(r"(?m)^(https://)?[\w*-]+(\.[\w-]+)*(:443)?\s*([,{]|$)")


def take_routes(project: Project) -> list[Route]:
    """Remove the proxies that only end TLS and route.  Returns the routes that the cluster gets."""
    programs = {name: images.program(project, name) for name in project.services}
    routes = []
    if "traefik" not in programs.values():
        routes += _replace(project, "", traefik.routing(project, ""))
    for name, program in programs.items():
        if program not in ("traefik", "caddy"):
            continue
        routing = traefik.routing(project, name) if program == "traefik" else caddy.routing(project, name)
        is_simple = routing.routes and not routing.obstacles
        if is_simple or _needs_its_host(project, name):
            routes += _replace(project, name, routing)
        else:
            routes += [Route(host, name, 0) for host in dict.fromkeys(routing.hosts)]
    return routes


def _needs_its_host(project: Project, name: str) -> bool:
    service = project.services[name]
    has_socket = any("docker.sock" in mount.source for mount in service.get("volumes", {}).values())
    asks_docker = any("providers.docker" in word for word in service.get("command", ()))
    return has_socket or asks_docker or service.get("network_mode") == "host"


def _replace(project: Project, name: str, routing: Routing) -> list[Route]:
    """`name` is empty for a proxy outside the project."""
    ports = project.services[name].get("ports", ()) if name else ()
    is_private = bool(ports) and all(port.ip for port in ports)
    if name:
        project.note("replaced", f"{name} by the cluster's proxy")
        remove(project, name)
    if routing.obstacles:
        _close_loopback_ports(project)
    subject = name or "Traefik"
    for omission in routing.omissions:
        project.note("left out", f"{subject}: {omission}")
    for obstacle in routing.obstacles:
        project.note(
            "to-do", f"{subject}: the cluster's proxy has nothing like {obstacle}, which is left out"
        )

    public = []
    for route in routing.routes:
        if route.service not in project.services:
            continue
        if is_private or _is_local_tool(project, route):
            text = f"{route.service} stays private, as it was at {route.domain}"
            project.note("to-do", f"{text}. If it is for everybody, give it 'domain' and 'port'")
        else:
            public.append(_with_port(project, route))
    return public


def _is_local_tool(project: Project, route: Route) -> bool:
    """Whether a route leads to a tool or a store, by a name that works only on the developer's computer."""
    host = route.domain.partition("/")[0].lower()
    return host.rpartition(".")[2] == "localhost" and not roles.is_application(project, route.service)


def _close_loopback_ports(project: Project) -> None:
    """They were for the proxy, which may have asked for a login."""
    for name, service in project.services.items():
        ports = service.get("ports", ())
        for port in ports:
            if port.ip:
                project.note(
                    "left out", f"{name}: port {port.public or port.target}, which was behind a proxy"
                )
        service["ports"] = [port for port in ports if not port.ip]
    project.answers.clear()


def _with_port(project: Project, route: Route) -> Route:
    """Traefik takes the lowest port that a container exposes."""
    if route.port:
        return route
    service = project.services[route.service]
    ports = [port.target for port in service.get("ports", ())]
    ports += [int(port) for port in service.get("expose", ()) if port.isdecimal()]
    if not ports:
        project.note("to-do", f"{route.service}: its port is not stated. Correct 'port' unless it is 80")
    return replace(route, port=min(ports, default=80))


def remove(project: Project, name: str) -> None:
    """Take a service out of the project, with the dependencies on it."""
    del project.services[name]
    project.answers.clear()
    for service in project.services.values():
        service["depends_on"] = {
            key: value for key, value in service.get("depends_on", {}).items() if key != name
        }


def is_proxy(project: Project, name: str) -> bool:
    return images.program(project, name) in ("traefik", "caddy", *_OTHERS)


def ends_tls(project: Project, name: str) -> bool:
    """Whether the settings of a proxy show that it serves HTTPS, and so probably redirects plain HTTP."""
    program = images.program(project, name)
    if program == "caddy":
        return bool(_CADDY_SITE.search(caddy.caddyfile(project, name)))
    if program == "traefik":
        return True
    texts = [project.text(path) or "" for path in images.own_files(project, name, "/etc").values()]
    return any(map(_WITH_TLS.search, texts))

"""Only the main application and the routes of a front proxy become public."""

import re
from collections.abc import Sequence
from typing import Any

from . import browsers, confinement, images, proxies, roles
from .draft import Draft
from .routes import Route
from .syntax import Port

_HTTPS = (443, 8443, 9443)
# SSH and mail.
_FOR_CLIENTS = {22, 2222, 25, 465, 587, 110, 995, 143, 993}
# Also mail catchers, DNS, LDAP, brokers and databases.
_NOT_HTTP = _FOR_CLIENTS | {1025, 2525, 53, 389, 636, 1883, 5672, 3306, 5432, 6379, 11211, 27017}
# Delve, JDWP, debugpy, and the inspectors of Node.js and Chromium.  Whoever connects can run any code.
_DEBUGGERS = {2345, 40000, 5005, 5678, 5858, 9229, 9222}
_DEBUGGING = re.compile(r"debugpy|ptvsd|--inspect|jdwp|\bdlv\b|remote-debugging")
_SSH = 22
_OTHER_SSH = 2222


def main_service(draft: Draft, routes: Sequence[Route]) -> str:
    """The name of the application that visitors see; empty if that is unclear."""
    project = draft.project
    applications = [name for name in draft.containers if roles.is_application(project, name)]
    if routes:
        routed = [route.service for route in sorted(routes, key=lambda route: len(route.domain))]
        return next((name for name in routed if name in applications), "")

    applications = [name for name in applications if not confinement.is_internal(project, name)]
    sites = {name: ports for name in applications if (ports := _web_ports(draft, name))}

    awaited = {other for name in sites for other in project.services[name].get("depends_on", ())}

    def precedence(name: str) -> tuple[bool, bool, bool, bool, bool]:
        has_usual_port = any(port.public in (80, 443) for port in sites[name])
        is_api = any(reference.is_called_by_pages for reference in browsers.references_to(project, name))
        may_be_debugger = sites[name][0].target in _DEBUGGERS
        return (
            not has_usual_port,
            may_be_debugger,
            not proxies.is_proxy(project, name),
            name in awaited,
            is_api,
        )

    with_ports = [name for name in applications if project.services[name].get("ports")]
    return min(sites, key=precedence) if sites else next(iter(with_ports), "")


def _web_ports(draft: Draft, name: str) -> list[Port]:
    """Those that Compose offers on all addresses, and that may serve HTTP; those for visitors first."""
    service = draft.project.services[name]
    words = [*service.get("entrypoint", ()), *service.get("command", ()), *service["environment"].values()]
    # Some applications, such as n8n, serve their site on the usual port of a debugger.
    excluded = _NOT_HTTP | _DEBUGGERS if _DEBUGGING.search(" ".join(words)) else _NOT_HTTP

    ports = [port for port in service.get("ports", ()) if port.protocol == "tcp" and not port.ip]
    ports = [port for port in ports if port.target not in excluded]
    return sorted(ports, key=lambda port: (port.public not in (80, 443), port.target in _DEBUGGERS))


def _is_https(port: Port) -> bool:
    return port.target in _HTTPS or port.public == 443


def convert(draft: Draft, name: str, routes: Sequence[Route], main: str) -> dict[str, Any]:
    """The keys of a service."""
    project = draft.project
    own_routes = [route for route in routes if route.service == name]
    keys: dict[str, Any] = {}
    if own_routes and own_routes[0].port:
        keys = _routed(draft, name, own_routes)
    elif (own_routes or name == main) and _web_ports(draft, name):
        domains = [_domain(draft, route.domain) for route in own_routes] or [f"{draft.name}.example.org"]
        keys = {"domain": domains, **_site_port(draft, name)}
    elif needed := _port_for_browsers(draft, name):
        keys = {"domain": [_own_domain(draft, name)], "port": needed.target}
    if keys:
        urls = ", ".join(f"https://{domain}" for domain in keys["domain"])
        project.note("replaced", f"{name}: port {keys['port']} by {urls}, for everybody")
        keys["domain"] = keys["domain"][0] if len(keys["domain"]) == 1 else keys["domain"]

    for port in project.services[name].get("ports", ()):
        subject = f"{name}: port {port.public or port.target}"
        tunnel = f"fab service.open {draft.cluster} {draft.prefix}{draft.ids[name]} --port={port.target}"
        if port.protocol != "tcp":
            project.note("left out", f"{subject}/{port.protocol}. The proxy carries only TCP")
        elif port.target == keys.get("port") or ("port" in keys and port.public in (80, 443)):
            continue
        elif name != main and (reason := _reason_to_open(draft, name, port)):
            lines = f"'domain: {_own_domain(draft, name)}' and 'port: {port.target}'"
            if "port" in keys:
                lines = f"'publish: {port.public}:{port.target}'"
            project.note("to-do", f"{subject} stays closed{reason}, add {lines}; or reach it by: {tunnel}")
        elif name != main or port.ip or port.public in (0, 80, 443) or confinement.is_internal(project, name):
            project.note("left out", f"{subject}. Open it by 'domain' or 'publish', or reach it by: {tunnel}")
        elif port.target not in _FOR_CLIENTS:
            remedy = f"If it is for everybody, add 'publish: {port.public}:{port.target}'"
            project.note("to-do", f"{subject} stays closed. {remedy}; or reach it by: {tunnel}")
        else:
            public = _OTHER_SSH if port.public == _SSH else port.public
            keys.setdefault("publish", []).append(f"{public}:{port.target}")
            project.note("replaced", f"{subject} by port {public} of every node, for everybody")
    return keys


def _may_be_site(draft: Draft, name: str, port: Port) -> bool:
    """Whether Compose has offered a port of an application to everybody, and it may serve plain HTTP."""
    project = draft.project
    is_offered = (
        port.public and port in _web_ports(draft, name) and not confinement.is_internal(project, name)
    )
    return bool(is_offered) and roles.is_application(project, name)


def _port_for_browsers(draft: Draft, name: str) -> Port | None:
    """The port of a second site or an API, if a setting shows that browsers use it."""
    for reference in browsers.references_to(draft.project, name):
        port = reference.port
        if reference.is_for_browsers and _may_be_site(draft, name, port) and not _is_https(port):
            return port
    return None


def _reason_to_open(draft: Draft, name: str, port: Port) -> str:
    """Why browsers may need a port that stays closed, as the middle of a to-do; empty if nothing says so."""
    references = [each for each in browsers.references_to(draft.project, name) if each.port == port]
    for reference in sorted(references, key=lambda reference: not reference.is_for_browsers):
        if reference.is_for_browsers or reference.user != name:
            return f", although {reference.variable} of {reference.user} names it. If browsers need it"
    return ". If browsers need it" if _may_be_site(draft, name, port) else ""


def _own_domain(draft: Draft, name: str) -> str:
    return f"{draft.ids[name].replace('_', '-').rstrip('-')}.{draft.name}.example.org"


def _routed(draft: Draft, name: str, routes: Sequence[Route]) -> dict[str, Any]:
    port = routes[0].port
    for route in routes:
        if route.port != port:
            text = f"{name}: {route.domain} to port {route.port}. The domains of a service have one port"
            draft.project.note("left out", text)
    domains = [_domain(draft, route.domain) for route in routes if route.port == port]
    return {"domain": list(dict.fromkeys(domains)), "port": port}


def _domain(draft: Draft, stated: str) -> str:
    """An example in the place of a name that works only on the developer's computer."""
    host, slash, path = stated.partition("/")
    labels = [label for label in host.lower().split(".") if label]
    if len(labels) < 2 or labels[-1] == "localhost":
        labels = [label for label in labels if label != "localhost"] + [draft.name, "example", "org"]
    return ".".join(labels) + slash + path


def _site_port(draft: Draft, name: str) -> dict[str, Any]:
    """A proxy with HTTPS gets HTTPS, since it would redirect plain requests for ever."""
    project = draft.project
    plain = [port for port in _web_ports(draft, name) if not _is_https(port)]
    secure = [port for port in _web_ports(draft, name) if _is_https(port)]
    if secure and (not plain or proxies.ends_tls(project, name)):
        if images.program(project, name) == "caddy":
            text = f"{name} cannot order certificates. Add the global option local_certs to its Caddyfile"
            project.note("to-do", text)
        return {"port": secure[0].target, "tls": True}
    if secure:
        remedy = f"set 'port: {secure[0].target}' and 'tls: true'"
        project.note("to-do", f"{name} gets plain HTTP. If it answers with a redirection to HTTPS, {remedy}")
    return {"port": plain[0].target}

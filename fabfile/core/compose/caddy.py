"""The routes of Caddy, from a Caddyfile whose sites only forward requests.  "Caddyfile" in its manual."""

import re
from dataclasses import replace

from . import images, names
from .project import Project
from .routes import Route, Routing

_HARMLESS = ("encode", "log", "tls", "header", "header_up", "flush_interval")
# The lines of these blocks, and the global options.
_IGNORED = re.compile(r"(?m)^\s*(log|tls|header|encode)\b[^{\n]*\{\s*$[^}]*\}|\A\s*\{\s*$[\s\S]*?^\}")


def caddyfile(project: Project, proxy: str) -> str:
    """Its text without comments, and with the values of its variables; empty if it is unknown."""
    service = project.services[proxy]
    options = dict(re.findall(r"--(from|to)[= ](\S+)", " ".join(service.get("command", ()))))
    if "to" in options:
        return f"{options.get('from', 'localhost')} {{\nreverse_proxy {options['to']}\n}}"

    files = images.own_files(project, proxy, "/etc/caddy")
    text = re.sub(r"(?m)(^|\s)#.*", "", project.text(files.get("/etc/caddy/Caddyfile", "")) or "")
    variables = service["environment"]
    return re.sub(r"\{\$(\w+)(?::([^}]*))?\}", lambda match: variables.get(match[1], match[2] or ""), text)


def routing(project: Project, proxy: str) -> Routing:
    result = Routing()
    sites: list[str] = []
    depth = 0
    for line in _IGNORED.sub("", caddyfile(project, proxy)).splitlines():
        words = line.replace(",", " ").split()
        if not words:
            continue
        if words == ["}"]:
            depth -= 1
        elif depth == 0:
            # A file with a single site needs no braces.
            depth = 0 if words[-1] == "{" else 1
            sites = [_host(word) for word in words if word != "{"]
            result.hosts += [site for site in sites if not site.startswith("(")]
        elif words[0] == "reverse_proxy" and depth <= 1:
            _add(result, project, sites, [word for word in words[1:] if word != "{"])
        elif words[0] in _HARMLESS:
            result.omissions.append(f"the directive {words[0]}")
        else:
            result.obstacles.append(f"the directive {words[0]}")
        if words[-1] == "{":
            depth += 1
    # Any other directive may guard any route.
    return replace(result, routes=[]) if result.obstacles else result


def _host(address: str) -> str:
    return address.rpartition("://")[2].partition(":")[0] or "localhost"


def _add(result: Routing, project: Project, sites: list[str], arguments: list[str]) -> None:
    match = re.fullmatch(r"(?:(/[\w/-]*?)/?\* )?(?:http://)?([\w.-]*):([0-9]{1,5})", " ".join(arguments))
    service, port = _target(project, match[2], int(match[3])) if match else ("", 0)
    if match and service:
        result.routes += [Route(site + (match[1] or "").rstrip("/"), service, port) for site in sites]
    else:
        result.obstacles.append("a directive reverse_proxy")


def _target(project: Project, host: str, port: int) -> tuple[str, int]:
    """A Caddy in the network of its host reaches the ports that the services publish."""
    if host not in ("", "localhost", "127.0.0.1"):
        return names.owner(project, host), port
    for name, service in project.services.items():
        for published in service.get("ports", ()):
            if published.public == port:
                return name, published.target
    return "", 0

"""The first HTTP port of a container gets a domain, and its other ports are published."""

from typing import Any

from . import mounts, names
from .draft import Draft
from .syntax import Port

# SSH, mail, DNS, LDAP, TLS, brokers and databases.
_NOT_HTTP = {22, 2222, 25, 465, 587, 1025, 2525, 110, 995, 143, 993, 53, 389, 636, 443, 8443, 9443}
_NOT_HTTP |= {1883, 5672, 3306, 5432, 6379, 11211, 27017}
_SSH = 22
_OTHER_SSH = 2222
_PROXIES = ("caddy", "traefik", "nginx", "nginx-proxy")


def convert(draft: Draft, name: str) -> dict[str, Any]:
    project = draft.project
    service = project.services[name]
    keys: dict[str, Any] = {}
    for port in service.get("ports", ()):
        subject = f"{name}: port {port.public or port.target}"
        if port.protocol != "tcp":
            project.note("left out", f"{subject}/{port.protocol}. The proxy carries only TCP")
        elif "port" not in keys and _is_site(draft, service, port):
            label = f"{draft.ids[name].replace('_', '-')}." if _has_site(draft) else ""
            keys |= {"domain": f"{label}{draft.name}.example.org", "port": port.target}
            project.note("replaced", f"{subject} by https://{keys['domain']}, for everybody")
        elif port.public in (80, 443):
            project.note("left out", f"{subject}. The cluster's proxy has it")
        elif port.ip or not port.public:
            project.note(
                "left out", f"{subject}, which had no fixed public address. To open it, use 'publish'"
            )
        else:
            public = _OTHER_SSH if port.public == _SSH else port.public
            keys.setdefault("publish", []).append(f"{public}:{port.target}")
            project.note("replaced", f"{subject} by port {public} of every node, for everybody")

    if "port" in keys and names.program(service) in _PROXIES:
        text = "must serve plain HTTP without a redirection, since the cluster ends TLS"
        project.note("to-do", f"{name} {text}. Or remove it, and move 'domain' and 'port' to the application")
    return keys


def _has_site(draft: Draft) -> bool:
    return any("domain" in entry for entry in draft.entries.values())


def _is_site(draft: Draft, service: dict[str, Any], port: Port) -> bool:
    """A port on the loopback is the application's, for a proxy on its host, only if no other can be that."""
    if not _is_http(service, port):
        return False
    if not port.ip:
        return True
    services = draft.project.services.values()
    has_public = any(
        _is_http(other, one) and not one.ip for other in services for one in other.get("ports", ())
    )
    return not (has_public or _has_site(draft))


def _is_http(service: dict[str, Any], port: Port) -> bool:
    is_plain = port.protocol == "tcp" and port.target not in _NOT_HTTP and port.public != 443
    return is_plain and not mounts.is_other_database(service)

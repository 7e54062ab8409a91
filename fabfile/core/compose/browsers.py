"""The addresses in a project that work only on the developer's computer, and those that browsers need.

In a container, `localhost` is that container.  So a URL with the published port of another one is for a
browser, or is left from running the program without Docker.  Only the name of its variable can tell.
"""

import re
from dataclasses import dataclass

from . import images, settings
from .draft import Draft
from .project import Project, remembered
from .syntax import Port

_LOCAL_HOST = r"(?<![\w.-])(?:(?:[\w-]+\.)*localhost|(?:[\w-]+\.)+(?:local|test)|127\.0\.0\.1)(?![\w.-])"
_LOCAL_URL = re.compile(rf"\b(?P<scheme>http|ws)s?://{_LOCAL_HOST}(?::(?P<port>[0-9]{{1,5}}))?")
_ABOUT_THE_SITE = re.compile("url|uri|endpoint|domain|origin|root|host|frontend|server_?name|issuer", re.I)
# Frameworks put these into the scripts of a page.
_FOR_BROWSERS = re.compile(
    r"^(vite|react_app|vue_app|ng_app|gatsby)_|(^|_)(public|external|browser)(_|$)", re.I
)
# These name a page that browsers come from or return to.
_OF_PAGES = re.compile("cors|origin|front_?end|redirect|callback|client_?ur[li]", re.I)


@dataclass(frozen=True)
class Reference:
    """A URL in a variable or a build argument of `user`, which leads to a published port of `owner`."""

    user: str
    variable: str
    scheme: str
    owner: str
    port: Port

    @property
    def is_called_by_pages(self) -> bool:
        return bool(_FOR_BROWSERS.search(self.variable)) and self.user != self.owner

    @property
    def is_for_browsers(self) -> bool:
        return bool(_FOR_BROWSERS.search(self.variable) or _OF_PAGES.search(self.variable))


def references_to(project: Project, name: str) -> list[Reference]:
    return _references(project)[0].get(name, [])


@remembered
def _references(project: Project) -> tuple[dict[str, list[Reference]], dict[str, list[Reference]]]:
    """All references by their owners, and by their users."""
    published: dict[int, tuple[str, Port]] = {}
    for name, service in project.services.items():
        published |= {
            port.public: (name, port) for port in service.get("ports", ()) if port.protocol == "tcp"
        }

    by_owner: dict[str, list[Reference]] = {}
    by_user: dict[str, list[Reference]] = {}
    for name in project.services:
        for variable, value in _settings(project, name).items():
            for url in _LOCAL_URL.finditer(value):
                if target := published.get(int(url["port"] or 80)):
                    reference = Reference(name, variable, url["scheme"], *target)
                    by_owner.setdefault(reference.owner, []).append(reference)
                    by_user.setdefault(name, []).append(reference)
    return by_owner, by_user


def _settings(project: Project, name: str) -> dict[str, str]:
    arguments = (images.build_of(project, name) or {}).get("args", {})
    return project.resolved(arguments) | settings.variables(project, name)


def advise(draft: Draft, name: str) -> None:
    """Note each local address of a service, with its successor if that is known.  No value is shown."""
    project = draft.project
    corrected = set()
    for reference in _references(project)[1].get(name, ()):
        entry = draft.entries[reference.owner]
        if entry.get("port") == reference.port.target and isinstance(entry.get("domain"), str):
            corrected.add(reference.variable)
            url = f"{reference.scheme}s://{entry['domain']}"
            text = f"{name}: {reference.variable} names port {reference.port.public} of your computer"
            project.note("to-do", f"{text}. For browsers, that is {url} now")

    local = [
        variable
        for variable, value in _settings(project, name).items()
        if variable not in corrected and _ABOUT_THE_SITE.search(variable) and _is_local(value)
    ]
    for variable in local:
        project.note(
            "to-do",
            f"{name}: {variable} names localhost. Write your domain for the site, or the id of a service",
        )


def _is_local(value: str) -> bool:
    """A bare 127.0.0.1 is where a program listens."""
    return bool(re.search(_LOCAL_HOST, value)) and value != "127.0.0.1"

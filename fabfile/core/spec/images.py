"""The value of `image`: a name in a registry, the path of an archive, or the path of a folder to build.

The checks return problems as predicates of their option, like those in service_checks.py.
"""

import re
from typing import Final, NamedTuple

from .. import limits
from ..errors import shown
from . import service_checks as checks

_DOCKER_HUB: Final = "docker.io"
_HOST = r"[A-Za-z0-9][A-Za-z0-9.-]*(:[0-9]{1,5})?"
# OCI Distribution Specification, "Pulling manifests".
_PART = r"[a-z0-9]+((\.|__?|-+)[a-z0-9]+)*"
_REST = re.compile(
    rf"(?P<path>{_PART}(/{_PART})*)(:(?P<tag>\w[\w.-]{{0,127}}))?(@(?P<digest>sha256:[0-9a-f]{{64}}))?",
    re.ASCII,
)


class Name(NamedTuple):
    """An image in a registry.  `repository` starts with the host; `digest` is empty unless it is stated."""

    repository: str
    tag: str
    digest: str

    def __str__(self) -> str:
        return f"{self.repository}@{self.digest}" if self.digest else f"{self.repository}:{self.tag}"


def is_path(image: str) -> bool:
    return image.startswith((".", "/", "~")) or image.endswith((".tar", ".tar.gz", ".tgz"))


def parse(image: str) -> Name:
    """A name with Docker's defaults: `redis` is docker.io/library/redis:latest.  Raises ValueError."""
    host, slash, rest = image.partition("/")
    if not slash or not ("." in host or ":" in host or host == "localhost"):
        host = _DOCKER_HUB
        rest = image
    match = _REST.fullmatch(rest)
    if not match or not re.fullmatch(_HOST, host):
        raise ValueError(image)
    prefix = "library/" if host == _DOCKER_HUB and "/" not in match["path"] else ""
    return Name(f"{host}/{prefix}{match['path']}", match["tag"] or "latest", match["digest"] or "")


def problems(image: str) -> list[str]:
    if is_path(image) and limits.is_line(image) and not checks.is_url(image):
        return []
    try:
        parse(image)
    except ValueError:
        forms = "a name in lower case such as example/wiki:2, or a path such as ./wiki.tar or ./wiki"
        may_have_password = re.search(r"@(?!sha256:)", image)
        return [f"must be {forms}" if may_have_password else f"must be {forms}, got {shown(image)}"]
    return []


def login_problems(logins: tuple[tuple[str, str], ...]) -> list[str]:
    """The values are not shown, since they may be passwords by mistake."""
    found = []
    for host, secret in logins:
        if not re.fullmatch(_HOST, host):
            found.append(f"expects the host of a registry, such as registry.example.org, got {shown(host)}")
        if checks.secret_names((secret,)):
            found.append(f"expects the name of a secret for {shown(host)}. That secret has USER:PASSWORD")
    return found


def dockerfile_problems(path: str) -> list[str]:
    if path.startswith("/") or ".." in path.split("/") or not limits.is_line(path):
        return [
            f"must be a path inside the folder of the image, such as docker/Dockerfile, got {shown(path)}"
        ]
    return []


def stage_problems(stage: str) -> list[str]:
    if re.fullmatch(r"[A-Za-z][\w.-]*", stage, re.ASCII):
        return []
    return [f"must be the name after AS in a line FROM of the Dockerfile, got {shown(stage)}"]


def hostname_problems(name: str) -> list[str]:
    if re.fullmatch(r"\w[\w.-]{0,63}", name, re.ASCII):
        return []
    return [f"must be a name of at most 64 letters, digits and . _ -, got {shown(name)}"]


def command_problems(command: str) -> list[str]:
    """The image has a default for the command, and a PATH."""
    return checks.unreadable(command) if command else []


def probe_problems(probe: str) -> list[str]:
    return checks.probe(probe) if probe.startswith(("tcp:", "http:", "https:")) else checks.unreadable(probe)


def user_problems(text: str) -> list[str]:
    """USER or USER:GROUP"""
    return [problem for name in text.split(":", 1) for problem in checks.user(name)]

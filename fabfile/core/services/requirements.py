"""Requirements of services on a node, and missing ones as sentences."""

import posixpath
from collections.abc import Collection, Mapping

from ...node.shared import words
from ...node.shared.contract import ACCOUNT_PREFIX
from ..look import Question
from ..spec import mounts
from ..spec.agents import agent_of
from ..spec.placeholders import fill
from ..spec.service import (
    Service,
    may_ask_port,
    release_folder,
    release_owner,
    with_absolute_paths,
    writable_paths,
)
from ..templates import script

_MISSING = {
    "program": "no program {}",
    "bom": "a byte-order mark before the #! of {}: save it as UTF-8 without BOM",
    "crlf": "Windows line ends (CRLF) in {}: convert them to LF",
    "agent": "no agent {}, which a package provides",
    "unit": "no unit {}",
    "user": "no user {}",
    "cwd": "no directory {}",
    "timezone": "no time zone {}: check its name, and that the package tzdata is installed",
    "release": "not staged the release {}",
    "secrets": "not fetched the secrets {}",
    "sirikata": "not installed Sirikata {:.12}",
    "software": "not applied the present packages, users, files and classes",
    "cpu": "no cpu controller in cgroup version 2, so it cannot limit the CPU to {}",
}


def needs(service: Service, filled: Mapping[str, str]) -> dict[str, str]:
    """The requirements of a service on a node, `program /usr/bin/x`, each with its field."""
    if agent := agent_of(service.command):
        kind, _, unit = agent.partition(":")
        return {f"unit {unit}" if kind == "systemd" else f"agent {agent}": "command"}
    of_node = {"cpu": service.cpu, "timezone": service.timezone if service.timezone != "UTC" else ""}
    if service.image:
        return staged(service) | {f"{field} {value}": field for field, value in of_node.items() if value}
    service = with_absolute_paths(service)
    commands = {"health": service.health, "ready": service.ready, "command": service.command}
    programs = {
        f"program {fill(words.split(command)[0], filled)}": field
        for field, command in commands.items()
        if field == "command" or (command.startswith("/") and not may_ask_port(service, command))
    }
    program = fill(words.split(service.command)[0], filled)
    programs[f"crlf {program}"] = "command"
    # A shell starts these, and runs a file without a valid first line as a script of its own.
    if not (service.schedule or service.log):
        programs[f"bom {program}"] = "command"
    others = {"user": service.user, "cwd": fill(service.cwd, filled), **of_node}
    if service.user.startswith(ACCOUNT_PREFIX):
        del others["user"]  # the node creates it
    if any(mounts.contains(path, others["cwd"]) for path in _mounted_paths(service)):
        del others["cwd"]  # only the service sees it
    return (
        staged(service) | programs | {f"{field} {value}": field for field, value in others.items() if value}
    )


def _mounted_paths(service: Service) -> list[str]:
    return [posixpath.join(release_folder(service), path) for _, path in writable_paths(service)]


def staged(service: Service) -> dict[str, str]:
    """The requirements of a service that this tool delivers: its release and its secrets."""
    delivered = {}
    if service.release:
        delivered[f"release {release_owner(service)}/{service.release}"] = "source"
    if service.secrets_version:
        delivered[f"secrets {service.id}.{service.secrets_version}"] = "secrets"
    return delivered


def comes_with_release(need: str, service: Service) -> bool:
    """Whether a node can meet a requirement only once it has staged the service."""
    return need in staged(service) or (bool(service.source) and release_folder(service).rstrip("/") in need)


def lacking(needed: Collection[str]) -> Question[frozenset[str]]:
    """The requirements that a node does not meet."""
    look = script("services/lacks.sh", needs="\n".join(sorted(needed)))
    return Question(look, lambda done: frozenset(done.out.splitlines()))


def lack(need: str) -> str:
    """A missing requirement as text that continues "the node has": no program /usr/bin/x"""
    kind, _, value = need.partition(" ")
    return _MISSING[kind].format(value)

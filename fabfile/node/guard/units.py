"""The units that run programs of the user's: services, jobs, commands, builds and migrations."""

import os
import re

from .. import slices
from ..files import read_text

_NAME = re.compile(r"sirikata-(service|run|build|migrate)-(.+)\.service")
_TITLES = {
    "service": "{}",
    "run": "a command of service.run",
    "build": "the build of {}",
    "migrate": "the migration of {}",
}


def title(unit: str) -> str:
    """Any unit's name in a sentence."""
    match = _NAME.fullmatch(unit)
    return _TITLES[match[1]].format(match[2]) if match else unit


def is_build(unit: str) -> bool:
    return unit.startswith("sirikata-build-")


def read(unit: str, name: str) -> str:
    """A file of a unit's control group; empty if there is none."""
    found = slices.groups(unit)
    return read_text(f"{found[0]}/{name}") if found else ""


def groups() -> dict[str, str]:
    """The folders of their control groups, by unit; none without cgroup v2."""
    found = {os.path.basename(group): group for group in slices.groups("sirikata-*.service")}
    return {unit: group for unit, group in found.items() if _NAME.fullmatch(unit)}


def processes() -> dict[str, list[str]]:
    """The ids of their processes, by unit."""
    return {unit: read_text(f"{group}/cgroup.procs").split() for unit, group in groups().items()}


def kill(unit: str) -> None:
    """Without systemd, which may itself be waiting for memory.  Raises OSError."""
    found = slices.groups(unit)
    if not found:
        raise FileNotFoundError(f"{unit} has no control group")
    with open(f"{found[0]}/cgroup.kill", "w", encoding="ascii") as file:
        file.write("1")

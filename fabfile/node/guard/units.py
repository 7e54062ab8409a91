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
    groups = slices.groups(unit)
    return read_text(f"{groups[0]}/{name}") if groups else ""


def processes() -> dict[str, list[str]]:
    """The ids of their processes, by unit; none without cgroup v2."""
    groups = {os.path.basename(group): group for group in slices.groups("sirikata-*.service")}
    return {
        unit: read_text(f"{group}/cgroup.procs").split()
        for unit, group in groups.items()
        if _NAME.fullmatch(unit)
    }


def kill(unit: str) -> None:
    """Without systemd, which may itself be waiting for memory.  Raises OSError."""
    groups = slices.groups(unit)
    if not groups:
        raise FileNotFoundError(f"{unit} has no control group")
    with open(f"{groups[0]}/cgroup.kill", "w", encoding="ascii") as file:
        file.write("1")

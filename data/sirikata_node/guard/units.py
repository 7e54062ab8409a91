"""The units that run programs of the user's: services, jobs, commands, builds and migrations."""

import os
import re

from ..files import read_text

_GROUPS = "/sys/fs/cgroup/system.slice"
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
    return read_text(f"{_GROUPS}/{unit}/{name}")


def processes() -> dict[str, list[str]]:
    """The ids of their processes, by unit; none without cgroup v2."""
    names = os.listdir(_GROUPS) if os.path.isdir(_GROUPS) else []
    return {unit: read(unit, "cgroup.procs").split() for unit in names if _NAME.fullmatch(unit)}


def kill(unit: str) -> None:
    """Without systemd, which may itself be waiting for memory.  Raises OSError."""
    with open(f"{_GROUPS}/{unit}/cgroup.kill", "w", encoding="ascii") as file:
        file.write("1")

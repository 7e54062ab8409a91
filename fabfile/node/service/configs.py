"""The `configs` of a service.  They arrive among its secrets, and each unit gets its own copies."""

import os

from .. import files
from ..commands import run
from .parameters import UNIT_FOLDERS, Service, unit_folder


def make_unit_folder(unit: str) -> dict[str, str]:
    """Make an empty folder that only root reaches.  Returns the settings by which it ends with the unit."""
    folder = unit_folder(unit)
    os.makedirs(UNIT_FOLDERS, mode=0o700, exist_ok=True)
    if os.path.exists(folder):
        run("rm", "-rf", "--", folder)
    os.mkdir(folder)
    return {"RuntimeDirectory": folder.removeprefix("/run/")}


def write(service: Service, unit: str) -> dict[str, str]:
    """Write the files into the unit's folder.  Returns the path in the service for each of them."""
    paths = {}
    for number, (path, text) in enumerate(service.configs().items()):
        source = f"{unit_folder(unit)}/config{number}"
        files.replace(source, text.encode(), 0o555 if text.startswith("#!") else 0o444)
        paths[source] = path
    return paths

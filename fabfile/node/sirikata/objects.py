"""Counts the objects of the spaces and object hosts that run on this node, by asking their commanders.

sirikata.objects   prints the counts as JSON, by the id of a service
"""

import http.client
import json
import os
import re
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from glob import glob
from typing import Any

from ..files import read_text
from ..shared.contract import SERVICE_UNIT_PREFIX
from . import scene

UNITS = "/sys/fs/cgroup/*.slice"
TIMEOUT = 2  # seconds

# The ids of their services: data/sirikata/presets.yaml.
SPACE = re.compile("space[1-9][0-9]*")
HOST = re.compile("oh[1-9][0-9]*")
_COMMANDER = re.compile("\0--command.commander-options=--port=([0-9]+)\0")
_SCENE = re.compile(f"(?:^|\0){scene.VARIABLE}=([0-9]+)\0")


def counts() -> dict[str, int]:
    """The objects of each service; one that does not answer is left out."""
    services = _services()
    with ThreadPoolExecutor() as pool:
        answers = dict(zip(services, pool.map(_count, services), strict=True))
    return {service: count for service, count in answers.items() if count is not None}


def scenes() -> dict[str, int]:
    """The objects that each host had to load at its start; one with an unknown scene is left out."""
    sizes = {service: _number(service, "environ", _SCENE) for service in _services()}
    return {service: size for service, size in sizes.items() if size is not None}


def _services() -> list[str]:
    services = []
    for folder in sorted(glob(f"{UNITS}/sirikata-service-*.service")):
        service = os.path.basename(folder).removeprefix(SERVICE_UNIT_PREFIX).removesuffix(".service")
        if SPACE.fullmatch(service) or HOST.fullmatch(service):
            services.append(service)
    return services


def _count(service: str) -> int | None:
    port = _number(service, "cmdline", _COMMANDER)
    if port is None:
        return None
    try:
        if SPACE.fullmatch(service):
            return int(_ask(port, "space.server.objects.count")["objects"]["active"])
        return len(_ask(port, "oh.objects.list")["objects"])
    except (OSError, http.client.HTTPException, ValueError, LookupError, TypeError):
        return None


def _number(service: str, file: str, pattern: re.Pattern[str]) -> int | None:
    """The number that a pattern finds in that file of one of the service's processes (proc(5))."""
    lists = glob(f"{UNITS}/sirikata-service-{service}.service/cgroup.procs")
    for pid in "".join(map(read_text, lists)).split():
        if match := pattern.search(read_text(f"/proc/{pid}/{file}")):
            return int(match[1])
    return None


def _ask(port: int, command: str) -> Any:
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT)) as connection:
        connection.request("GET", f"/{command}")
        return json.load(connection.getresponse())


def main(arguments: list[str]) -> int:
    json.dump(counts(), sys.stdout)
    return 0

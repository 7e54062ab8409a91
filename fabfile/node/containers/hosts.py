"""The /etc/hosts of containers, which follows the services of the cluster while they run."""

import glob
import json
import os
from contextlib import suppress

from .. import files, locks
from ..proxy import layout as proxy
from ..service.parameters import UNIT_FOLDERS
from . import layout

_LOCK = f"{UNIT_FOLDERS}/hosts.lock"


def text(own_line: str, services: str) -> str:
    """The file of a container.  Its own names lead to itself, since programs may listen on them."""
    own_names = own_line.split()[1:]
    others = [line for line in services.splitlines() if line.split()[1] not in own_names]
    return "\n".join([own_line, "127.0.0.1 localhost", "::1 ip6-localhost", *others, ""])


def of_service(service: str) -> str:
    """The lines for the other services.  The containers of an application have their own."""
    return files.read_text(f"{proxy.HOSTS}.{service}") or files.read_text(proxy.HOSTS)


def create(service: str, address: str, names: list[str]) -> None:
    """Write the file of this unit's container."""
    with locks.held(_LOCK):
        content = text(" ".join([address, *names]), of_service(service))
        files.replace(f"{layout.RUNTIME}/{layout.HOSTS}", content.encode())


def refresh() -> None:
    """Give all containers the names that the proxy has now."""
    if not os.path.isdir(UNIT_FOLDERS):
        return
    with locks.held(_LOCK):
        for path in glob.glob(f"{UNIT_FOLDERS}/*/{layout.HOSTS}"):
            request = json.loads(files.read_text(f"{os.path.dirname(path)}/{layout.REQUEST}") or "{}")
            services = of_service(request.get("service", ""))
            # In place, since a mount keeps the file that it was made with.
            with suppress(FileNotFoundError), open(path, "r+", encoding="ascii") as file:
                own_line = file.readline().strip()
                file.seek(0)
                file.write(text(own_line, services))
                file.truncate()

"""Keeps a running container informed about the other services, and the proxy about the container."""

import os
import signal
import subprocess
from collections.abc import Collection

from .. import files
from ..proxy import copies
from ..proxy import layout as proxy
from ..service import sockets
from . import hosts, layout, network, resolver
from .podman import Container


def open_addresses(lines: str, closed_ids: str, reached_ids: Collection[str]) -> set[str]:
    """The addresses in the proxy's file of hosts that a container may reach now; no `reached_ids` means all.

    The first name of an address is its id.  A later one may equal the id of another application's service.
    """
    owners = dict(reversed([line.split() for line in lines.splitlines()]))
    ids = set(reached_ids or owners.values()).difference(closed_ids.split())
    return {address for address, name in owners.items() if name in ids}


class Peers:
    """`closed_service`: the id under which the proxy is to wait until the container listens, or empty."""

    def __init__(
        self, container: Container, name_server: "subprocess.Popen[bytes] | None", closed_service: str
    ) -> None:
        self._service = container["service"]
        self._reached_ids = container["reaches"]
        self._name_server = name_server
        self._closed_service = closed_service
        self._open: set[str] = set()
        self._hosts_changed = 0
        if closed_service:
            copies.set_closed(closed_service, is_closed=True)

    def update(self, first_process: int) -> None:
        """Raises Failure."""
        lines = hosts.of_service(self._service)
        addresses = open_addresses(lines, files.read_text(proxy.CLOSED), self._reached_ids)
        if addresses != self._open:
            network.admit(addresses)
            self._open = addresses

        hosts_changed = os.stat(f"{layout.RUNTIME}/{layout.HOSTS}").st_mtime_ns
        if self._name_server and hosts_changed != self._hosts_changed and resolver.update_names():
            self._name_server.send_signal(signal.SIGHUP)
        self._hosts_changed = hosts_changed

        if self._closed_service and first_process and sockets.open_ports(str(first_process)):
            copies.set_closed(self._closed_service, is_closed=False)
            self._closed_service = ""

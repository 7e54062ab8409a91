"""Keeps a running container informed about the other services, and the proxy about the container."""

import os
import signal
import subprocess

from .. import files
from ..proxy import copies
from ..proxy import layout as proxy
from ..service import sockets
from . import hosts, layout, network, resolver


def closed_addresses(lines: str, closed_ids: str) -> set[str]:
    """The addresses in the proxy's file of hosts that belong to those ids.

    The first name of an address is its id.  A later one may equal the id of another application's service.
    """
    ids = set(closed_ids.split())
    owners = dict(reversed([line.split() for line in lines.splitlines()]))
    return {address for address, name in owners.items() if name in ids}


class Peers:
    """`closed_service`: the id under which the proxy is to wait until the container listens, or empty."""

    def __init__(
        self, service: str, name_server: "subprocess.Popen[bytes] | None", closed_service: str
    ) -> None:
        self._service = service
        self._name_server = name_server
        self._closed_service = closed_service
        self._refused: set[str] = set()
        self._hosts_changed = 0
        if closed_service:
            copies.set_closed(closed_service, is_closed=True)

    def update(self, first_process: int) -> None:
        """Raises Failure."""
        refused = closed_addresses(hosts.of_service(self._service), files.read_text(proxy.CLOSED))
        if refused != self._refused:
            network.refuse(refused)
            self._refused = refused

        hosts_changed = os.stat(f"{layout.RUNTIME}/{layout.HOSTS}").st_mtime_ns
        if self._name_server and hosts_changed != self._hosts_changed and resolver.update_names():
            self._name_server.send_signal(signal.SIGHUP)
        self._hosts_changed = hosts_changed

        if self._closed_service and first_process and sockets.open_ports(str(first_process)):
            copies.set_closed(self._closed_service, is_closed=False)
            self._closed_service = ""

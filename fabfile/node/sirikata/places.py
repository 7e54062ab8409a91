"""Where the cluster's services are, kept in Pacemaker's configuration.

A service that moves gets another address.  There is no floating address: that needs one Ethernet segment,
which clouds do not provide.  So a service publishes its address where all members can read it, and each of
them derives what programs use: names in /etc/hosts, and Sirikata's server maps as files.  It is published in
Pacemaker's configuration, since every member has that on its disk, with changes in the same order, and it
survives the loss of any node and of power on all. Each value is an option of the cluster in a set of its own,
which Pacemaker itself does not read:

    sirikata-place-ID       the address of the service ID
    sirikata-public-NODE    the name of a node outside of the cluster
    sirikata-map-MAP-N      server N of a server map: `HOST:PORT HOST:PORT [ID]`, from inside and from outside
                            of the cluster, and the service's id

Man pages: cibadmin(8), crm_attribute(8), hosts(5).
"""

import os
import re
import time
from typing import NamedTuple
from xml.etree import ElementTree

from .. import files, locks
from ..commands import run
from ..shared.contract import MAP_PREFIX, PLACE_PREFIX, PLACES_SET, PUBLIC_PREFIX

FOLDER = "/run/sirikata-cluster/maps"
HOSTS = "/etc/hosts"
BEGIN = "# sirikata-cluster's services begin"
END = "# sirikata-cluster's services end"
HOST = re.compile(r"[A-Za-z0-9]([A-Za-z0-9.-]{0,252}[A-Za-z0-9])?|[0-9A-Fa-f:]+")
_MAP_KEY = re.compile(rf"{MAP_PREFIX}([a-z]+)-([1-9][0-9]*)")


class Unavailable(Exception):
    """Pacemaker did not answer, or refused; the text is its own."""


class Server(NamedTuple):
    """An entry of a server map: HOST:PORT for each side, and its service if the cluster runs it."""

    internal: str
    external: str
    service: str = ""


class Places:
    """The published values at one moment."""

    def __init__(self, configuration: str) -> None:
        root = ElementTree.fromstring(configuration)
        pairs = root.iterfind("crm_config/cluster_property_set/nvpair")
        self.options = {pair.get("name", ""): pair.get("value", "") for pair in pairs}
        self._services = {primitive.get("id", "") for primitive in root.iterfind("resources//primitive")}

    def host_lines(self) -> list[str]:
        """Lines of /etc/hosts, only for services that exist: the values of removed ones may remain."""
        cluster = self.options.get("cluster-name", "")
        lines = []
        for service in sorted(self._services):
            address = self.options.get(f"{PLACE_PREFIX}{service}", "")
            if HOST.fullmatch(address):
                lines.append(f"{address} {service}.service.{cluster}")
        return lines

    def server_maps(self) -> dict[str, dict[int, Server]]:
        """By the name of a map, its servers by number."""
        maps: dict[str, dict[int, Server]] = {}
        for key, value in self.options.items():
            match = _MAP_KEY.fullmatch(key)
            if not match:
                continue
            servers = maps.setdefault(match[1], {})
            words = value.split()
            if len(words) < 2:
                continue
            server = Server(*words[:3])
            if not server.service or server.service in self._services:
                servers[int(match[2])] = server
        return maps

    def public_name(self, node: str) -> str:
        """The name or address of a node outside of the cluster; empty if it has none."""
        return self.options.get(f"{PUBLIC_PREFIX}{node}", "")


def read() -> Places:
    """Ask Pacemaker.  Raises Unavailable."""
    return Places(_run_pacemaker("cibadmin", "--query", "--local", "--scope", "configuration"))


def publish(key: str, value: str) -> None:
    """Write an option into the configuration.  Raises Unavailable."""
    # Every change makes Pacemaker recalculate all services.
    if read().options.get(key) == value:
        return

    command = [
        "crm_attribute",
        "--type",
        "crm_config",
        "--set-name",
        PLACES_SET,
        "--name",
        key,
        "--update",
        value,
    ]
    for pause in (0.2, 0.5, 1, 2):
        try:
            _run_pacemaker(*command)
            return
        except Unavailable:
            time.sleep(pause)
    _run_pacemaker(*command)


def update_files() -> None:
    """Write the published names and maps into this node's files.  Raises Unavailable."""
    places = read()
    os.makedirs(FOLDER, exist_ok=True)
    # One at a time: a service that starts does the same.
    with locks.held(f"{FOLDER}/.lock"):
        for name, servers in places.server_maps().items():
            files.replace(f"{FOLDER}/{name}", _map_text(servers, external=False).encode())
            files.replace(f"{FOLDER}/{name}.external", _map_text(servers, external=True).encode())

        with open(HOSTS, "rb") as file:
            hosts = os.fsdecode(file.read())
        files.replace(HOSTS, os.fsencode(_with_block(hosts, places.host_lines())))


def _map_text(servers: dict[int, Server], *, external: bool) -> str:
    """Line n is server n.  Sirikata accepts neither comments nor empty lines."""
    text = ""
    for number in range(1, max(servers, default=0) + 1):
        server = servers.get(number, Server("", ""))
        internal_host, _, internal_port = server.internal.rpartition(":")
        external_host, _, external_port = server.external.rpartition(":")
        host = external_host if external else internal_host
        text += f"{host}:{internal_port}:{external_port}\n"
    return text


def _with_block(hosts: str, lines: list[str]) -> str:
    text = re.sub(f"^{BEGIN}\n.*?^{END}\n", "", hosts, flags=re.DOTALL | re.MULTILINE)
    if text and not text.endswith("\n"):
        text += "\n"
    if lines:
        text += "\n".join([BEGIN, *lines, END]) + "\n"
    return text


def _run_pacemaker(*command: str) -> str:
    result = run(*command, timeout=20)
    if not result.ok:
        raise Unavailable(f"{command[0]}: {result.reason}")
    return result.out

"""Whether the port that a probe has reached belongs to the service, and is open to its clients.

proc_pid_net(5) describes the tables of sockets, proc_pid_fd(5) the links that name their owners.
"""

import os
import re
import sys
from contextlib import suppress

from ..containers.layout import PID
from ..files import read_text
from . import processes
from .parameters import Service
from .state import State

_TCP_LISTENING = "0A"
_UDP_UNCONNECTED = "07"
_IPV4_IN_IPV6 = bytes(10) + b"\xff\xff"
_IPV6_LOOPBACK = bytes(15) + b"\x01"
_SERVICE_UNIT = re.compile(r"/sirikata-service-([^/\n]+)\.service")


class Listener:
    """A socket that waits for clients.  `address` has 4 or 16 bytes."""

    def __init__(self, row: list[str]) -> None:
        address, _, port = row[1].partition(":")
        self.port = int(port, 16)
        self.link = f"socket:[{row[9]}]"
        # The kernel prints an address as numbers of 32 bits, in the byte order of this machine.
        numbers = [int(address[start : start + 8], 16) for start in range(0, len(address), 8)]
        packed = b"".join(number.to_bytes(4, sys.byteorder) for number in numbers)
        self.address = packed.removeprefix(_IPV4_IN_IPV6)

    @property
    def is_loopback(self) -> bool:
        return self.address == _IPV6_LOOPBACK or (len(self.address) == 4 and self.address[0] == 127)


class Held:
    """A socket on which a service listens.  `info_file` shows its inode for as long as one process has it."""

    def __init__(self, listener: Listener, pid: str, descriptor: str) -> None:
        self.port = listener.port
        self.inode = listener.link.removeprefix("socket:[").removesuffix("]")
        self.info_file = f"/proc/{pid}/fdinfo/{descriptor}"


def held(state: State) -> list[Held]:
    """The sockets on which a service listens, each with the oldest process that has it."""
    listeners = _listeners("tcp", _TCP_LISTENING) + _listeners("udp", _UDP_UNCONNECTED)
    unclaimed = {listener.link: listener for listener in listeners}
    sockets = []
    for pid in sorted(processes.pids(state), key=_start_time):
        for link, descriptor in _links(pid).items():
            if link in unclaimed:
                sockets.append(Held(unclaimed.pop(link), pid, descriptor))
    return sockets


def obstacle(port: int, state: State, *, has_address: bool) -> str:
    """Why a port of its node that accepts connections leads no client to a service; empty if it does."""
    listeners = _listeners("tcp", _TCP_LISTENING)
    on_port = {listener.link for listener in listeners if listener.port == port}
    own_pids = processes.pids(state)
    if not (on_port and own_pids):  # a rule of the packet filter forwards the port, or the service has ended
        return ""

    own_links = {link for pid in own_pids for link in _links(pid)}
    if on_port.isdisjoint(own_links):
        neighbour = _neighbour(on_port, state, own_pids)
        return f"port {port} belongs to {neighbour}. Give it a port of its own" if neighbour else ""
    if not has_address:
        return ""

    # The probe may use a private port of a service that has a public one, too.
    listeners += _listeners("udp", _UDP_UNCONNECTED)
    if all(listener.is_loopback for listener in listeners if listener.link in own_links):
        return f"it listens only on localhost:{port}, not on its address. Let it listen on 0.0.0.0"
    return ""


def reachable_ports(service: Service) -> set[int]:
    """The TCP ports at which the proxy can reach the container of a service, or else programs of its node."""
    if not service.is_container:
        return {listener.port for listener in _listeners("tcp", _TCP_LISTENING)}
    pid = service.container_value(PID)
    return open_ports(pid) if pid else set()


def open_ports(pid: str) -> set[int]:
    """The TCP ports at which others can reach the network namespace of a process."""
    return {listener.port for listener in _listeners("tcp", _TCP_LISTENING, pid) if not listener.is_loopback}


def private_ports(service: Service) -> set[int]:
    """The TCP ports on which a container listens only for itself."""
    return {listener.port for listener in _in_container(service)} - reachable_ports(service)


def _in_container(service: Service) -> list[Listener]:
    pid = service.container_value(PID) if service.is_container else ""
    return _listeners("tcp", _TCP_LISTENING, pid) if pid else []


def _listeners(protocol: str, wanted_state: str, pid: str = "self") -> list[Listener]:
    """The listeners in the network namespace of a process."""
    listeners = []
    for table in (f"/proc/{pid}/net/{protocol}", f"/proc/{pid}/net/{protocol}6"):
        with suppress(FileNotFoundError, ProcessLookupError), open(table, encoding="ascii") as file:
            file.readline()  # the heading
            for line in file:
                row = line.split()
                if row[3] == wanted_state:
                    listeners.append(Listener(row))
                elif protocol == "tcp":  # connections, of which there may be many, follow all listeners
                    break
    return listeners


def _links(pid: str) -> dict[str, str]:
    """The open files of a process, each with a descriptor.  It may close them or end meanwhile."""
    links = {}
    with suppress(OSError):
        for descriptor in os.listdir(f"/proc/{pid}/fd"):
            with suppress(OSError):
                links[os.readlink(f"/proc/{pid}/fd/{descriptor}")] = descriptor
    return links


def _neighbour(links: set[str], state: State, own_pids: set[str]) -> str:
    """The name of another service or an older program that has one of those sockets; empty if none has.

    A younger program may listen on behalf of the service, as the proxy of a container engine does.
    """
    own_start = min(_start_time(pid) for pid in own_pids)
    for pid in filter(str.isdecimal, os.listdir("/proc")):
        groups = read_text(f"/proc/{pid}/cgroup")
        if state.contains(groups) or links.isdisjoint(_links(pid)):
            continue
        if unit := _SERVICE_UNIT.search(groups):
            return f"the service {unit[1]}"
        if _start_time(pid) < own_start:
            return f"{read_text(f'/proc/{pid}/comm').strip()} (process {pid}), not to this service"
    return ""


def _start_time(pid: str) -> float:
    """Clock ticks since the boot; infinite for a process that has ended.  proc_pid_stat(5)"""
    fields = read_text(f"/proc/{pid}/stat").rpartition(")")[2].split()
    return float(fields[19]) if fields else float("inf")

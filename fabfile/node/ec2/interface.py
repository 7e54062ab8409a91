"""This node's first network interface, as EC2 and as Linux have it."""

import json
import time
from collections.abc import Callable
from functools import cached_property
from xml.etree.ElementTree import Element

from ..commands import run
from ..ocf import Failed
from .client import ApiError, Client
from .metadata import Metadata

POLL_INTERVAL = 0.2  # seconds


class Interface:
    """Methods raise ApiError, Failed, and OSError if the metadata service is silent for `seconds`."""

    def __init__(self, endpoint: str, seconds: float) -> None:
        self._deadline = time.monotonic() + seconds
        self.client = Client(metadata=Metadata(), endpoint=endpoint, deadline=self._deadline)

    @cached_property
    def id(self) -> str:
        return self.attribute("interface-id")[0]

    @cached_property
    def vpc(self) -> str:
        return self.attribute("vpc-id")[0]

    @cached_property
    def subnet(self) -> str:
        return self.attribute("subnet-ipv4-cidr-block")[0]

    def attribute(self, name: str) -> list[str]:
        """The words that the instance's metadata has about the interface."""
        return self._read_metadata(f"network/interfaces/macs/{self._mac}/{name}").split()

    def is_assigned(self, ip: str) -> bool:
        return ip in self.attribute("local-ipv4s")

    def call(self, action: str, parameters: dict[str, str]) -> Element:
        return self.client.call(action, {"NetworkInterfaceId": self.id, **parameters})

    def check_permission(self, action: str, parameters: dict[str, str]) -> None:
        """Raise ApiError if this node may not make a call.  Only for actions that have `DryRun`."""
        try:
            self.call(action, {"DryRun": "true", **parameters})
        except ApiError as error:
            if error.is_forbidden or not error.code:
                raise

    def wait_for(self, ip: str, has_arrived: Callable[[], bool]) -> None:
        while not has_arrived():
            if time.monotonic() >= self._deadline:
                raise Failed(f"EC2 has accepted that {ip} moves to this node, but has not done it yet")
            time.sleep(POLL_INTERVAL)

    def is_configured(self, ip: str) -> bool:
        """Whether Linux has an address."""
        return _find_address(ip) is not None

    def configure(self, ip: str) -> None:
        if self.is_configured(ip):
            return
        for device in json.loads(_ip("-json", "link", "show")):
            if device.get("address") == self._mac:
                _ip("address", "add", f"{ip}/32", "dev", device["ifname"])

    def deconfigure(self, ip: str) -> None:
        location = _find_address(ip)
        if location:
            device, prefix_length = location
            run("/usr/lib/sirikata-cluster/reset-connections", ip)
            _ip("address", "delete", f"{ip}/{prefix_length}", "dev", device)

    @cached_property
    def _mac(self) -> str:
        return self._read_metadata("mac")

    def _read_metadata(self, path: str) -> str:
        while True:
            try:
                return self.client.metadata.get(path)
            except OSError:  # a busy node may be slow
                if time.monotonic() >= self._deadline:
                    raise
            time.sleep(POLL_INTERVAL)


def _find_address(ip: str) -> tuple[str, int] | None:
    """The device that has an address, and the length of its prefix."""
    for device in json.loads(_ip("-json", "-4", "address", "show", "to", ip) or "[]"):
        for address in device.get("addr_info", ()):
            if address:  # those that do not match are empty
                return device["ifname"], address["prefixlen"]
    return None


def _ip(*arguments: str) -> str:
    result = run("ip", *arguments)
    if not result.ok:
        raise Failed(f"ip {' '.join(arguments)}: {result.reason}")
    return result.out

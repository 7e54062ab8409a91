"""The cluster and its members, from corosync.conf(5) and the running Corosync (cmap_keys(7))."""

import re

from .commands import run
from .files import read_text

CONFIGURATION = "/etc/corosync/corosync.conf"
_TIMEOUT = 5  # seconds for Corosync to answer


def cluster_name() -> str:
    """The name of the cluster; empty if it is unknown."""
    names = _configured("cluster_name")
    if names:
        return names[0]
    return runtime_keys().get("totem.cluster_name", "")


def member_addresses() -> list[str]:
    """The addresses or host names of all members, on all links."""
    return _configured(r"ring\d+_addr")


def member_names() -> list[str]:
    """The names of all members."""
    return _configured("name")


def address_of(node: str) -> str:
    """The first address of a member; empty if it is unknown."""
    for section in re.findall(r"\{([^{}]*)\}", read_text(CONFIGURATION)):
        settings: dict[str, str] = dict(re.findall(r"^\s*(\w+):\s*(\S+)", section, re.MULTILINE))
        if settings.get("name") == node and "ring0_addr" in settings:
            return settings["ring0_addr"]

    # Corosync keeps running if its file is damaged, and so must the services.
    keys = runtime_keys()
    for key, value in keys.items():
        if key.endswith(".name") and value == node:
            return keys.get(key.removesuffix("name") + "ring0_addr", "")
    return ""


def departed_addresses() -> list[str]:
    """The addresses, on all links, of the members that have left; none if Corosync is silent."""
    output = run("corosync-cmapctl", "runtime.members.", timeout=_TIMEOUT).out
    keys = dict(re.findall(r"^runtime\.members\.(\S+) \(\w+\) = (.*)", output, re.MULTILINE))
    addresses = []
    for key, value in keys.items():
        member, _, name = key.partition(".")
        if name == "ip" and keys.get(f"{member}.status") == "left":
            addresses += re.findall(r"ip\(([^)]+)\)", value)
    return addresses


def own_name() -> str:
    """This node's name in the cluster, which may differ from its host name; empty if Corosync is silent."""
    keys = runtime_keys("nodelist.", timeout=_TIMEOUT)
    position = keys.get("nodelist.local_node_pos")
    return keys.get(f"nodelist.node.{position}.name", "")


def has_quorum() -> bool:
    """Corosync knows of a lost quorum before the CIB does."""
    status = run("corosync-quorumtool", "-s", timeout=_TIMEOUT).out
    return bool(re.search(r"^Quorate:\s+Yes", status, re.MULTILINE))


def _configured(key_pattern: str) -> list[str]:
    return re.findall(rf"^\s*{key_pattern}:\s*(\S+)", read_text(CONFIGURATION), re.MULTILINE)


def runtime_keys(*arguments: str, timeout: float | None = None) -> dict[str, str]:
    """The keys that corosync-cmapctl(8) prints for those arguments; none if Corosync is silent."""
    output = run("corosync-cmapctl", *arguments, timeout=timeout).out
    return dict(re.findall(r"^(\S+) \(\w+\) = (\S+)", output, re.MULTILINE))

"""The membership as this node's Corosync sees it: corosync-quorumtool(8), cmapruntime_keys(7)."""

import re
from collections.abc import Mapping
from typing import NamedTuple

from ..commands import run
from ..corosync import runtime_keys


class View(NamedTuple):
    """The last membership whose votes Corosync has counted.

    ring           changes with each such membership
    size           the number of its members
    has_two_nodes  whether either of two nodes has quorum alone
    """

    ring: str
    size: int
    is_quorate: bool
    has_two_nodes: bool = False


class Members(NamedTuple):
    """The present membership, whether its votes are counted or not.

    own        the name of this node
    first      the name of the node with the lowest id, whether it is a member or not
    joins      how often each member has joined this node, by its name
    detection  the seconds after which the others go on without a silent node
    nodes      the number of all nodes, whether they are members or not
    """

    own: str
    first: str
    joins: dict[str, int]
    detection: float
    nodes: int


class Counters(NamedTuple):
    """How often this node has got a token, and how many rings it has entered."""

    tokens: str = ""
    rings: str = ""


def read(timeout: float) -> View | None:
    """None if Corosync does not answer within that many seconds."""
    text = run("corosync-quorumtool", "-s", timeout=timeout).out
    fields = dict(re.findall(r"^(Ring ID|Nodes|Quorate|Flags): +(.*)", text, re.MULTILINE))
    if len(fields) < 4:
        return None
    is_quorate = fields["Quorate"] == "Yes"
    return View(fields["Ring ID"], int(fields["Nodes"]), is_quorate, "2Node" in fields["Flags"])


def members(timeout: float) -> Members | None:
    """None if Corosync does not answer within that many seconds."""
    keys = runtime_keys("nodelist.", "runtime.members.", "runtime.config.totem.", timeout=timeout)
    if "runtime.config.totem.consensus" not in keys:
        return None

    names = _names(keys)
    joins = {
        name: int(keys[f"runtime.members.{node_id}.join_count"])
        for node_id, name in names.items()
        if keys.get(f"runtime.members.{node_id}.status") == "joined"
    }
    own = keys.get(f"nodelist.node.{keys.get('nodelist.local_node_pos')}.name", "")
    milliseconds = int(keys["runtime.config.totem.token"]) + int(keys["runtime.config.totem.consensus"])
    return Members(own, names[min(names)], joins, milliseconds / 1000, len(names))


def _names(keys: Mapping[str, str]) -> dict[int, str]:
    """The name of each node, by its id."""
    names = {}
    for key, node_id in keys.items():
        if re.fullmatch(r"nodelist\.node\.\d+\.nodeid", key):
            names[int(node_id)] = keys[key.removesuffix("nodeid") + "name"]
    return names


def unlinked(timeout: float) -> list[str]:
    """The nodes whose pings Corosync misses on all links; none if it does not answer in time."""
    is_linked: dict[int, bool] = {}
    for key, value in runtime_keys("-m", "stats", "stats.knet.", timeout=timeout).items():
        if link := re.fullmatch(r"stats\.knet\.node(\d+)\.link\d+\.connected", key):
            node_id = int(link[1])
            is_linked[node_id] = is_linked.get(node_id, False) or value == "1"
    names = _names(runtime_keys("nodelist.", timeout=timeout)) if is_linked else {}
    return [name for node_id, name in names.items() if not is_linked.get(node_id, True)]


def counters(timeout: float) -> Counters | None:
    """None if Corosync does not answer within that many seconds."""
    names = ("stats.srp.orf_token_rx", "stats.srp.operational_entered")
    keys = runtime_keys("-m", "stats", *names, timeout=timeout)
    return Counters(*(keys[name] for name in names)) if keys.keys() >= set(names) else None


def last_pause(timeout: float) -> tuple[float, float]:
    """When Corosync has last stood still: the end in seconds since 1970, and the seconds that it lasted."""
    keys = runtime_keys("-m", "stats", "stats.schedmiss.0.", timeout=timeout)
    end = float(keys.get("stats.schedmiss.0.timestamp", 0))
    return end / 1000, float(keys.get("stats.schedmiss.0.delay", 0)) / 1000

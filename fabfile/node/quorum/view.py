"""The membership as this node's Corosync sees it: corosync-quorumtool(8), cmapruntime_keys(7)."""

import re
from typing import NamedTuple

from ..commands import run
from ..corosync import runtime_keys


class View(NamedTuple):
    """`ring` changes with each new membership.  `has_two_nodes`: either of two nodes has quorum alone."""

    ring: str
    is_quorate: bool
    has_two_nodes: bool = False


class Members(NamedTuple):
    """The details of one membership.

    own        the name of this node
    first      the name of the node with the lowest id, whether it is a member or not
    joins      how often each member has joined this node, by its name
    detection  the seconds after which the others go on without a silent node
    """

    own: str
    first: str
    joins: dict[str, int]
    detection: float


def read(timeout: float) -> View | None:
    """None if Corosync does not answer within that many seconds."""
    text = run("corosync-quorumtool", "-s", timeout=timeout).out
    fields = dict(re.findall(r"^(Ring ID|Quorate|Flags): +(.*)", text, re.MULTILINE))
    if len(fields) < 3:
        return None
    return View(fields["Ring ID"], fields["Quorate"] == "Yes", "2Node" in fields["Flags"])


def members(timeout: float) -> Members | None:
    """None if Corosync does not answer within that many seconds."""
    keys = runtime_keys("nodelist.", "runtime.members.", "runtime.config.totem.", timeout=timeout)
    if "runtime.config.totem.consensus" not in keys:
        return None

    names = {}
    for key, node_id in keys.items():
        if re.fullmatch(r"nodelist\.node\.\d+\.nodeid", key):
            names[int(node_id)] = keys[key.removesuffix("nodeid") + "name"]
    joins = {
        name: int(keys[f"runtime.members.{node_id}.join_count"])
        for node_id, name in names.items()
        if keys.get(f"runtime.members.{node_id}.status") == "joined"
    }
    own = keys.get(f"nodelist.node.{keys.get('nodelist.local_node_pos')}.name", "")
    milliseconds = int(keys["runtime.config.totem.token"]) + int(keys["runtime.config.totem.consensus"])
    return Members(own, names[min(names)], joins, milliseconds / 1000)


def tokens(timeout: float) -> str:
    """How often this node has got the token of its ring; empty if Corosync does not answer in time."""
    key = "stats.srp.orf_token_rx"
    return runtime_keys("-m", "stats", key, timeout=timeout).get(key, "")


def last_pause(timeout: float) -> tuple[float, float]:
    """When Corosync has last stood still: the end in seconds since 1970, and the seconds that it lasted."""
    keys = runtime_keys("-m", "stats", "stats.schedmiss.0.", timeout=timeout)
    end = float(keys.get("stats.schedmiss.0.timestamp", 0))
    return end / 1000, float(keys.get("stats.schedmiss.0.delay", 0)) / 1000

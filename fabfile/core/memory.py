"""Whether the sizes that a specification declares fit into the memory of a node.  All amounts are in MiB."""

import re
from typing import Final

from .look import Question
from .postgresql import settings
from .spec import copies
from .spec.cluster import ClusterSpec
from .spec.database import Database
from .spec.node import node_name
from .spec.relations import pin

# "Small hosts" in docs/design/performance.md has the measurements.
SYSTEM: Final = 500
PUPPET_SERVER: Final = 650

_UNITS = {"k": 1 / 1024, "m": 1, "g": 1024, "t": 1024 * 1024}
_BUFFER = 8 / 1024  # the unit of a plain number in shared_buffers

TOTAL: Final = Question(
    "awk '$1 == \"MemTotal:\" { print $2 }' /proc/meminfo",
    lambda result: int(result.out) // 1024 if result.out.strip().isdecimal() else 0,
    checked=False,
)


def needs(spec: ClusterSpec, index: int) -> dict[str, int]:
    """The memory that a node needs when the declared sizes are used, by purpose."""
    amounts = {"the system and the cluster": SYSTEM}
    if index in spec.hosts and spec.hosts[index].host == spec.puppet_master:
        amounts["the Puppet master"] = PUPPET_SERVER
    for database in spec.databases:
        amounts[f"shared_buffers of {database.id}"] = _shared_buffers(database)
    if index in spec.holders:
        for redis in spec.redis:
            amounts[redis.id] = _mebibytes(redis.memory)

    # Pacemaker may spread the other services over the nodes, but this node can get any one of them.
    movable = {}
    for service in spec.services:
        if service.copies or pin(service) == index:
            amounts[service.id] = _mebibytes(service.memory) * copies.most_on_a_node(service, spec.size)
        elif pin(service) is None:
            movable[service.id] = _mebibytes(service.memory)
    if movable:
        largest = max(movable, key=movable.__getitem__)
        amounts[largest] = movable[largest]
    return {purpose: amount for purpose, amount in amounts.items() if amount}


def warning(spec: ClusterSpec, index: int, total: int) -> str:
    """The sentence for a node with that much memory; empty if the declared sizes fit."""
    amounts = needs(spec, index)
    needed = sum(amounts.values())
    if needed <= total:
        return ""
    parts = ", ".join(f"{amount} for {purpose}" for purpose, amount in amounts.items())
    return (
        f"{node_name(index)} has {total} MiB of memory, but may need {needed}: {parts}. Declare smaller"
        " sizes, or use a larger machine"
    )


def _shared_buffers(database: Database) -> int:
    """0 for the default, which follows the node's memory."""
    value = settings.parameters(database).get("shared_buffers", "").strip()
    return int(int(value) * _BUFFER) if value.isdecimal() else _mebibytes(value)


def _mebibytes(size: str) -> int:
    """A size such as 512M or 1.5GB; 0 for any other text."""
    match = re.fullmatch(r"([0-9]+(?:\.[0-9]+)?) ?([kmgt])b?", size.lower())
    return int(float(match[1]) * _UNITS[match[2]]) if match else 0

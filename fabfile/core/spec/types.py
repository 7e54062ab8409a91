"""Types and capabilities of nodes, by which services choose their nodes.

A node has its type as a capability, unless that is `default`, and those that the specification lists:
capabilities.py.
"""

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from ..errors import Problem, named, shown

DEFAULT = "default"
# The prefix of a capability that a service names instead of a node's index: `--on=capability:redis`.
CAPABILITY = "capability:"

# The indices of the nodes with each capability.
Holders = Mapping[str, Collection[int]]


@dataclass(frozen=True, kw_only=True)
class NodeType:
    """A type of nodes.

    unit     the distribution's own unit of its daemon, which must not run, since the cluster runs the daemon
    program  that daemon
    preset   the preset (data/sirikata/presets.yaml) of the service that runs it, and that service's id
    """

    unit: str
    program: str
    preset: str


# The types that bring their own software: manifests/types.pp has the same words.  Users name others.
TYPES: Mapping[str, NodeType] = {
    "redis": NodeType(unit="redis-server.service", program="/usr/bin/redis-server", preset="redis"),
    "cdn": NodeType(unit="nginx.service", program="/usr/sbin/nginx", preset="cdn"),
}


def is_capability(word: str) -> bool:
    return bool(re.fullmatch(r"[a-z][a-z0-9-]{0,30}", word))


def required_capability(on: int | str | None) -> str:
    """The required capability of a service's place; empty if that is a node, or any."""
    return on.removeprefix(CAPABILITY) if isinstance(on, str) and on.startswith(CAPABILITY) else ""


def place(text: str) -> int | str | None:
    """A typed place: a node's index or name, `capability:WORD`, or None for any.  Raises ValueError."""
    if text in ("", "any"):
        return None
    return text if text.startswith(CAPABILITY) else int(text.removeprefix("node"))


def place_problems(on: int | str | None, nodes: Collection[int], holders: Holders | None) -> list[Problem]:
    """Why a service cannot have that place in a cluster of nodes of those indexes.

    `holders`: None if it does not matter which nodes have a capability now.
    """
    word = required_capability(on)
    text = ""
    if isinstance(on, int):
        if on not in nodes:
            text = f"no node {on}: the cluster has {spanned(nodes)}"
    elif on is not None and not is_capability(word):
        text = (
            f"the place {shown(on)} is not valid: use the index of a node, any, or {CAPABILITY}WORD with a "
            "word of lower-case letters, digits and dashes, at most 31 characters, for example "
            f"{CAPABILITY}redis"
        )
    elif word and holders is not None and not holders.get(word):
        known = ", ".join(sorted(name for name, nodes in holders.items() if nodes)) or "none"
        text = f"no node has the capability {shown(word)} (known: {known})"
        text += f". To set it on a node: fab cluster.nodes.set-type NAME INDEX {word}"
    return [Problem("", "on", text)] if text else []


def type_name_problems(kind: str, subject: str = "", field: str = "type") -> list[Problem]:
    """Why nodes cannot have a type of that name."""
    if is_capability(kind):
        return []
    text = (
        f"the type {shown(kind)} is not valid: use {DEFAULT}, {', '.join(TYPES)}, or a word of your own of"
        " lower-case letters, digits and dashes, at most 31 characters"
    )
    return [Problem(subject, field, text)]


def type_problems(types: Sequence[str], nodes: Sequence[int]) -> list[Problem]:
    """Every problem of the types of nodes, by index; `nodes`: the indexes that the cluster has."""
    problems = []
    for index, kind in enumerate(types):
        problems += type_name_problems(kind, f"node {index}", "types")
    if types and len(types) > nodes[-1] + 1:
        text = f"{named('types')} has a type for node {len(types) - 1}, but the cluster has {spanned(nodes)}"
        problems.append(Problem("", "types", text))
    return problems


def spanned(nodes: Collection[int]) -> str:
    """The indexes of a cluster's nodes, for a sentence: `nodes 0 to 2`, or `nodes 0, 2 and 5`."""
    indexes = sorted(nodes)
    if len(indexes) == 1:
        return f"only node {indexes[0]}"
    if indexes == list(range(indexes[0], indexes[-1] + 1)):
        return f"nodes {indexes[0]} to {indexes[-1]}"
    return f"nodes {', '.join(map(str, indexes[:-1]))} and {indexes[-1]}"

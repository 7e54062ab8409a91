"""The capabilities of nodes, which decide where services may run, by the specification."""

from dataclasses import replace

from .cluster import ClusterSpec
from .node import node_name
from .placeholders import WORKDIR
from .service import Service
from .types import DEFAULT, required_capability


def node_type(spec: ClusterSpec, index: int) -> str:
    """The type of the node of that index."""
    return spec.types[index] if 0 <= index < len(spec.types) else DEFAULT


def with_type(spec: ClusterSpec, index: int, kind: str) -> ClusterSpec:
    """The specification with another type for that node."""
    types = [
        kind if position == index else node_type(spec, position) for position in range(spec.indexes[-1] + 1)
    ]
    while types and types[-1] == DEFAULT:
        types.pop()
    return replace(spec, types=tuple(types))


def capabilities(spec: ClusterSpec, index: int) -> tuple[str, ...]:
    """The capabilities of the node of that index: its host's, and its type unless it is the default."""
    words = []
    kind = node_type(spec, index)
    if kind != DEFAULT:
        words.append(kind)
    if index in spec.hosts:
        words.extend(spec.hosts[index].capabilities)
    return tuple(dict.fromkeys(words))


def workdir(spec: ClusterSpec, index: int) -> str:
    """The value of WORKDIR on the node of that index."""
    host = spec.hosts.get(index)
    return host.workdir if host and host.workdir else WORKDIR


def holders(spec: ClusterSpec) -> dict[str, tuple[int, ...]]:
    """The indices of the nodes with each capability."""
    indexes: dict[str, tuple[int, ...]] = {}
    for index in spec.indexes:
        for word in capabilities(spec, index):
            indexes[word] = (*indexes.get(word, ()), index)
    return indexes


def may_run(spec: ClusterSpec, service: Service, index: int) -> bool:
    """Whether the service may run on the node of that index, as far as its own place is concerned."""
    if word := required_capability(service.on):
        return word in capabilities(spec, index)
    return service.failover or service.on == index


def by_name(spec: ClusterSpec) -> dict[str, frozenset[str]]:
    """The capabilities of each node, by its name."""
    return {node_name(index): frozenset(capabilities(spec, index)) for index in spec.indexes}


def names_of(spec: ClusterSpec, word: str) -> list[str]:
    """The names of the nodes that have the capability."""
    return [node_name(index) for index in holders(spec).get(word, ())]

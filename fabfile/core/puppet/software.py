"""The user's packages, users, files and classes as Hiera data for manifests/software.pp."""

import hashlib
import json
import posixpath
from typing import Any

from ...node.shared.contract import SERVED_ARCHIVES
from ..spec import replicas
from ..spec.capabilities import capabilities
from ..spec.cluster import ClusterSpec
from ..spec.node import node_name
from ..spec.software import KeptEntry, Kind
from ..spec.types import TYPES


def applies(spec: ClusterSpec, node_type: str, index: int) -> bool:
    """Whether the node of that index gets what is wanted for a type; empty: for all nodes."""
    return not node_type or node_type in capabilities(spec, index)


def by_node(spec: ClusterSpec) -> dict[str, dict[str, Any]]:
    """What each node gets, by its name; empty if the user wants nothing."""
    if not spec.software:
        return {}
    return {node_name(index): _of_node(spec, index) for index in spec.indexes}


def _of_node(spec: ClusterSpec, index: int) -> dict[str, Any]:
    needs = [need for need in spec.software.needs if applies(spec, need.type, index)]
    kept_files = [kept for kept in spec.software.files if applies(spec, kept.type, index)]

    def names(kind: Kind) -> list[str]:
        return list(dict.fromkeys(need.name for need in needs if need.kind == kind))

    files = {}
    for kept in kept_files:
        owner = "root" if kept.sudo else _login(spec, index)
        for entry in kept.entries:
            files[entry.path] = _attributes(entry) | {"owner": owner}
    return {
        "packages": names("package"),
        "users": names("user"),
        "classes": names("class"),
        "parents": sorted({posixpath.dirname(kept.path) for kept in kept_files}),
        "files": files,
    }


def _login(spec: ClusterSpec, index: int) -> str:
    host = spec.hosts.get(index)
    return (host.user or "root") if host else spec.user


def _attributes(entry: KeptEntry) -> dict[str, str]:
    """The attributes of a resource of the type `file`."""
    mode = f"{entry.mode:04o}"
    if entry.kind == "folder":
        return {"ensure": "directory", "mode": mode}
    if entry.kind == "link":
        return {"ensure": "link", "target": entry.content}
    return {"ensure": "file", "mode": mode, "source": f"{SERVED_ARCHIVES}{entry.content}"}


def digest(spec: ClusterSpec) -> str:
    """Identifies the software of all nodes; empty if there is none.  Adding a node does not change it."""
    software = spec.software
    if not software:
        return ""
    parts = [
        [(need.kind, need.name, need.type) for need in software.needs],
        [(kept.type, kept.sudo, [repr(entry) for entry in kept.entries]) for kept in software.files],
        software.code_sha256,
        spec.types,
    ]
    return hashlib.sha256(json.dumps(parts).encode()).hexdigest()[:16]


def needed_packages(spec: ClusterSpec) -> list[str]:
    """The packages of types, volumes and Redis, which the user may name, too.  Nodes know the others."""
    of_types = {TYPES[kind].unit.removesuffix(".service") for kind in spec.types if kind in TYPES}
    return sorted(of_types.union(replicas.packages(spec)))

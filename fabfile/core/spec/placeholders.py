"""Placeholders, which the node replaces when it starts a service.

    NODE      the node's name as a member of the cluster: node1
    FQDN      that name with the cluster's: node1.demo
    ADDRESS   the service's address if it has one, else the node's address in the cluster
    WORKDIR   the node's folder for data of services: /var/lib/sirikata-cluster/work
    PIDFILE   the service's PID file; a command with this word goes to the background by itself

They are replaced in the command line, in both probes and in the paths, but not in the values of variables:
wherever one is a whole word, with none of [A-Za-z0-9_] at either side.  A shell's variable, `$NODE` or
`${NODE}`, is left alone.  To pass such a word unchanged, let a shell combine it: /bin/sh -c 'exec
/usr/bin/program NO""DE'.
"""

from collections.abc import Mapping
from dataclasses import replace
from typing import Final

from ...node.shared.contract import NODE_REFERENCES
from ...node.shared.placeholders import PLACEHOLDER, pid_folder
from .node import Node
from .service import Service, ip_of

# The default folder; Puppet has the same (manifests/folders.pp).
WORKDIR = "/var/lib/sirikata-cluster/work"
# What takes as many bytes as anything that a placeholder stands for: the longest names of nodes and clusters,
# an IPv6 address with its interface, paths of usual names.
_LONG_PATH = ("/" + "x" * 50) * 5
WIDEST: Final[Mapping[str, str]] = {
    "PIDFILE": _LONG_PATH,
    "FQDN": f"node999.{'x' * 31}",
    "NODE": "node999",
    "ADDRESS": "x" * 55,
    "WORKDIR": _LONG_PATH,
}
MEANINGS: Final[Mapping[str, str]] = {
    "PIDFILE": "the path of its PID file",
    "FQDN": "the full name of its node",
    "NODE": "the name of its node",
    "ADDRESS": "its floating address, or else that of its node",
    "WORKDIR": "its node's folder for data",
}


def used(text: str) -> set[str]:
    """The placeholders in a text."""
    return set(PLACEHOLDER.findall(text))


def fill(text: str, values: Mapping[str, str]) -> str:
    """The text with the placeholders replaced; those without a value stay."""
    return PLACEHOLDER.sub(lambda match: values.get(match.group(), match.group()), text)


def as_references(text: str) -> str:
    """The text with a reference of `env-from` for each placeholder."""
    return fill(text, {word: f"{{{reference}}}" for reference, word in NODE_REFERENCES.items()})


def with_node_references(service: Service) -> Service:
    """The service that gets the same variables as this one would if `env` had placeholders."""
    filled = (
        {} if service.literal else {name: as_references(text) for name, text in service.env if used(text)}
    )
    env = [(name, text) for name, text in service.env if name not in filled]
    return replace(service, env=env, env_from=(*service.env_from, *filled.items()))


def values(service: Service, node: Node, cluster: str, workdir: str = WORKDIR) -> dict[str, str]:
    """The values of a service's placeholders on a node of a cluster of that name."""
    address = ip_of(service.address) or node.address
    known = {"NODE": node.name, "FQDN": node.certname(cluster), "ADDRESS": address, "WORKDIR": workdir}
    # Without a path, the resource agent chooses one for a command that uses PIDFILE.
    return known | {"PIDFILE": fill(service.pidfile, known) or f"{pid_folder(service.id)}/pid"}

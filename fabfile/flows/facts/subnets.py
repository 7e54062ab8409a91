"""The subnets of all nodes, from which clients may connect to a database wherever its primary is."""

import ipaddress
import re
from dataclasses import dataclass

from ...core.errors import ClusterError
from ...core.look import Question
from ...effects.store import files
from ..session import Session

_FILE = "subnets.json"
_ADDRESSES = Question("ip -oneline address", lambda done: dict(re.findall(r"inet6? (\S+)/(\d+)", done.out)))


@dataclass(frozen=True)
class _Subnets:
    by_node: dict[str, str]


def _stored(session: Session) -> dict[str, str]:
    path = session.store.folder / _FILE
    return files.read_document(path, _Subnets).by_node if path.exists() else {}


def known(session: Session) -> list[str]:
    """The subnets that save() has seen.  They include that of a node that is down, whose clients remain."""
    stored = _stored(session)
    return sorted({stored[name] for name in session.spec.node_names if name in stored})


def save(session: Session) -> None:
    """Store the subnet of each node that answers."""
    stored = _stored(session)
    nodes = session.running()
    answers = session.ask(nodes, _ADDRESSES)
    for node in nodes:
        lengths = answers[node.name]
        if not isinstance(lengths, ClusterError) and node.address in lengths:
            interface = ipaddress.ip_interface(f"{node.address}/{lengths[node.address]}")
            stored[node.name] = str(interface.network)
    files.write_document(session.store.folder / _FILE, _Subnets(stored))

"""How many copies of a service run, and whether several of them can share a node.

The option `copies` is empty, `all`, `promotable` or a number.  Pacemaker Explained, "Clones".
"""

from collections.abc import Collection, Iterator
from typing import Literal

from ..errors import Problem, named
from .agents import agent_of
from .service import Service, is_single
from .types import Holders, required_capability

# What Pacemaker has for a service.  A change of this replaces its processes.
#   primitive   one instance
#   anonymous   a clone with at most one copy on a node
#   unique      a clone whose copies have numbers, so that a node can run several
#   promotable  an anonymous clone with a leading copy
Resource = Literal["primitive", "anonymous", "unique", "promotable"]

# The options of which a node has only one for each service.
_ONE_ON_A_NODE = ("port", "publish", "expose", "open_ports", "address", "pidfile", "local_volumes")


def number(service: Service) -> int:
    """The number of copies that a service states; 0 if it states none."""
    return int(service.copies) if service.copies.isdecimal() else 0


def resource(service: Service) -> Resource:
    if not service.copies:
        return "primitive"
    if service.copies == "promotable":
        return "promotable"
    return "unique" if number(service) and not _exclusive_option(service) else "anonymous"


def most_on_a_node(service: Service, size: int) -> int:
    """The copies that one node of a cluster of that size gets after the loss of another one."""
    if resource(service) != "unique":
        return 1
    return -(-number(service) // max(size - 1, 1))


def _exclusive_option(service: Service) -> str:
    """The field by which two copies on one node would be in each other's way; empty if there is none."""
    if agent_of(service.command):
        return "command"
    fields = [field for field in _ONE_ON_A_NODE if getattr(service, field)]
    if not service.image:  # a container has ports of its own
        fields += [
            field for field in ("ready", "health") if getattr(service, field).startswith(("tcp:", "http://"))
        ]
    return fields[0] if fields else ""


def problems(service: Service, nodes: Collection[int], holders: Holders | None) -> Iterator[Problem]:
    """Why that number of copies cannot run on the nodes of those indexes."""
    if not number(service):
        return
    if service.beside:
        text = f"{named('beside')} would decide the number of its copies. Write 'all' for {named('copies')}"
        yield Problem(service.id, "beside", f"{text}, or leave one of them out")
    if isinstance(service.on, int) and service.failover and not is_single(service):
        text = f"{named('on')} prefers one node, but its copies spread over all: leave it out"
        yield Problem(service.id, "on", text)

    capability = required_capability(service.on)
    places = len((holders or {}).get(capability) or nodes)
    option = _exclusive_option(service)
    if option and number(service) > places:
        text = (
            f"{named('copies')} is {service.copies}, but a node can run only one copy, because of its"
            f" {named(option)}. Write at most {places} or 'all', or add a node"
        )
        yield Problem(service.id, "copies", text)

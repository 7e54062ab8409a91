"""The resource agents that need fencing.

A node that has lost the majority kills its single instances.  But what an agent sets up is no process that it
could kill, and only Pacemaker's stop ends it, for which there is no time limit without fencing.
"""

from collections.abc import Iterable

from ..errors import Problem, named
from ..spec.agents import agent_of, parameters
from ..spec.cluster import ClusterSpec
from ..spec.service import Service, is_single
from .configuration import can_fence

# They start no program and change no data, so a second instance does no harm.
_HARMLESS = (
    *("ocf:heartbeat:Delay", "ocf:heartbeat:Dummy", "ocf:pacemaker:Dummy", "ocf:pacemaker:Stateful"),
    *("ocf:heartbeat:IPaddr2", "ocf:heartbeat:IPv6addr"),
)
# How the `device` of Filesystem begins if it names a disk.  Any other is made for several nodes, as NFS is.
_DISKS = ("/dev/", "-L", "-U", "LABEL=", "UUID=")


def problems(spec: ClusterSpec, services: Iterable[Service]) -> list[Problem]:
    """A problem for each of the services whose agent could be active on two nodes after a split."""
    if can_fence(spec) or spec.size == 1:
        return []
    text = (
        f"{named('command')} is a resource agent, which could be active on two nodes at once and destroy its"
        f" data, because this cluster has no fencing. Set fencing up, bind it to one node with {named('on')}"
        f" and {named('failover')}, or run its program as a command, on a volume with `disk`"
    )
    return [Problem(service.id, "command", text) for service in services if _needs_fencing(service)]


def _needs_fencing(service: Service) -> bool:
    agent = agent_of(service.command)
    is_exclusive = is_single(service) or service.copies == "promotable"
    if not (agent.startswith("ocf:") and is_exclusive and service.failover):
        return False
    if agent == "ocf:heartbeat:Filesystem":
        return parameters(service.command).get("device", "").startswith(_DISKS)
    return agent not in _HARMLESS

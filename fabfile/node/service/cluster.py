"""Pacemaker's view of the cluster, for the rare operations of the agent that need it."""

from xml.etree import ElementTree

from ..commands import run
from ..shared import crm_mon

_TIMEOUT = 3  # seconds


def status() -> crm_mon.ClusterStatus | None:
    """None if Pacemaker does not answer."""
    sections = "--include=none,summary,options,nodes,resources,attributes"
    result = run("crm_mon", "--output-as=xml", "--inactive", sections, timeout=_TIMEOUT)
    try:
        return crm_mon.parse(result.out)
    except crm_mon.NoStatus:
        return None


def cib() -> ElementTree.Element | None:
    """None if Pacemaker does not answer."""
    result = run("cibadmin", "--query", timeout=_TIMEOUT)
    return ElementTree.fromstring(result.out) if result.ok else None


def members() -> set[str]:
    """The nodes that Corosync hears, which knows of a loss before the status does."""
    return set(run("crm_node", "--partition", timeout=_TIMEOUT).out.split())


def runs(cluster: crm_mon.ClusterStatus, service: str, node: str = "") -> bool:
    """Whether a service, or that copy of one, has started and has not failed, on that node or else on any."""
    for instance in cluster.resources:
        is_there = node in instance.nodes if node else bool(instance.nodes)
        is_meant = service in (instance.id, instance.instance)
        if is_meant and is_there and instance.role == "Started" and not instance.failed:
            return True
    return False

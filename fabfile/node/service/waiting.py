"""The waits of a start or a stop for other services, by the rules of order.py."""

import time

from ..commands import run
from ..shared.contract import STARTING_PREFIX, STOPPING_PREFIX
from .parameters import Service, parameter

# Seconds between two looks at the cluster.
_SHORTEST_PAUSE = 0.1
_LONGEST_PAUSE = 1.0
_NO_MATCH = 105  # cibadmin(8)
_MARKS = (
    "//transient_attributes//nvpair"
    f"[starts-with(@name,'{STARTING_PREFIX}') or starts-with(@name,'{STOPPING_PREFIX}')]"
)


def before_start(service: Service) -> None:
    """Wait until its former instance has ended, and the services that it starts after are ready."""
    if _is_calm():
        return
    from . import cluster, order  # slow to import

    has_had_predecessor = False
    pause = _SHORTEST_PAUSE
    while True:
        cib = cluster.cib()
        status = cluster.status()
        if cib is not None and status is not None:
            awaited = order.Relations(cib).before_start(service.name, parameter("CRM_meta_on_node"), status)
            has_had_predecessor |= service.name in awaited
            if not awaited and (not has_had_predecessor or order.is_fenced(status, cluster.members())):
                return
        time.sleep(pause)
        pause = min(1.2 * pause, _LONGEST_PAUSE)


def before_stop(service: Service) -> None:
    """Wait until the services that start after it have ended.  In doubt it stops: its node may be leaving."""
    if _is_calm():
        return
    from . import cluster, order

    pause = _SHORTEST_PAUSE
    while may_detach(service, is_stop=True):
        cib = cluster.cib()
        status = cluster.status()
        if cib is None or status is None:
            return
        if not order.Relations(cib).before_stop(service.name, parameter("CRM_meta_on_node"), status):
            return
        time.sleep(pause)
        pause = min(1.2 * pause, _LONGEST_PAUSE)


def may_detach(service: Service, *, is_stop: bool) -> bool:
    """Whether Pacemaker may take an operation for finished while it goes on."""
    from . import cluster, order

    cib = cluster.cib()
    if cib is None:
        return False
    relations = order.Relations(cib)
    if is_stop and (relations.is_shutting_down() or not run("systemctl", "is-active", "pacemaker").ok):
        return False
    return relations.may_detach(service.name)


def _is_calm() -> bool:
    """Whether no node has an operation in the background.  This is usual, and cheap to ask."""
    return run("cibadmin", "--query", "--xpath", _MARKS, timeout=3).code == _NO_MATCH

"""The node attribute that keeps a restart on its node: sirikata-stopped-ID, from a stop until the next start.

Each change of an attribute makes Pacemaker plan again.  A service that is stopped at that moment has lost
its stickiness, so a rule prefers the node with this attribute: fabfile/core/pacemaker/stickiness.py.
"""

import re

from ..commands import run
from ..shared.contract import STOPPED_PREFIX
from .parameters import Service, parameter

_TIMEOUT = 3  # seconds


def remember(service: Service) -> None:
    """Before a stop.  A service that is told to stay stopped may be removed, and must leave nothing."""
    if parameter("CRM_meta_clone") or service.instance != service.name:
        return
    halt = f"//primitive[@id='{service.name}']/meta_attributes/nvpair[@name='target-role'][@value='Stopped']"
    if not run("cibadmin", "--query", "--xpath", halt, timeout=_TIMEOUT).ok:
        run("attrd_updater", _name(service), "--update=1", timeout=_TIMEOUT)


def forget(service: Service) -> None:
    """Before a start, on whichever node."""
    if parameter("CRM_meta_clone"):
        return
    values = run("attrd_updater", _name(service), "--query", "--all", timeout=_TIMEOUT).out
    for node in re.findall(r'host="([^"]+)" value="1"', values):
        run("attrd_updater", _name(service), f"--node={node}", "--delete", timeout=_TIMEOUT)


def _name(service: Service) -> str:
    return f"--name={STOPPED_PREFIX}{service.name}"

"""The single instances and jobs that another node would start without fencing this one first."""

import os
from collections.abc import Iterable
from contextlib import suppress
from xml.etree import ElementTree

from .. import files
from ..commands import run
from ..guard import units
from ..proxy.stopped import CONFIGURATION
from ..schedule import timer
from ..service.parameters import Service

_OPTIONS = "configuration/crm_config/*"
_TRUE = ("true", "on", "yes", "y", "1")
_TIMEOUT = 2  # seconds


def movable(cib: ElementTree.Element, node: str) -> list[str]:
    """Their ids.  With fencing there are none, and in maintenance nothing moves."""
    if is_fenced(cib) or _is_set(cib, _OPTIONS, "maintenance-mode"):
        return []
    if _is_set(cib, f"configuration/nodes/node[@uname='{node}']/*", "maintenance"):
        return []

    ids = []
    for primitive in cib.iterfind("configuration/resources/primitive[@provider='sirikata'][@type='service']"):
        name = primitive.get("id", "")
        is_bound = cib.find(f"configuration/constraints/rsc_location[@id='{name}.pinned']") is not None
        is_managed = _is_set(primitive, "meta_attributes", "is-managed", default=True)
        if is_managed and not is_bound and not _is_set(primitive, "meta_attributes", "maintenance"):
            ids.append(name)
    return ids


def is_fenced(cib: ElementTree.Element) -> bool:
    """Whether Pacemaker cuts the power of a lost node before it starts anything elsewhere."""
    return _is_set(cib, _OPTIONS, "stonith-enabled", default=True)


def _is_set(parent: ElementTree.Element, path: str, name: str, *, default: bool = False) -> bool:
    pair = parent.find(f"{path}/nvpair[@name='{name}']")
    return default if pair is None else pair.get("value", "").lower() in _TRUE


def saved_cib() -> ElementTree.Element:
    """The configuration on the disk, which is there also while Pacemaker hangs; empty on a new node."""
    try:
        return ElementTree.parse(CONFIGURATION).getroot()
    except (OSError, ElementTree.ParseError):
        return ElementTree.Element("cib")


def end(ids: Iterable[str]) -> list[str]:
    """Kill those that run here, and stop their timers.  Returns their ids."""
    running = units.processes()
    ended = []
    timers = []
    is_pacemaker_unaware = False
    for service in map(Service, ids):
        has_timer = os.path.exists(timer.parameters_file(service.name))
        if has_timer:
            files.remove(timer.parameters_file(service.name))
            timers.append(timer.timer_unit(service))
        # A stop removes this file first.  With it, the end would be reported as a failure.
        is_pacemaker_unaware |= has_timer or os.path.exists(service.running_file)
        files.remove(service.running_file)
        if service.unit in running:
            with suppress(OSError):  # it has just ended
                units.kill(service.unit)
        if has_timer or service.unit in running:
            ended.append(service.name)

    if is_pacemaker_unaware:
        # It would report them to the majority, which stops both instances of a service that runs twice.
        # systemd starts it again, and it takes the copies of services as it finds them.
        run("systemctl", "kill", "--signal=KILL", "pacemaker.service", timeout=_TIMEOUT)
    if timers:
        run("systemctl", "stop", "--no-block", "--", *timers, timeout=_TIMEOUT)
    return ended

"""The single instances and jobs that another node would start without fencing this one first."""

import os
from collections.abc import Collection, Iterable, Sequence
from contextlib import suppress
from xml.etree import ElementTree

from .. import files
from ..commands import run
from ..guard import units
from ..proxy import copies
from ..proxy.stopped import CONFIGURATION
from ..schedule import timer
from ..service.order import has_one_copy
from ..service.parameters import Service
from ..shared.contract import INSTANCE_SEPARATOR

_OPTIONS = "configuration/crm_config/*"
_TRUE = ("true", "on", "yes", "y", "1")
_TIMEOUT = 2  # seconds


def movable(cib: ElementTree.Element, node: str) -> list[str]:
    """Their ids.  With fencing there are none, and in maintenance nothing moves."""
    return [
        primitive.get("id", "")
        for primitive in _movable(cib, node, "[@provider='sirikata'][@type='service']")
    ]


def movable_units(cib: ElementTree.Element, node: str) -> list[str]:
    """Likewise, the units of the services whose command is `systemd:UNIT`."""
    return [
        primitive.get("type", "")
        for primitive in _movable(cib, node, "[@class='systemd']")
        # Resources of other tools lack this set, and are left to Pacemaker.
        if primitive.find(f"instance_attributes[@id='{primitive.get('id')}.parameters']") is not None
    ]


def _movable(cib: ElementTree.Element, node: str, condition: str) -> list[ElementTree.Element]:
    if is_fenced(cib) or _is_set(cib, _OPTIONS, "maintenance-mode"):
        return []
    if _is_set(cib, f"configuration/nodes/node[@uname='{node}']/*", "maintenance"):
        return []

    primitives = []
    for primitive in _single_instances(cib, condition):
        name = primitive.get("id", "")
        is_bound = cib.find(f"configuration/constraints/rsc_location[@id='{name}.pinned']") is not None
        is_managed = _is_set(primitive, "meta_attributes", "is-managed", default=True)
        if is_managed and not is_bound and not _is_set(primitive, "meta_attributes", "maintenance"):
            primitives.append(primitive)
    return primitives


def _single_instances(cib: ElementTree.Element, condition: str) -> list[ElementTree.Element]:
    """The resources without copies, and those with `copies: 1`."""
    clones = [clone for clone in cib.iterfind("configuration/resources/clone") if has_one_copy(clone)]
    parents = [*cib.iterfind("configuration/resources"), *clones]
    return [primitive for parent in parents for primitive in parent.iterfind(f"primitive{condition}")]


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


def end(ids: Iterable[str], other_units: Sequence[str]) -> list[str]:
    """Kill those services and units that run here, and stop the timers of jobs.  Returns their names."""
    running = units.processes()
    services = _instances(ids, running)
    ended = []
    jobs = []
    is_pacemaker_unaware = False
    for service in services:
        has_timer = os.path.exists(timer.parameters_file(service.name))
        if has_timer:
            files.remove(timer.parameters_file(service.name))
            jobs.append(service)
        # A stop removes this file first.  With it, the end would be reported as a failure.
        is_pacemaker_unaware |= has_timer or os.path.exists(service.running_file)
        files.remove(service.running_file)
        own_units = running.keys() & {service.unit, files.read_text(timer.unit_file(service.name))}
        for unit in own_units:
            with suppress(OSError):  # it has just ended
                units.kill(unit)
        if has_timer or own_units:
            ended.append(service.name)

    states = _states(other_units)
    if states:
        run("systemctl", "kill", "--signal=KILL", "--", *states, timeout=_TIMEOUT)
        is_pacemaker_unaware |= set(states.values()) != {"deactivating"}

    if is_pacemaker_unaware:
        _restart_pacemaker(services, jobs)
    if to_stop := [*map(timer.timer_unit, jobs), *states]:
        run("systemctl", "stop", "--no-block", "--", *to_stop, timeout=_TIMEOUT)
    _forget(services)
    return [*ended, *states]


def forget_ended(ids: Iterable[str]) -> None:
    """Take those services out of the proxy that do not run here."""
    running = units.processes()
    _forget(service for service in _instances(ids, running) if service.unit not in running)


def _instances(ids: Iterable[str], running: Collection[str]) -> list[Service]:
    """The only copy of a service without a port has the number 0."""
    numbered = [Service(f"{name}{INSTANCE_SEPARATOR}0") for name in ids]
    return [copy if copy.unit in running else Service(copy.name) for copy in numbered]


def _forget(services: Iterable[Service]) -> None:
    """Pacemaker does not stop a service that it finds ended, so the proxies would keep choosing this node."""
    for service in services:
        if copies.is_known(service.name):
            copies.end(service.name)


def _restart_pacemaker(services: Iterable[Service], jobs: Iterable[Service]) -> None:
    """It would report the services to the majority, which stops both instances of one that runs twice.

    systemd starts it again, and it takes the copies of services as it finds them.
    """
    # These would delay that start, while they try to record the end of their runs.
    runners = [f"sirikata-job@{job.name}.service" for job in jobs]
    run("systemctl", "kill", "--signal=KILL", "pacemaker.service", *runners, timeout=_TIMEOUT)
    for service in services:
        # Its worker has ended with Pacemaker.  A probe would take the mark for an instance that has failed.
        files.remove(f"{service.file_prefix}.starting")


def _states(names: Sequence[str]) -> dict[str, str]:
    """The state of each of those units that may have processes: systemctl(1), `is-active`."""
    states = run("systemctl", "is-active", "--", *names, timeout=_TIMEOUT).out.split() if names else []
    return {
        name: state for name, state in zip(names, states, strict=False) if state not in ("inactive", "failed")
    }

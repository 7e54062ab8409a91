"""Watch a cluster: report its changes, and replace lost machines."""

import time
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from ..core.errors import ClusterError, NotFound
from ..core.pacemaker.views import NodeView, ServiceView
from ..core.spec.absence import absent, absent_master
from ..core.spec.cluster import ClusterSpec
from ..core.spec.node import Node
from ..effects.changes import begin
from .session import Session
from .status import Status, status

AGAIN = 60.0  # seconds between a failed repair and the next attempt


@dataclass(frozen=True, kw_only=True)
class Event:
    """A change: of a node, a service or the cluster itself, with its new state."""

    subject: str
    text: str


# The state of each node and service, and of the cluster itself: by kind and name.
Facts = Mapping[tuple[str, str], str]


def events(
    look: Callable[[], Session], repair: Callable[[], Sequence[str]] | None, every: float
) -> Iterator[Event]:
    """The initial state, then each change, checked every `every` seconds; never ends.

    look    opens the cluster again, since other commands may have changed it
    repair  replaces lost machines; returns the changes.  None: they are only reported

    If the cluster cannot be checked or repaired, that is an event, followed by another attempt.  Raises
    NotFound if the cluster was destroyed, and ClusterError if all of its machines are gone.
    """
    before: Facts = {}
    not_before = 0.0
    while True:
        now, gone = _look(look, before)
        yield from changes(before, now)
        before = now
        if not (gone and repair and time.monotonic() >= not_before):
            begin()  # a dry run looks once
            time.sleep(every)
            continue
        name = look().spec.name
        yield Event(subject=name, text=f"replacing {', '.join(gone)}")
        try:
            changed = repair()
        except ClusterError as error:
            not_before = time.monotonic() + AGAIN
            why = "; ".join([str(error), *getattr(error, "__notes__", ())])  # for example its costs
            yield Event(subject=name, text=f"repair failed, trying again in {AGAIN:.0f} s: {why}")
        else:
            yield Event(subject=name, text=f"repaired: {'; '.join(changed) or 'no changes'}")


def _look(look: Callable[[], Session], before: Facts) -> tuple[Facts, list[str]]:
    """The state of everything, and the names of the lost machines.

    Anything that cannot be checked keeps its state from `before`: silence says nothing about it.
    """
    session = look()
    name = session.spec.name
    try:
        machines = session.machines()
        found = status(session)
    except NotFound:
        raise
    except ClusterError as error:
        return {**before, ("", name): f"cannot be checked: {error}"}, []
    gone = lost(session.spec, machines)
    if not any(not node.gone for node in machines):
        raise ClusterError(
            f"no machine of {name!r} exists, and it is unknown whether they were terminated on purpose. To"
            f" boot them: fab up {name}"
        )
    if found.quorate is None and before:
        # The provider still knows which machines do not run.
        off = {("node", node.name): _node(node) for node in found.nodes if node.machine != "running"}
        return {**before, ("", name): "no node responds", **off}, gone
    if found.fenced is None:
        # Pacemaker runs nowhere, and only it knows its resources and their problems.
        unknown = {key: "unknown" for key in before if key[0] == "service"}
        return {**before, **unknown, **facts(found)}, gone
    return facts(found), gone


def lost(spec: ClusterSpec, machines: Sequence[Node]) -> list[str]:
    """The specified machines that do not exist, including the Puppet master."""
    own = absent_master(spec, machines)
    return [node.name for node in [*([own] if own else []), *absent(spec, machines)] if node.gone]


def facts(found: Status) -> Facts:
    """The state of the cluster, its nodes and its services, and each problem, as texts."""
    quorum = {True: "quorate", False: "no quorum", None: "no node responds"}[found.quorate]
    return {
        ("", found.name): f"{quorum}, coordinator {found.coordinator or 'none'}",
        **{("node", node.name): _node(node) for node in found.nodes},
        **{("service", service.id): _service(service) for service in found.services},
        **{("problem", problem): problem for problem in found.problems},
    }


def _node(node: NodeView) -> str:
    machine = "" if node.machine == "running" else f", its machine is {node.machine}"
    return f"{node.member}{machine}" + (f" ({node.reason})" if node.reason else "")


def _service(service: ServiceView) -> str:
    return service.state + (f" on {service.node}" if service.node else "")


def changes(before: Facts, now: Facts) -> list[Event]:
    """The differences from the earlier state, in order; then what no longer exists."""
    events = [
        Event(subject="problem" if kind == "problem" else name, text=text)
        for (kind, name), text in now.items()
        if before.get((kind, name)) != text
    ]
    for (kind, name), text in before.items():
        if (kind, name) not in now:
            over = Event(subject="solved", text=text) if kind == "problem" else None
            events.append(over or Event(subject=name, text="no longer exists"))
    return events

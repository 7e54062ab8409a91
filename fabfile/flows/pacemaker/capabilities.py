"""The nodes' capabilities: copied from the specification to the cluster's configuration."""

from functools import partial

from ...core.pacemaker import attributes
from ...core.pacemaker.attributes import Capabilities, differences, parse_capabilities
from ...core.spec.capabilities import by_name
from ...core.spec.cluster import ClusterSpec
from ..facts import pacemaker
from ..phase import Operation, Phase
from ..session import Session
from . import configuration


def reconcile_capabilities(session: Session, wanted: Capabilities) -> list[str]:
    """Set the capabilities of those nodes, by name, if the cluster knows them.  Returns the changes.

    Other nodes, whose Puppet agent may not have run yet, are not changed.
    """
    known = gather(session)
    present = {name: has for name, has in known.items() if name in wanted}
    changed = differences(wanted, present)
    if changed:
        _set(session, wanted)
    return [
        f"{name} {'now has' if gained else 'no longer has'} the capability {word}"
        for name, word, gained in changed
    ]


def gather(session: Session) -> Capabilities:
    return parse_capabilities(pacemaker.cib(session, session.running()))


def plan(spec: ClusterSpec, present: Capabilities) -> list[Operation]:
    wanted = by_name(spec)
    steps = attributes.steps(wanted, {name: words for name, words in present.items() if name in wanted})
    return [Operation(steps, partial(_set, wanted=wanted))]


def _set(session: Session, wanted: Capabilities) -> None:
    configuration.change(session, lambda cib: attributes.set_capabilities(cib, wanted), seconds=0)


PHASE = Phase(questions=pacemaker.questions, gather=gather, plan=plan)

"""The nodes' capabilities: copied from the specification to the cluster's configuration."""

from collections.abc import Sequence

from ...core.pacemaker import attributes
from ...core.pacemaker.attributes import Capabilities, differences, parse_capabilities
from ...core.preview import Step
from ...core.spec.capabilities import by_name
from ...core.spec.cluster import ClusterSpec
from ..facts import pacemaker
from ..phase import Phase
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
        configuration.change(session, lambda cib: attributes.set_capabilities(cib, wanted), seconds=0)
    return [
        f"{name} {'now has' if gained else 'no longer has'} the capability {word}"
        for name, word, gained in changed
    ]


def gather(session: Session) -> Capabilities:
    return parse_capabilities(pacemaker.cib(session, session.running()))


def plan(spec: ClusterSpec, present: Capabilities) -> list[Step]:
    wanted = by_name(spec)
    return attributes.steps(wanted, {name: words for name, words in present.items() if name in wanted})


def apply(session: Session, steps: Sequence[Step]) -> list[str]:
    return reconcile_capabilities(session, by_name(session.spec))


PHASE = Phase(questions=pacemaker.questions, gather=gather, plan=plan, apply=apply)

"""The nodes' capabilities: copied from the specification to the cluster's configuration."""

from ...core.pacemaker import attributes
from ...core.pacemaker.attributes import Capabilities, differences, parse_capabilities
from ..facts import pacemaker
from ..session import Session
from . import configuration


def reconcile_capabilities(session: Session, wanted: Capabilities) -> list[str]:
    """Set the capabilities of those nodes, by name, if the cluster knows them.  Returns the changes.

    Other nodes, whose Puppet agent may not have run yet, are not changed.
    """
    known = parse_capabilities(pacemaker.cib(session, session.running()))
    present = {name: has for name, has in known.items() if name in wanted}
    changed = differences(wanted, present)
    if changed:
        configuration.change(session, lambda cib: attributes.set_capabilities(cib, wanted), seconds=0)
    return [
        f"{name} {'now has' if gained else 'no longer has'} the capability {word}"
        for name, word, gained in changed
    ]

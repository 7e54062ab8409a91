"""Remove the services that a smaller world does not need, before the others start with their new settings.

One change would not do: a stopped space stays in the server map, and an object host that meets it there does
not try another one.
"""

from collections.abc import Sequence
from dataclasses import replace

from ...core.preview import Step
from ...core.services import change
from ...core.services.steps import Remove
from ...effects import changes
from ..facts import pacemaker
from ..pacemaker import configuration, quorum, settling
from ..services import reconcile
from ..session import Session


def remove(session: Session, ids: Sequence[str]) -> None:
    """Remove services.  Those that start after them stay stopped, until they are applied again.

    May be interrupted and repeated.  Raises ClusterError.
    """
    settling.require_free(session, quorum.require(session), ids)
    present = pacemaker.services(session, session.running())

    services = []
    stops = []
    removals = []
    for service in session.spec.services:
        after = tuple(other for other in service.after if other not in ids)
        services.append(replace(service, after=after))
        if service.id in ids:
            is_configured = service.id in present
            removals.append(
                Remove(
                    service.id, "stop and remove", (), "delete", service=service, is_configured=is_configured
                )
            )
        elif after != service.after:
            stops.append(Step(service.id, "stop until the others have changed", effect="restart"))

    changes.announce(*stops, *removals)
    unordered = replace(session.spec, services=tuple(services))
    if changes.active():
        session.save_spec(unordered)
        reconcile._simulate_steps(session, removals)
        return

    dependents = [step.subject for step in stops]
    configuration.change(session, lambda cib: change.halt(cib, dependents), seconds=0)
    session.save_spec(unordered)
    reconcile.take_steps(session, removals)

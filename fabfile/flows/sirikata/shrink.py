"""Remove the services that a smaller world does not need, before the others start with their new settings.

One change would not do: a stopped space stays in the server map, and an object host that meets it there does
not try another one.
"""

from collections.abc import Sequence
from dataclasses import replace

from ...core.preview import Step
from ...core.services import change
from ...effects import changes
from ..facts import pacemaker
from ..pacemaker import configuration, quorum, settling
from ..services import running
from ..session import Session


def remove(session: Session, ids: Sequence[str]) -> Session:
    """Remove services.  Those that start after them stay stopped, until they are applied again.

    May be interrupted and repeated.  Raises ClusterError.
    """
    settling.require_free(session, quorum.require(session), ids)
    present = pacemaker.services(session, session.running())
    leaving = [present[service_id] for service_id in ids if service_id in present]

    remaining = []
    dependents = []
    for service in session.spec.services:
        if service.id in ids:
            continue
        after = tuple(other for other in service.after if other not in ids)
        remaining.append(replace(service, after=after))
        if after != service.after:
            dependents.append(service.id)

    def stop_and_remove() -> None:
        configuration.change(session, lambda cib: change.halt(cib, dependents), seconds=0)
        if leaving:
            running.put(session, [], leaving)

    steps = [
        Step(service_id, "stop until the others have changed", effect="restart") for service_id in dependents
    ]
    steps += [Step(service_id, "stop and remove", effect="delete") for service_id in ids]
    changes.do(stop_and_remove, *steps)
    changes.leave_services(session.spec.name, ids)
    return session.save_spec(replace(session.spec, services=tuple(remaining)))

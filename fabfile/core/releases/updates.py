"""Which changes of services are deployments, which are watched and may be undone."""

from collections.abc import Collection
from dataclasses import replace

from ..errors import Problem
from ..pacemaker.cib import agent_parameters
from ..services.difference import Plan, differing
from ..services.rolling import is_switched
from ..spec.cluster import ClusterSpec
from ..spec.service import Service
from .history import with_settings


def postponed(plan: Plan, spec: ClusterSpec, unfinished: Collection[str]) -> tuple[Plan, list[Service]]:
    """A plan without deployments, and the services to switch after it.

    These get their new places and relations at once, since those may refer to services that come or go.
    `unfinished`: the ids of services whose copies have different parameters.
    """
    changes = {change.after.id: change for change in plan.changed}
    switched = []
    wanted = []
    for service in plan.wanted:
        saved = spec.service(service.id)
        change = changes.get(service.id)
        present = change.before if change else service
        is_running = service not in plan.added and not (change and change.halted)
        may_switch = saved and is_running and is_switched(saved, service) and is_switched(present, service)
        # After an interruption, the cluster may have settings that were never saved.
        restarts = service.id in unfinished or (change and change.restarts)
        if not (saved and may_switch and (restarts or agent_parameters(saved) != agent_parameters(service))):
            wanted.append(service)
            continue

        switched.append(service)
        wanted.append(with_settings(service, saved))
        placed = with_settings(service, present)
        if change and differing(present, placed):
            changes[service.id] = replace(change, after=placed)
        else:
            changes.pop(service.id, None)
    return replace(plan, wanted=tuple(wanted), changed=tuple(changes.values())), switched


def problems(plan: Plan) -> list[Problem]:
    """The deployments that could not be undone, since the same plan replaces their resources."""
    found = []
    for change in plan.changed:
        is_deployment = change.before.release and change.after.release not in ("", change.before.release)
        if is_deployment and not is_switched(change.before, change.after):
            text = (
                "its release changes together with its copies, address or data, so a failure could not be"
                " undone. First deploy the source (fab service.deploy), then apply the rest"
            )
            found.append(Problem(change.after.id, "source", text))
    return found

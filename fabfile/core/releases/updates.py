"""Which changes of services are deployments, which are watched and may be undone."""

from collections.abc import Collection
from dataclasses import replace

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
        restarts = (change and change.restarts and not change.halted) or service.id in unfinished
        present = change.before if change else service
        if not (saved and restarts and is_switched(saved, service) and is_switched(present, service)):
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

"""The phase of services: Pacemaker has each service of the specification, with its options and its data.

Services that the specification lacks stay, and so do stops that a user has requested.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ...core.pacemaker.constraints import follow_promotions
from ...core.preview import Step
from ...core.services import change, difference
from ...core.spec.cluster import ClusterSpec
from ...core.spec.relations import in_start_order
from ...core.spec.service import Service
from ..facts import pacemaker
from ..machines import kept
from ..pacemaker import configuration, quorum, settling
from ..phase import Phase
from ..session import Session
from . import addresses, running


@dataclass(frozen=True)
class Facts:
    """The services in Pacemaker's configuration.

    saved     the ids of those whose data are saved on this host
    roleless  the ids of those whose relations a standby satisfies
    """

    present: Mapping[str, Service]
    saved: Sequence[str] = ()
    roleless: Sequence[str] = ()


def gather(session: Session) -> Facts:
    services = session.spec.services
    if not services:
        return Facts({})
    saved = [service.id for service in services if service.data and kept.path(session, service).exists()]
    roleless = change.satisfied_by_standbys(pacemaker.cib(session, session.running()))
    return Facts(pacemaker.services(session, session.running()), saved, sorted(roleless))


def compare(services: Sequence[Service], present: Mapping[str, Service]) -> difference.Plan:
    """The services that Pacemaker lacks, or has with other options, in the order of their start."""
    return difference.plan(in_start_order(services), present, known=())


def plan(spec: ClusterSpec, facts: Facts) -> list[Step]:
    steps = [Step(service_id, "restore its data") for service_id in facts.saved]
    steps += [Step(service_id, "relate it to the promoted copy") for service_id in facts.roleless]
    return steps + compare(spec.services, facts.present).steps()


def apply(session: Session, steps: Sequence[Step]) -> list[str]:
    facts = gather(session)
    differences = compare(session.spec.services, facts.present)
    halted = change.halted(pacemaker.cib(session, session.running()))
    updated = [service.after.id for service in differences.changed]
    if updated:
        settling.require_free(session, quorum.require(session), updated)

    changed = kept.restore(session) if facts.saved else []
    if facts.roleless:
        configuration.change(session, follow_promotions, seconds=settling.seconds_for(session.spec.services))
        changed += [f"related {service_id} to the promoted copy" for service_id in facts.roleless]
    if differences.empty:
        return changed

    status = running.put(session, differences.touched, keep_stopped=halted)
    for service in differences.touched:
        if service.id not in halted:
            running.require_running(session, status, service.id)
    if updated:
        addresses.release(session, [service.before for service in differences.changed])

    changed += [f"started the service {service.id}" for service in differences.added]
    changed += [f"restored the options of the service {service_id}" for service_id in updated]
    return changed


PHASE = Phase(questions=pacemaker.questions, gather=gather, plan=plan, apply=apply)

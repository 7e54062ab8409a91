"""The phase of services: Pacemaker has each service of the specification, with its options.

Services that the specification lacks stay, and so do stops that a user has requested.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ...core.look import Question
from ...core.pacemaker.constraints import follow_promotions
from ...core.postgresql.resources import configured
from ...core.preview import Step
from ...core.releases.updates import postponed
from ...core.services import change, difference, rolling
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.spec.relations import in_start_order, needed, needed_by
from ...core.spec.service import Service
from ..facts import pacemaker, requirements
from ..pacemaker import configuration, quorum, settling
from ..phase import Phase
from ..session import Session
from . import addresses, running, switch


@dataclass(frozen=True)
class Facts:
    """The services in Pacemaker's configuration.

    roleless  the ids of those whose relations a standby satisfies
    mixed     the ids of those whose copies an interrupted deployment has left with different settings
    """

    present: Mapping[str, Service]
    roleless: Sequence[str] = ()
    mixed: Sequence[str] = ()


def questions(session: Session, node: Node) -> list[Question[Any]]:
    asked = pacemaker.questions(session, node)
    # For the status at the end of `up`.
    if node.role == "node" and (session.spec.services or session.spec.software):
        asked.append(requirements.question(session, node))
    return asked


def gather(session: Session) -> Facts:
    services = session.spec.services
    if not services:
        return Facts({})
    cib = pacemaker.cib(session, session.running())
    roleless = change.satisfied_by_standbys(cib)
    mixed = rolling.unfinished(cib).intersection(service.id for service in services)
    return Facts(pacemaker.services(session, session.running()), sorted(roleless), sorted(mixed))


def compare(services: Sequence[Service], present: Mapping[str, Service]) -> difference.Plan:
    """The services that Pacemaker lacks, or has with other options, in the order of their start."""
    return difference.plan(in_start_order(services), present, known=())


def plan(spec: ClusterSpec, facts: Facts) -> list[Step]:
    steps = [Step(service_id, "relate it to the promoted copy") for service_id in facts.roleless]
    steps += [
        Step(service_id, "give all its copies the same release and settings") for service_id in facts.mixed
    ]
    return steps + compare(spec.services, facts.present).steps()


def apply(session: Session, steps: Sequence[Step]) -> list[str]:
    facts = gather(session)
    differences = compare(_startable(session), facts.present)
    halted = change.halted(pacemaker.cib(session, session.running()))
    updated = [service.after.id for service in differences.changed]
    if updated:
        settling.require_free(session, quorum.require(session), updated)

    changed = []
    if facts.roleless:
        configuration.change(session, follow_promotions, seconds=settling.seconds_for(session.spec.services))
        changed += [f"related {service_id} to the promoted copy" for service_id in facts.roleless]
    _, switched = postponed(differences, session.spec, set(facts.mixed) - halted)
    switched = [service for service in switched if _has_its_relations(service, facts)]
    rest = tuple(other for other in differences.changed if other.after not in switched)
    differences = replace(differences, changed=rest)
    for service in switched:
        with session.report.step(f"restore the release and the settings of {service.id}"):
            switch.back(session, service)
        running.require_running(session, quorum.require(session), service.id)
        changed.append(f"restored the release and the settings of {service.id}")
    if differences.empty:
        return changed

    updated = [service.after.id for service in differences.changed]

    status = running.put(session, differences.touched, keep_stopped=halted)
    for service in differences.touched:
        if service.id not in halted:
            running.require_running(session, status, service.id)
    if updated:
        addresses.release(session, [service.before for service in differences.changed])

    changed += [f"started the service {service.id}" for service in differences.added]
    changed += [f"restored the options of the service {service_id}" for service_id in updated]
    return changed


def _startable(session: Session) -> list[Service]:
    """The services, except those that refer to a database which Pacemaker lacks: it would refuse them all."""
    spec = session.spec
    cib = pacemaker.cib(session, session.running())
    lost = [database_id for database_id in spec.database_ids if not configured(cib, database_id)]
    blocked = {service_id for database_id in lost for service_id in needed_by(database_id, spec.services)}
    if not blocked:
        return list(spec.services)
    return [service for service in spec.services if blocked.isdisjoint(needed(service.id, spec.services))]


def _has_its_relations(service: Service, facts: Facts) -> bool:
    """Whether Pacemaker knows all that a service refers to; else they have to be added in one change."""
    return {*service.after, *service.beside, *service.apart_from} <= facts.present.keys()


PHASE = Phase(questions=questions, gather=gather, plan=plan, apply=apply)

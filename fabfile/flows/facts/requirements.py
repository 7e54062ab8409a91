"""What nodes lack for the services and the software of the specification."""

from collections.abc import Sequence
from functools import partial

from ...core.errors import ClusterError
from ...core.look import Question
from ...core.puppet import software
from ...core.services import requirements
from ...core.services.requirements import lack
from ...core.spec.capabilities import may_run, workdir
from ...core.spec.node import Node
from ...core.spec.placeholders import values
from ...core.spec.service import Service
from ..session import Session
from . import pacemaker


def needs_on(session: Session, service: Service, node: Node) -> dict[str, str]:
    """The requirements of a service on a node; none if it may not run there."""
    if not may_run(session.spec, service, node.index):
        return {}
    filled = values(service, node, session.spec.name, workdir(session.spec, node.index))
    return requirements.needs(service, filled)


def question(session: Session, node: Node) -> Question[frozenset[str]]:
    """What a node lacks for the services and the software of the specification."""
    needs = {need for service in session.spec.services for need in needs_on(session, service, node)}
    if digest := software.digest(session.spec):
        needs.add(f"software {digest}")
    return requirements.lacking(needs)


def shortcomings(session: Session, nodes: Sequence[Node]) -> list[str]:
    """Why services could not run on some of those nodes, as sentences.  Silent nodes are left out."""
    spec = session.spec
    if not (spec.services or spec.software):
        return []
    answers = session.ask(nodes, partial(question, session), pacemaker.STATUS, pacemaker.CIB, pacemaker.UNITS)
    repair = f". To repair it: fab up {spec.name}"

    lines = []
    for node in nodes:
        missing = answers[node.name]
        if isinstance(missing, ClusterError) or not missing:
            continue
        if any(need.startswith("software ") for need in missing):
            lines.append(f"{node.name} has {lack('software')}, which services may need{repair}")
        for service in spec.services:
            needs = needs_on(session, service, node)
            unmet = [need for need in needs if need in missing and needs[need] != "cpu"]
            if unmet and not _is_superseded(session, service):
                remedy = repair if unmet[0] in requirements.staged(service) else ""
                lines.append(f"{service.id} cannot run on {node.name}, which has {lack(unmet[0])}{remedy}")
    return lines


def _is_superseded(session: Session, service: Service) -> bool:
    """Whether the cluster has another release or other secrets, as after a deployment by a colleague."""
    cib = pacemaker.cib_if_formed(session)
    configured = pacemaker.parsed(session, cib, session.members()).get(service.id) if cib else None
    return configured is not None and requirements.staged(configured) != requirements.staged(service)

"""Start the services that take requests over, then switch the routes: core/services/handover.py."""

import xml.etree.ElementTree as ET
from collections.abc import Sequence

from ...core.errors import ClusterError
from ...core.preview import Step, of_kind
from ...core.report import listed
from ...core.services import trial
from ...core.services.attempts import nodes_running
from ...core.services.handover import routes_meanwhile
from ...core.services.steps import Add, Change, Handover, Save, Switch
from ...core.spec.routes import routes_of
from ...core.spec.service import Service
from ..pacemaker import addresses, quorum
from ..proxy import routing
from ..releases import secrets
from ..session import Session
from . import failures, running, switch


def execute(session: Session, steps: Sequence[Step], unsaved: secrets.Unsaved) -> None:
    """Take the steps on trial, and lead the requests to their services.  No service is saved.

    Raises ClusterError if one does not become ready, after those steps were undone.
    """
    handovers = of_kind(steps, Handover)
    if not handovers:
        return
    tried = [step for step in of_kind(steps, Save) if step.on_trial]
    wanted = {service.id: service for service in session.spec.services}
    wanted |= {step.subject: step.service for step in of_kind(steps, Save)}
    begun: list[Save] = []
    try:
        _start(session, tried, begun)
        _require_running(session, [wanted[step.subject] for step in handovers if not step.interrupts])
    except ClusterError as error:
        lines = [str(error), _undo(session, begun, handovers)]
        services = [step.service for step in tried]
        raise ClusterError(secrets.masked(session, "\n".join(lines), services, unsaved)) from error
    routing.route(
        session, routes_meanwhile(session.spec.services, steps, are_passed=True), coming=list(wanted.values())
    )


def _start(session: Session, tried: Sequence[Save], begun: list[Save]) -> None:
    """Start the services, and watch that they stay up.  `begun` gets each step before it is taken."""
    added = of_kind(tried, Add)
    changed = of_kind(tried, Change)
    services = [*(step.service for step in added), *(step.configured for step in changed)]
    if services:
        before = {service.id: switch.read_activity(session, service) for service in services}
        begun += [*added, *changed]
        _put(session, services, added)
        _require_running(session, services)
        for service in services:
            with failures.explaining(session, service):
                switch.await_uptime(session, service, before[service.id])

    for step in of_kind(tried, Switch):
        begun.append(step)
        with failures.explaining(session, step.service):
            switch.switch_and_watch(session, step.service)


def _put(session: Session, services: Sequence[Service], added: Sequence[Add]) -> None:
    status = quorum.require(session)

    def begin_trial(cib: ET.Element) -> None:
        trial.mark(cib, [step.subject for step in added])
        for step in added:
            # After an interruption, the new copies have their nodes already.
            serving = nodes_running(status, step.replaces) | nodes_running(status, step.subject)
            if step.replaces and serving:
                trial.replace_copies(cib, step.replaces, step.subject, trial.first_nodes(serving))

    replaced = {step.replaces for step in added}
    draining = [service for service in session.spec.services if service.id in replaced]
    running.configure_services(session, services, also=begin_trial, displaced=draining)


def _require_running(session: Session, services: Sequence[Service]) -> None:
    status = quorum.require(session)
    lines = []
    for service in dict.fromkeys(services):
        if not nodes_running(status, service.id):
            lines += failures.of_start(session, service, status)
    if lines:
        raise ClusterError("\n".join(lines))


def _undo(session: Session, begun: Sequence[Save], handovers: Sequence[Handover]) -> str:
    """Return to the saved services and routes.  Returns the result as a sentence."""
    saved = {service.id: service for service in session.spec.services}
    givers = listed(list(dict.fromkeys(step.former.service for step in handovers)))
    try:
        for step in reversed(of_kind(begun, Switch)):
            with session.report.step(f"return {step.subject} to its former settings"):
                switch.switch_back(session, saved[step.subject])
        former = [saved[step.subject] for step in of_kind(begun, Change) if step.subject in saved]
        added = [step.service for step in of_kind(begun, Add)]
        if former or added:
            running.configure_services(session, former, added)
            addresses.release(session, added)
        routing.route(session, routes_of(session.spec.services))
    except ClusterError as error:
        return f"The change could not be undone: {error}. To try again: fab up {session.spec.name}"
    return f"The requests stay with {givers}, and no service was changed"

"""Switch metrics on and off, and let the exporters follow a change of the databases."""

from dataclasses import replace

from ...core.errors import ClusterError, NodeFailures
from ...core.preview import Step
from ...core.proxy import bundle
from ...core.spec.options import as_text
from ...core.spec.routes import routes_of
from ...effects import changes
from .. import loop
from ..nodes import commands
from ..phase import steps_of
from ..proxy import routing
from ..session import Session
from . import phase


def switch(session: Session, *, on: bool) -> None:
    """Save the option `metrics`, and apply it to the running nodes.  May be interrupted and repeated.

    Raises UsageError, before anything is saved, if something is in the way of the exporters; NodeFailures
    with the nodes that should run and do not respond, after the others have changed.
    """
    spec = replace(session.spec, metrics=on)
    is_running = any(node.running for node in session.members())
    facts = phase.gather(replace(session, spec=spec)) if is_running else phase.Facts()
    phase.require_room(spec, facts)
    steps = steps_of(phase.plan(spec, facts))

    if spec != session.spec:
        changes.announce(Step(spec.name, f"save the option metrics: {as_text(on)}"))
        session.save_spec(spec)
    changes.begin(*steps)
    if not is_running:
        session.report.note(f"no node is running. To apply it: fab up {spec.name}")
        return

    chosen = commands.choose(session)
    loop.take(session, replace(phase.PHASE, gather=lambda session: facts))
    if bundle.is_needed(spec, routes_of(spec.services)):
        loop.take(session, routing.PHASE)
    if failures := {**chosen.absent, **facts.silent}:
        error = NodeFailures("metrics.on" if on else "metrics.off", failures, list(facts.nodes))
        error.add_note(f"the option is saved. To apply it to the remaining nodes: fab up {spec.name}")
        raise error


def follow_databases(session: Session) -> None:
    """Adapt the exporters to a database that has changed.

    A failure is only a warning: the database is complete, and its new passwords have yet to be shown.
    """
    if not session.spec.metrics or not any(node.running for node in session.members()):
        return
    try:
        loop.take(session, phase.PHASE)
    except ClusterError as error:
        session.report.warn(
            f"the exporters are not up to date (fab up {session.spec.name} repeats it): {error}"
        )

"""The command that switches metrics on and off.  It states what is wanted, and runs the loop."""

from dataclasses import replace

from ..core.clusterfile.wanted import Wanted
from ..core.errors import NodeFailures
from ..core.proxy import bundle
from ..core.spec.routes import routes_of
from . import loop, settings
from .metrics import phase
from .nodes import commands
from .proxy import routing
from .session import Session


def switch(session: Session, *, on: bool) -> None:
    """Save the option `metrics`, and apply it to the running nodes.  May be interrupted and repeated.

    Raises UsageError, before anything is saved, if something is in the way of the exporters; NodeFailures
    with the nodes that should run and do not respond, after the others have changed.
    """
    spec = replace(session.spec, metrics=on)
    is_running = any(node.running for node in session.members())
    facts = phase.gather(replace(session, spec=spec)) if is_running else phase.Facts()
    phase.require_room(spec, facts)

    saving = settings.phase(Wanted(settings=spec))
    if not is_running:
        loop.run(session, saving)
        session.report.note(f"no node is running. To apply it: fab up {spec.name}")
        return

    chosen = commands.choose(session)
    # The proxy has an exporter of its own.
    of_proxy = [routing.PHASE] if bundle.is_needed(spec, routes_of(spec.services)) else []
    loop.run(session, saving, replace(phase.PHASE, gather=lambda session: facts), *of_proxy)
    if failures := {**chosen.absent, **facts.silent}:
        error = NodeFailures("metrics.on" if on else "metrics.off", failures, list(facts.nodes))
        error.add_note(f"the option is saved. To apply it to the remaining nodes: fab up {spec.name}")
        raise error

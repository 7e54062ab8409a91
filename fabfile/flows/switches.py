"""The commands that switch metrics, fencing and the quorum device.  Each states a `Wanted` for the loop."""

from dataclasses import replace
from functools import partial

from ..core.clusterfile.wanted import Wanted
from ..core.corosync.device import OFF, DeviceView, described, device_problems
from ..core.errors import NodeFailures, UsageError
from ..core.preview import Step
from ..core.proxy import bundle
from ..core.spec.routes import routes_of
from . import loop, settings
from .facts import corosync
from .fencing import setup
from .membership import device
from .metrics import phase
from .nodes import commands
from .phase import always
from .proxy import routing
from .session import Session


def metrics(session: Session, *, on: bool) -> None:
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


def fencing(session: Session, *, on: bool) -> None:
    """Save the option `fencing`, and apply it.  Raises ClusterError with the reasons if that fails."""
    nodes, configured = setup.require_own_fencing(session)
    wanted = Wanted(settings=replace(session.spec, fencing=on))
    step = Step(session.spec.name, "enable fencing" if on else "disable fencing")
    if on:
        enable = partial(setup.switch_on, nodes=nodes, configured=configured)
        applying = always(enable, rehearse=partial(setup.require_devices, nodes=nodes))
    else:
        applying = always(partial(setup.switch_off, nodes=nodes, configured=configured))
    loop.run(session, settings.of_command(wanted, step), applying)


def quorum_device(session: Session, place: str) -> DeviceView | None:
    """Set up or remove the quorum device: `own`, beside the Puppet master, `[user@]host[:port]`, or `off`.

    Returns the device as the members see it; a cluster that is not booted gets it by `up`.  Raises UsageError
    with every problem, ClusterError if a member is missing or gets no vote; then the cluster runs without the
    device.
    """
    if place == OFF:
        _remove_quorum_device(session)
        return None
    nodes = device.members(session)
    if problems := device_problems(session.spec, place, nodes):
        raise UsageError(problems)

    spec = replace(session.spec, quorum_device=place)
    step = Step(spec.name, f"set up a quorum device {described(spec)}")
    loop.run(session, settings.of_command(Wanted(settings=spec), step), always(device.activate))
    return corosync.quorum_device(session, nodes)


def _remove_quorum_device(session: Session) -> None:
    spec = session.spec
    if not spec.quorum_device:
        session.report.note(f"{spec.name} has no quorum device: nothing to do")
        return
    device.require_removable(session)

    wanted = Wanted(settings=replace(spec, quorum_device=""))
    steps = [Step(spec.name, "remove the quorum device"), *device.steps(session)]
    loop.run(session, settings.of_command(wanted, *steps))

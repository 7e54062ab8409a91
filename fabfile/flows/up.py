"""Create, change or repair a whole cluster: apply its phases in order, until none of them has a step left."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Any

from ..core.clusterfile.wanted import Wanted
from ..core.consent import Consent
from ..core.errors import ClusterError, UsageError
from ..core.preview import Preview, Step, summary
from ..core.printable import plural
from ..core.releases import manifest
from ..core.spec.cluster import ClusterSpec
from ..effects import changes
from . import account, settings
from .alerts import phase as alerts
from .fencing import phase as fencing
from .machines import access, data_restore, firewall, names
from .machines import phase as machines
from .membership import phase as membership
from .membership import release, shrink, votes
from .metrics import phase as metrics
from .pacemaker import capabilities
from .phase import Phase
from .postgresql import edits as wanted_databases
from .postgresql import phase as databases
from .postgresql.edits import Added
from .puppet import phase as puppet
from .releases import phase as releases
from .services import network, routing
from .services import phase as services
from .session import Session
from .software import phase as software
from .team import operators

# A phase can disturb an earlier one, so a pass that had steps is followed by another.
_PASSES = 2
# Seconds for the last change to show in the facts: Pacemaker starts a fence device after it has accepted it.
_SETTLE_TIMEOUT = 15.0

Phases = Sequence[Phase[Any]]


@dataclass
class Run:
    """One `up`.

    timeout  seconds for machines to respond; the default depends on the provider
    added    receives each new database with its passwords
    steps    those that it has taken so far
    edits    those of them that change the specification
    """

    session: Session
    wanted: Wanted = field(default_factory=Wanted)
    consent: Consent = field(default_factory=Consent)
    timeout: float | None = None
    added: Added = lambda view, passwords: None
    steps: list[Step] = field(default_factory=list)
    edits: list[Step] = field(default_factory=list)


def phases(run: Run) -> list[Phase[Any]]:
    """The phases after that of settings, in order.  Each may rely on the results of those before it.

    Additions come before the services and removals after them, so that no service lacks what it needs.
    """
    wanted = run.wanted
    foundations: list[Phase[Any]] = [
        capabilities.PHASE,
        network.PHASE,
        data_restore.PHASE,
        release.PHASE,
        databases.PHASE,
    ]
    beginnings: list[Phase[Any]] = []
    additions: list[Phase[Any]] = []
    removals: list[Phase[Any]] = []
    if wanted.software is not None:
        beginnings.append(software.before_puppet(wanted.software))
        additions.append(software.additions(wanted.software))
    if wanted.databases is not None:
        additions.append(wanted_databases.additions(wanted.databases, run.added))
        removals.append(wanted_databases.removals(wanted.databases))
    if wanted.software is not None:
        removals.append(software.removals(wanted.software))

    # Unless services have to leave them first, nodes go before anything is spent on their repair.
    keeps_services = wanted.services is None
    leaving = shrink.phase(wanted.leaving, is_first=keeps_services)
    early = [*foundations, releases.PHASE, services.PHASE] if keeps_services else foundations
    return [
        *([leaving] if keeps_services else []),
        *_account(wanted),
        machines.phase(run.timeout, partial(_expected, wanted)),
        operators.PHASE,
        access.PHASE,
        *beginnings,
        membership.phase(_while_puppet_starts(run, early, foundations)),
        names.PHASE,
        puppet.PHASE,
        votes.PHASE,
        fencing.PHASE,
        alerts.PHASE,
        *foundations,
        *additions,
        releases.PHASE,
        routing.PHASE,
        services.phase(wanted.services),
        *removals,
        *([] if keeps_services else [leaving]),
        metrics.PHASE,
    ]


def _expected(wanted: Wanted, session: Session) -> ClusterSpec:
    """The specification whose packages new nodes need: for a blank cluster, that of its file."""
    spec = session.spec
    if wanted.software is None or wanted.databases is None or wanted.services is None:
        return spec
    if not software.is_blank(session):
        return spec
    services = tuple(wanted.services.services)
    return replace(spec, software=wanted.software, databases=tuple(wanted.databases), services=services)


def _account(wanted: Wanted) -> list[Phase[Any]]:
    """Only a file says all that a cluster will need."""
    if wanted.databases is None or wanted.services is None:
        return []
    return [account.phase(wanted.databases, wanted.services.services)]


def _while_puppet_starts(run: Run, early: Phases, foundations: Phases) -> Callable[[Session], None]:
    """The phases that new local nodes take beside their first Puppet run: those that need nothing from it."""

    def apply_early(session: Session) -> None:
        wanted = run.wanted
        if wanted.databases and wanted_databases.can_precede_puppet(session, wanted):
            chosen = [*foundations, wanted_databases.additions(wanted.databases, run.added)]
        elif _needs_puppet(session.spec):
            chosen = []
        else:
            chosen = list(early)
        for phase in chosen:
            _apply(run, phase, session)

    return apply_early


def _needs_puppet(spec: ClusterSpec) -> bool:
    has_proxy = any(service.domains for service in spec.services)
    return bool(spec.types or spec.databases or spec.software or has_proxy) or manifest.is_needed(spec)


def bring_up(run: Run) -> Run:
    """Make the cluster as it is wanted, and report the steps.  May be interrupted and repeated.

    Raises UsageError before any change, unless only the nodes can find the problem; ClusterError with the
    differences that remain.  A dry run announces the same steps, and ends here.
    """
    first = settings.phase(run.wanted)
    ordered = phases(run)
    foreseen = _forecast(run, [first, *ordered])
    if changes.active():
        _rehearse(run, [first, *ordered], foreseen)
        changes.begin()
    run.consent.require([step for steps in foreseen.values() for step in steps])

    is_new = not run.session.store.state().certified
    with _announcing(run):
        _apply(run, first, run.session)
        _converge(run, ordered)
    for phase in ordered:
        phase.warn(run.session)
    firewall.warn(run.session)
    _report(run, is_new=is_new)
    return run


def _forecast(run: Run, ordered: Phases) -> dict[Phase[Any], list[Step]]:
    """The steps from the saved specification to the wanted one, as far as they are known at the start."""
    session = _batched(run.session, ordered)
    foreseen = {}
    for phase in ordered:
        if phase.forecast is None:
            continue
        with _as_problems_of_input(run, phase):
            steps = phase.forecast(session)
        foreseen[phase] = steps
        if steps:
            # Without the batch, whose questions would be about things that do not exist yet.
            session = replace(session, spec=phase.predict(session.spec, steps), batch=())
    return foreseen


def _rehearse(run: Run, ordered: Phases, foreseen: Mapping[Phase[Any], Sequence[Step]]) -> None:
    """Announce the steps of all phases.  Repairs are left out from where they depend on missing machines."""
    session = run.session
    is_known = True
    for phase in ordered:
        try:
            if phase in foreseen:
                steps = foreseen[phase]
            else:
                steps = phase.steps(_batched(session, ordered)) if is_known else []
            changes.announce(*steps)
            if steps and is_known:
                with _as_problems_of_input(run, phase):
                    phase.rehearse(session, steps)
        except changes.Ended:
            is_known = False


def _converge(run: Run, ordered: Phases) -> None:
    """Apply the phases until none has a step left."""
    for _ in range(_PASSES):
        taken = len(run.steps)
        for phase in ordered:
            _apply(run, phase, run.session, ordered)
        if len(run.steps) == taken:
            return
    _require_no_steps(_batched(run.session, ordered), ordered)


def _apply(run: Run, phase: Phase[Any], session: Session, batch: Phases = ()) -> None:
    """Plan a phase, and take its steps.  One that could not be foreseen needs consent like any other."""
    with _as_problems_of_input(run, phase):
        steps = phase.steps(_batched(session, batch))
    if not steps:
        return
    run.consent.require(steps)
    shown = [step.shown() for step in steps]
    run.steps += shown
    if phase.forecast:
        run.edits += shown
    with _as_problems_of_input(run, phase):
        phase.apply(session, steps)


@contextmanager
def _as_problems_of_input(run: Run, phase: Phase[Any]) -> Iterator[None]:
    """Give the problems of a phase that applies a part of a file the lines of that file."""
    try:
        yield
    except UsageError as error:
        if phase.forecast is None or run.wanted.error is None:
            raise
        raise run.wanted.error(error.problems) from error


@contextmanager
def _announcing(run: Run) -> Iterator[None]:
    """Give the timeline the steps of the phases, instead of those of the flows that they call."""
    try:
        with changes.journal():
            yield
    finally:
        changes.announce(*run.steps)


def _batched(session: Session, ordered: Phases) -> Session:
    """The session that asks the questions of all phases as soon as it has to ask one."""
    return replace(session, batch=[phase.questions for phase in ordered])


def _report(run: Run, *, is_new: bool) -> None:
    """The setup of new machines is always the same, so only the timeline lists it."""
    spec = run.session.spec
    report = run.session.report
    if not run.steps:
        report.note(f"{spec.name} is up: no changes")
        return
    if is_new:
        report.note(f"{spec.name} is up, on {plural(spec.size, 'new node')}")
    else:
        report.note(f"{spec.name} is up, after these steps:")
    for line in summary(run.edits if is_new else run.steps):
        report.note(f"  {line}")


def _require_no_steps(session: Session, ordered: Phases) -> None:
    """Raise ClusterError with the steps that remain."""
    remaining: list[Step] = []

    def is_done() -> bool:
        remaining.clear()
        try:
            for phase in ordered:
                remaining.extend(phase.steps(session))
        except ClusterError as error:
            remaining.append(Step(session.spec.name, f"check the rest, which failed: {error}"))
        return not remaining

    if session.wait_until(is_done, timeout=_SETTLE_TIMEOUT, longest=2.0):
        return
    name = session.spec.name
    lines = [f"{name} still differs from its specification. These steps remain:"]
    lines += [f"  {line}" for line in Preview(tuple(remaining)).lines()]
    lines.append(f"Check the warnings above and 'fab cluster.status {name}', then: fab up {name}")
    raise ClusterError("\n".join(lines))

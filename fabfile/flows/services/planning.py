"""Plan a change of services from the facts of the cluster, and find its obstacles."""

from collections.abc import Sequence

from ...core.errors import ClusterError, UsageError
from ...core.fencing import unfenced
from ...core.fencing.configuration import configured
from ...core.preview import Step, of_kind
from ...core.releases import history
from ...core.services import change, handover, plan, rolling, trial
from ...core.services.difference import differing
from ...core.services.plan import Facts, Goal
from ...core.services.steps import Add, Change, Remove, Restore, Save, Stage, Switch, needs_routes_first
from ...core.spec import streams
from ...core.spec.routes import Route
from ...core.spec.service import Service, database_of
from ...effects import changes
from ..facts import pacemaker
from ..pacemaker import quorum, settling
from ..proxy import routing
from ..releases import secrets
from ..session import Session
from . import goals, hosts, views

# Fields that require something of the node: a change of them requires a check of the nodes.
_ON_THE_NODE = {"address", "command", "ready", "health", "user", "cwd", "cpu", "source", "image", "timezone"}


def configured_services(session: Session) -> dict[str, Service]:
    """The services in Pacemaker's configuration, by id.  Raises ClusterError if no node has one."""
    return pacemaker.parsed(session, pacemaker.cib(session, session.running()), session.members())


def gather_facts(session: Session, goal: Goal, cib: str) -> Facts:
    """The facts for a goal; `cib` is empty while no node has a configuration.

    Raises UsageError for ids that resources of other tools have.
    """
    stored = {}
    for name in goal.secrets:
        if (value := secrets.value(session, name)) is not None:
            stored[name] = value
    lost = []
    for service in session.spec.services:
        content = history.content_of(session.spec, service)
        if content and not goals.is_stored(session, content):
            lost.append(service.id)
    stale = [service.id for service in session.spec.services if secrets.is_stale(session, service)]
    if not cib:
        return Facts(lost=lost, stale=stale, secrets=stored)

    if problems := change.id_problems([service.id for service in goal.services], cib):
        raise UsageError(problems)
    return Facts(
        present=pacemaker.parsed(session, cib, session.members()),
        halted=change.halted(cib),
        unfinished=rolling.unfinished(cib),
        on_trial=trial.marked(cib),
        running={view.id for view in views.overview(session) if view.running},
        lost=lost,
        stale=stale,
        deploying=session.turn.others,
        secrets=stored,
    )


def steps_to(session: Session, goal: Goal) -> list[Step]:
    """The steps to a goal on a running cluster.  Raises UsageError if there is no safe way."""
    cib = pacemaker.cib(session, session.running())
    return plan.plan(session.spec, goal, gather_facts(session, goal, cib))


def require_hosts(session: Session, planned: Sequence[Step]) -> None:
    """Raise UsageError for services that need something new, which no node has."""
    demanding = []
    for step in of_kind(planned, Save):
        saved = session.spec.service(step.subject)
        if saved is None or _ON_THE_NODE.intersection(differing(saved, step.service)):
            demanding.append(step.service)
    if problems := unfenced.problems(session.spec, saved_services(planned)):
        cib = pacemaker.cib_if_formed(session)
        if not (cib and configured(cib).enabled):  # another tool may have set fencing up
            raise UsageError(problems)
    if demanding:
        hosts.check_hosts(session, session.running(), demanding)


def require_possible(session: Session, planned: Sequence[Step]) -> None:
    """Raise UsageError or ClusterError with what keeps the cluster from taking the steps."""
    require_hosts(session, planned)
    status = quorum.require(session)
    touched = [step.subject for step in planned if isinstance(step, Add | Change | Restore | Switch | Remove)]
    if touched:
        settling.require_free(session, status, touched)
    require_suppliers(session, [step.service for step in of_kind(planned, Stage)])
    if needs_routes_first(planned) or adds_streams(session, planned):
        routing.require_possible(session, routes_meanwhile(session, planned), saved_services(planned))


def saved_services(planned: Sequence[Step]) -> list[Service]:
    """The services that the steps save."""
    return [step.service for step in of_kind(planned, Save)]


def adds_streams(session: Session, planned: Sequence[Step]) -> bool:
    """Whether the proxy has to carry more TCP connections before the steps."""
    saved = session.spec.services
    return streams.of([*saved, *saved_services(planned)]) != streams.of(saved)


def routes_meanwhile(session: Session, planned: Sequence[Step]) -> list[Route]:
    """The routes with which the steps begin."""
    return handover.routes_meanwhile(session.spec.services, planned, are_passed=False)


def require_suppliers(session: Session, services: Sequence[Service]) -> None:
    """Raise ClusterError if a database that the services need does not run."""
    if not services:
        return
    states = {view.id: view.running for view in views.overview(session)}
    for service in services:
        database = database_of(service)
        # In a dry run, an earlier step may only have planned the database.
        if database and not states.get(database) and not changes.active():
            raise ClusterError(
                f"{service.id} needs the database {database}, which has no primary. To check it: fab"
                f" postgresql.status {session.spec.name} {database}"
            )

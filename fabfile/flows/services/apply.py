"""Apply a file of services to a cluster: the differences, and one change that removes them."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from ...core.preview import Step
from ...core.services import file as service_file
from ...core.services import plan
from ...core.services.change import foreign, halted
from ...core.services.difference import Plan
from ...core.services.steps import Handover
from ...core.spec.application import CLUSTER
from ...core.spec.service import Service, shell_problems
from ..dns import keeper
from ..facts import pacemaker
from ..pacemaker import addresses
from ..session import Session
from . import goals, planning, reconcile
from .checks import check, with_bases


def apply(
    session: Session,
    wanted: Sequence[Service],
    *,
    keep_others: bool = False,
    compare: bool = False,
    show: Callable[[Plan], None] = lambda plan: None,
) -> Plan:
    """Run exactly these services on the cluster; with `keep_others`, keep those that are not listed.

    `show` is called with the differences before anything is changed; with `compare` nothing is.  Handovers
    come first, then one change of the configuration, then deployments.  May be interrupted and repeated.
    Raises UsageError with every problem before anything is changed, ClusterError if a service does not run.
    """
    wanted = with_bases(session, wanted)
    check(session, *wanted, keep_others=keep_others)
    for service in wanted:
        for problem in shell_problems(service):
            session.report.warn(str(problem))

    session.running()  # without nodes, no source is read
    goal = goals.read_goal(session, addresses.chosen(session, wanted), keep_others=keep_others)
    of_applications = {name for application in session.spec.applications for name in application.ids}
    goal = replace(goal, remove_others=not keep_others, untouched=of_applications, start_stopped=True)
    facts = planning.gather_facts(session, goal, pacemaker.cib(session, session.running()))
    steps = plan.plan(session.spec, goal, facts)
    differences = _with_other_steps(plan.differences(session.spec, goal, facts), steps)
    if compare:
        planning.require_hosts(session, steps)
        show(differences)
        return differences

    reconcile._check_and_announce(session, steps)
    show(differences)
    result = reconcile.take_steps(session, reconcile._with_images(session, goal, steps))
    # Unchanged services have to run, too.
    ids = [service.id for service in wanted if service.id not in session.spec.held_services]
    reconcile.require_running(session, result, ids)
    keeper.follow(session)
    return differences


def _with_other_steps(differences: Plan, steps: Sequence[Step]) -> Plan:
    """The differences, with the steps whose subjects they do not name, and the handovers."""
    named = {service.id for service in (*differences.touched, *differences.removed)}
    others = [step for step in steps if step.subject not in named or isinstance(step, Handover)]
    return replace(differences, others=tuple(step.shown() for step in others))


def export(session: Session) -> str:
    """A file of the services here and in the cluster, which says what applying it would change."""
    xml = pacemaker.cib(session, session.running())
    present = pacemaker.parsed(session, xml, session.members())
    present = {name: service for name, service in present.items() if session.spec.owner(name) == CLUSTER}
    saved = [service for service in session.spec.services if session.spec.owner(service.id) == CLUSTER]
    missing = [service for service in saved if service.id not in present]
    name = session.spec.name
    stopped = halted(xml)

    comments = [f"The services of the cluster {name}. To apply changes: fab service.apply {name} FILE"]
    comments += [
        f"{resource} ({agent}) runs there, too; it was not created by this tool and is not changed."
        for resource, agent in foreign(xml).items()
        if resource not in session.spec.database_ids
    ]
    comments += [
        f"{service.id} is defined, but missing in the cluster: applying this file adds it."
        for service in missing
    ]
    for service_id in present:
        if session.spec.service(service_id) is None:
            comments.append(
                f"{service_id} was added from another computer; applying this file makes it known here."
            )
        if service_id in stopped:
            comments.append(f"{service_id} was stopped by a command; applying this file starts it.")
    return service_file.write([*present.values(), *missing], comments, session.spec.env_files)

"""The phase of alerts: Pacemaker wakes the monitors of the nodes, and these know the receivers."""

import time
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from ...core.alerts import monitor, settings, urls
from ...core.alerts.monitor import Monitor
from ...core.errors import Problem, UsageError
from ...core.look import Question
from ...core.preview import Step
from ...core.spec import alerts
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...core.templates import script
from ...effects.store import log
from ..facts import pacemaker
from ..pacemaker import configuration
from ..phase import Operation, Phase, always
from ..releases import secrets
from ..session import Session

_CONFIGURE = "update the receivers of alerts"


@dataclass(frozen=True, kw_only=True)
class Facts:
    """The monitors, and what their settings are made of.

    monitors   those of the nodes that respond, by name
    secrets    the values of those that the receivers need and that this home has, by name
    host       the address at which local nodes reach this host; empty for other nodes
    has_agent  whether Pacemaker's configuration has the alert agent
    """

    monitors: Mapping[str, Monitor]
    secrets: Mapping[str, str] = field(default_factory=dict, repr=False)
    host: str = ""
    has_agent: bool = True


def questions(session: Session, node: Node) -> list[Question[Any]]:
    if node.role != "node":
        return []
    return [monitor.question(), *pacemaker.questions(session, node)]


def gather(session: Session) -> Facts:
    has_agent = monitor.has_agent(pacemaker.cib(session, session.running()))
    return replace(gather_settings(session), has_agent=has_agent)


def gather_settings(session: Session) -> Facts:
    """The facts that do not need Pacemaker."""
    return Facts(
        monitors=session.answers(session.running(), monitor.question()),
        secrets=stored_secrets(session, session.spec),
        host=host_address(session),
    )


def stored_secrets(session: Session, spec: ClusterSpec) -> dict[str, str]:
    """The values of the secrets that the receivers of a specification need, as far as this home has them."""
    known = secrets.names(session) if spec.alerts or spec.heartbeat else []
    values = {}
    for _, _, name in settings.needed_secrets(spec):
        if name in known:
            values[name] = secrets.value(session, name) or ""
    log.conceal(values.values())
    return values


def host_address(session: Session) -> str:
    """The address of this host in the network of a local cluster; empty if there is none."""
    if session.spec.provider != "local":
        return ""
    for node in session.members():
        if node.address:
            return f"{node.address.rpartition('.')[0]}.1"
    return ""


def plan(spec: ClusterSpec, facts: Facts) -> list[Operation]:
    updates = [Step(name, _CONFIGURE) for name in outdated(spec, facts)]
    reports = [] if facts.has_agent else [Step(spec.name, "let Pacemaker report to the timeline")]
    return [Operation(updates, configure), Operation(reports, _put_agent)]


def outdated(spec: ClusterSpec, facts: Facts) -> list[str]:
    """The names of the nodes whose monitors have other receivers."""
    # The nodes keep their receivers, and a missing secret does not stop a repair.
    if settings.problems(spec, facts.secrets):
        return []
    wanted = settings.digest(settings.render(spec, facts.secrets, facts.host))
    return [name for name, found in facts.monitors.items() if found.digest != wanted]


def _put_agent(session: Session) -> None:
    configuration.change(session, monitor.put_agent, seconds=0)


def configure(session: Session) -> None:
    """Give the settings to every node that responds; the others get them from these when they return."""
    monitors = session.answers(session.running(), monitor.question())
    values = stored_secrets(session, session.spec)
    # The time also exceeds the serials of nodes that are off.
    serial = max([int(time.time()), *(found.serial + 1 for found in monitors.values())])
    content = f"{serial}\n{settings.render(session.spec, values, host_address(session))}".encode()

    def write(node: Node) -> None:
        session.remote.sudo(node, script("alerts/configure.sh"), stdin=content)

    nodes = [node for node in session.running() if node.name in monitors]
    session.remote.fan_out(nodes, _CONFIGURE, write)


def has_nodes(session: Session) -> bool:
    """Otherwise `up` gives the receivers to the nodes, once they run."""
    return not session.unused and any(node.running for node in session.members())


def check_secret(session: Session, name: str, value: str) -> list[Step]:
    """The steps for a new value of a secret.  Raises UsageError if a receiver cannot use it."""
    spec = session.spec
    users = alerts.users(spec.alerts, spec.heartbeat, name)
    problems = []
    for receiver, option, secret in settings.url_secrets(spec):
        text = urls.form_problem(option, value) or urls.unreachable(spec, value)
        if secret == name and text:
            problems.append(Problem(name, "", f"the receiver {receiver} cannot use this value: {text}"))
    if problems:
        raise UsageError(problems)
    return [Step(receiver, "update this receiver") for receiver in users]


def update(session: Session) -> None:
    """Give the nodes the saved receivers and secrets, unless one of these is still missing."""
    if has_nodes(session) and not settings.problems(session.spec, stored_secrets(session, session.spec)):
        configure(session)


def of_command(wanted: ClusterSpec) -> Phase[None]:
    """Give the nodes the receivers of a specification, which may be saved only afterwards."""

    def deliver(session: Session) -> None:
        if has_nodes(session):
            configure(replace(session, spec=wanted))

    return always(deliver)


def warnings(spec: ClusterSpec, facts: Facts) -> list[str]:
    return [f"no alerts arrive at {problem}" for problem in settings.reach_problems(spec, facts.secrets)]


def shortfalls(spec: ClusterSpec, facts: Facts) -> list[str]:
    return [f"the alerts were not updated: {problem}" for problem in settings.problems(spec, facts.secrets)]


PHASE = Phase(questions=questions, gather=gather, plan=plan, warnings=warnings, shortfalls=shortfalls)

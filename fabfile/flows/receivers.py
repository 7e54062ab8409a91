"""The commands for receivers of alerts and the heartbeat.  Each states a `Wanted`, and runs the loop."""

from collections.abc import Mapping, Sequence
from dataclasses import replace

from ..core import limits
from ..core.alerts import monitor, settings, urls
from ..core.clusterfile.wanted import Wanted
from ..core.errors import ClusterError, NodeFailures, Problem, UsageError, named
from ..core.preview import Step
from ..core.report import listed
from ..core.spec import alerts
from ..core.spec.alerts import HEARTBEAT, Alert, is_secret_name
from ..core.spec.cluster import ClusterSpec
from ..effects import changes, host, keys
from ..effects.store import log
from . import loop
from . import settings as saving
from .alerts import phase, views
from .releases import secrets
from .session import Session


def add(session: Session, alert: Alert, *, overwrite: bool = False) -> bool:
    """Add a receiver, whose `webhook` and `smtp` may also be URLs.  Returns whether anything changed.

    `overwrite`: it may replace another one with its id.  Raises UsageError with every problem.
    """
    unsaved: dict[str, str] = {}
    webhook = _as_secret(alert.id, alert.webhook, unsaved)
    smtp = _as_secret(alert.id, alert.smtp, unsaved)
    alert = replace(alert, webhook=webhook, smtp=smtp)

    spec = session.spec
    by_id = {known.id: known for known in spec.alerts}
    problems = []
    if alert.id in by_id and not overwrite and (by_id[alert.id] != alert or _differs(session, unsaved)):
        text = f"is the id of another receiver. To keep both, choose an {named('id')}; to replace it, add"
        problems.append(Problem(alert.id, "id", f"{text} {named('id')}={alert.id}"))
    by_id[alert.id] = alert
    _require_valid(session, replace(spec, alerts=(alert,), heartbeat=""), unsaved, problems)
    return _save(session, replace(spec, alerts=tuple(by_id.values())), alert.id, unsaved)


def set_heartbeat(session: Session, url: str) -> bool:
    """Set the heartbeat to a URL, or to the name of a secret with one.  Returns whether anything changed."""
    unsaved: dict[str, str] = {}
    wanted = replace(session.spec, heartbeat=_as_secret(HEARTBEAT, url, unsaved))
    problems = [] if url else [Problem("", "heartbeat", f"{named('heartbeat')} needs a URL")]
    _require_valid(session, replace(wanted, alerts=()), unsaved, problems)

    was_held = wanted.holds_heartbeat
    if wanted.restore and was_held:
        changes.announce(Step(wanted.name, "start its heartbeat"))
        wanted = replace(wanted, restore=replace(wanted.restore, holds_heartbeat=False))
    is_new = _save(session, wanted, HEARTBEAT, unsaved)
    if was_held:
        session.save_spec(replace(session.spec, restore=wanted.restore))
    return is_new


def remove(session: Session, receiver_id: str) -> None:
    """Remove a receiver or the heartbeat, with the URL that add() has saved for it.  Raises NotFound."""
    spec = session.spec
    views.require_known(spec, receiver_id)
    wanted = replace(spec, alerts=tuple(alert for alert in spec.alerts if alert.id != receiver_id))
    if receiver_id == HEARTBEAT:
        wanted = replace(spec, heartbeat="")
    _require_nodes(session, wanted, {})

    # It is saved last, so that an interrupted command can be repeated.
    loop.run(session, phase.of_command(wanted), saving.phase(Wanted(settings=wanted)))
    _forget_unused(session, receiver_id)


def _own_secret(receiver_id: str) -> str:
    return f"ALERT_{receiver_id.upper().replace('-', '_')}_URL"


def _as_secret(receiver_id: str, text: str, unsaved: dict[str, str]) -> str:
    """The name of the secret that a text names, or that will hold it."""
    if not text or is_secret_name(text):
        return text
    log.conceal([text])
    # An invalid id is a problem of its own.
    name = _own_secret(receiver_id) if is_secret_name(_own_secret(receiver_id)) else "ALERT_URL"
    unsaved[name] = text
    return name


def _differs(session: Session, unsaved: Mapping[str, str]) -> bool:
    return any(secrets.value(session, name) != value for name, value in unsaved.items())


def _require_valid(
    session: Session, new: ClusterSpec, unsaved: dict[str, str], known: Sequence[Problem]
) -> None:
    """Check a specification with only the new receiver, and add its missing secrets from the environment."""
    problems = [*known, *alerts.problems(new.alerts, new.heartbeat)]
    stored = phase.stored_secrets(session, new)
    for receiver, field, name in settings.needed_secrets(new):
        offered = keys.of_environment(name) if is_secret_name(name) else ""
        if name in unsaved and any(name in service.secrets for service in new.services):
            text = f"a service uses the secret {name}, in which the URL would be saved: choose another id"
            problems.append(Problem(receiver, field, text))
        elif name not in unsaved and name not in stored and offered and limits.is_utf8(offered):
            unsaved[name] = offered
        elif name not in unsaved and offered and offered != stored.get(name, offered):
            command = f"fab secrets.set {new.name} {name}"
            session.report.warn(
                f"the secret {name} keeps its value. To use the variable's value instead: {command}"
            )
    log.conceal(unsaved.values())

    values = {**stored, **unsaved}
    problems += settings.problems(new, values)
    problems += settings.reach_problems(new, values)
    if problems:
        raise UsageError(problems)


def _require_nodes(session: Session, wanted: ClusterSpec, unsaved: Mapping[str, str]) -> None:
    """Raise ClusterError if nodes run but cannot get these receivers."""
    if problems := settings.problems(wanted, {**phase.stored_secrets(session, wanted), **unsaved}):
        raise UsageError(problems)
    if not phase.has_nodes(session):
        return
    answers = session.ask(session.running(), monitor.question())
    failures = {name: answer for name, answer in answers.items() if isinstance(answer, ClusterError)}
    if len(failures) == len(answers):
        raise NodeFailures("check the monitors", failures)
    monitors = session.answers(session.running(), monitor.question())
    if outdated := [name for name, found in monitors.items() if not found.installed]:
        raise ClusterError(f"{listed(outdated)} cannot send alerts yet. To update: fab up {wanted.name}")


def _save(session: Session, wanted: ClusterSpec, receiver_id: str, unsaved: Mapping[str, str]) -> bool:
    _require_nodes(session, wanted, unsaved)
    changed = {name: value for name, value in unsaved.items() if secrets.value(session, name) != value}
    is_new = wanted != session.spec or bool(changed)
    loop.run(session, saving.phase(Wanted(settings=wanted, secrets=changed)), phase.of_command(wanted))

    _forget_unused(session, receiver_id)
    _warn_if_deaf(session, receiver_id)
    return is_new


def _forget_unused(session: Session, receiver_id: str) -> None:
    spec = session.spec
    name = _own_secret(receiver_id)
    is_for_service = any(name in service.secrets for service in spec.services)
    if not (is_for_service or alerts.users(spec.alerts, spec.heartbeat, name)):
        secrets.forget(session, name)


def _warn_if_deaf(session: Session, receiver_id: str) -> None:
    """Servers often listen on the loopback only, which local nodes cannot reach."""
    address = phase.host_address(session)
    for receiver, _, name in settings.url_secrets(session.spec):
        server = urls.server(secrets.value(session, name) or "")
        if receiver != receiver_id or not (address and server and server.is_loopback):
            continue
        if not host.reaches(address, server.port):
            session.report.warn(
                f"nothing listens on {address}:{server.port}, where local nodes reach this host, so alerts"
                " will wait. Let the receiver listen on that address, or on all addresses"
            )

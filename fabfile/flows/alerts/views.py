"""List the open incidents and the receivers of alerts, and test the receivers."""

import shlex
from dataclasses import dataclass

from ...core.alerts import monitor, settings, urls
from ...core.errors import ClusterError, NotFound, UsageError, shown
from ...core.preview import Step
from ...core.report import listed
from ...core.spec.alerts import HEARTBEAT, Alert
from ...core.spec.cluster import ClusterSpec
from ...core.spec.node import Node
from ...effects import changes
from ...node.shared.contract import LAUNCH
from ..session import Session
from . import phase

_TIMEOUT = 45  # seconds; a delivery gives up after 30


@dataclass(frozen=True, kw_only=True)
class ReceiverView:
    """A receiver, or the heartbeat.

    kind     webhook, mail, command or heartbeat
    target   the server, the addresses or the command; never a secret
    secrets  the names of those that it uses
    waiting  the number of messages that it has not accepted yet; None if no node responds
    error    why messages wait or were set aside
    """

    id: str
    kind: str
    target: str
    secrets: tuple[str, ...]
    waiting: int | None = None
    error: str = ""


@dataclass(frozen=True, kw_only=True)
class Trial:
    """The test of a receiver: `sender` has sent the message; `errors` has the nodes that failed, by name."""

    id: str
    sender: str
    errors: dict[str, str]


def open_incidents(session: Session) -> list[monitor.Incident]:
    """The newest first.  Raises ClusterError if no node responds."""
    nodes = [node for node in session.members() if node.running]
    monitors = session.answers(nodes, monitor.question())
    if not monitors:
        raise ClusterError("no node responds")
    incidents = monitor.latest(monitors).incidents.values()
    return sorted(incidents, key=lambda incident: incident.started, reverse=True)


def overview(session: Session) -> list[ReceiverView]:
    """The receivers, also while no node runs."""
    spec = session.spec
    if not _ids(spec):
        return []
    nodes = [] if session.unused else [node for node in session.members() if node.running]
    monitors = session.answers(nodes, monitor.question())
    shared = monitor.latest(monitors)
    values = phase.stored_secrets(session, spec)

    def view(receiver_id: str, kind: str, target: str, secrets: tuple[str, ...]) -> ReceiverView:
        waiting = sum(message.receiver == receiver_id for message in shared.outbox)
        return ReceiverView(
            id=receiver_id,
            kind=kind,
            target=target,
            secrets=secrets,
            waiting=waiting if monitors else None,
            error=shared.errors.get(receiver_id, ""),
        )

    views = [view(alert.id, alert.kind, _target(alert, values), alert.secret_names) for alert in spec.alerts]
    if spec.heartbeat:
        target = _server(spec.heartbeat, values) + (" (stopped)" if spec.holds_heartbeat else "")
        views.append(view(HEARTBEAT, HEARTBEAT, target, (spec.heartbeat,)))
    return views


def _target(alert: Alert, values: settings.Secrets) -> str:
    if alert.webhook:
        return f"{_server(alert.webhook, values)} ({alert.format or 'json'})"
    if alert.mail:
        return f"{', '.join(alert.mail)} by {_server(alert.smtp, values)}"
    return alert.command


def _server(secret: str, values: settings.Secrets) -> str:
    return str(urls.server(values.get(secret, "")) or "an unknown server")


def try_out(session: Session, receiver_id: str = "") -> list[Trial]:
    """Test every receiver, or one.  Any node may become the sender, so the others connect to it, too.

    Raises UsageError if there is no such receiver, ClusterError if the nodes have other receivers.
    """
    spec = session.spec
    if receiver_id:
        require_known(spec, receiver_id)
    ids = [receiver_id] if receiver_id else _ids(spec)
    if spec.holds_heartbeat and HEARTBEAT in ids:
        if ids == [HEARTBEAT]:
            raise UsageError(settings.held_heartbeat(spec))
        session.report.warn(settings.held_heartbeat(spec))
        ids.remove(HEARTBEAT)
    if not ids:
        raise UsageError(
            f"{spec.name!r} has no receivers. To add one: fab alerts.add {spec.name} --webhook=URL"
        )
    nodes = session.running()
    changes.begin(*(Step(tested, "send a test message") for tested in ids))

    facts = phase.gather_settings(session)
    if problems := settings.problems(spec, facts.secrets):
        raise UsageError(problems)
    installed = all(found.installed for found in facts.monitors.values())
    if phase.outdated(spec, facts) or not (facts.monitors and installed):
        raise ClusterError(f"the nodes do not have these receivers yet. To update them: fab up {spec.name}")
    sender = monitor.latest(facts.monitors).sender
    if sender not in facts.monitors:
        sender = next(iter(facts.monitors))

    def attempt(node: Node) -> dict[str, str]:
        action = "test" if node.name == sender else "connect"
        scripts = [f"{LAUNCH} events.send {action} {shlex.quote(tested)}" for tested in ids]
        results = session.remote.look(node, scripts, timeout=_TIMEOUT)
        return {
            tested: result.last_words or result.ending
            for tested, result in zip(ids, results, strict=True)
            if not result.ok
        }

    responding = [node for node in nodes if node.name in facts.monitors]
    outcomes = session.remote.fan_out(responding, "test the receivers", attempt)
    trials = []
    for tested in ids:
        errors = {name: failed[tested] for name, failed in outcomes.items() if tested in failed}
        trials.append(Trial(id=tested, sender=sender, errors=errors))
    return trials


def _ids(spec: ClusterSpec) -> list[str]:
    """The ids of the receivers, and of the heartbeat."""
    known = [alert.id for alert in spec.alerts]
    return [*known, HEARTBEAT] if spec.heartbeat else known


def require_known(spec: ClusterSpec, receiver_id: str) -> None:
    """Raise NotFound, which names the receivers, unless one has that id."""
    if receiver_id not in _ids(spec):
        known = listed(_ids(spec)) or "none"
        raise NotFound(f"no receiver {shown(receiver_id)} in {spec.name!r} (known: {known})")
